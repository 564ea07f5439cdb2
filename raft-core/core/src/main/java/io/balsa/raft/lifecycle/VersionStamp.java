package io.balsa.raft.lifecycle;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.IdentityFile;
import io.balsa.raft.file.format.StoreFormatFile;
import io.balsa.raft.identity.DirectoryStateCodec;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** The check that precedes the opening and the repair of a directory. Stateless. */
public final class VersionStamp {
  private VersionStamp() {}

  /**
   * Checks the format of a log or a snapshot store, without a lock and without writing. Accepts a stamp that is missing or damaged,
   * because opening the store reports that.
   *
   * @throws UnsupportedFormatException if another version of Balsa wrote the store
   */
  public static void requireSupported(Disk disk, Path store) throws IOException {
    if (StoreFormatFile.findKind(disk, store)
        .equals(Optional.of(StoreFormatFile.Kind.ROCKSDB_LOG))) {
      // Development builds wrote the same number for other rows. Their identity tells them apart.
      try {
        new IdentityFile(disk, store)
            .read()
            .ifPresent(identity -> DirectoryStateCodec.requireSecret(store.toString(), identity));
      } catch (DataCorruptionException damaged) {
        // The host reports the damage when it reads its identity.
      }
    }
  }
}
