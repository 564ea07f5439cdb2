package io.balsa.kv.maintenance;

import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.snapshot.SavedState;
import io.balsa.kv.snapshot.SnapshotArchive;
import java.io.IOException;
import java.nio.file.Path;

/** Opens saved snapshots of Balsa and database files of etcd. Stateless. */
public final class SnapshotFiles {
  private SnapshotFiles() {}

  /** @throws io.balsa.kv.snapshot.SnapshotException if the file is neither, or is damaged or truncated */
  public static SavedState open(Path file) throws IOException {
    return open(file, false);
  }

  /** Like {@link #open(Path)}, but can ignore the file's hash, so that damage may remain undetected. */
  public static SavedState open(Path file, boolean skipsHashCheck) throws IOException {
    return EtcdSnapshot.isEtcd(file)
        ? EtcdSnapshot.open(file, skipsHashCheck)
        : SnapshotArchive.open(file, skipsHashCheck);
  }
}
