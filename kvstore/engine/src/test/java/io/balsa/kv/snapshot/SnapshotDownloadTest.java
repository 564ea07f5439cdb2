package io.balsa.kv.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SnapshotDownloadTest {
  @TempDir private Path dir;

  /** Snapshots contain password hashes. */
  @Test
  void onlyOwnerCanReadSnapshot() throws IOException {
    Path file = dir.resolve("snapshot.db");
    byte[] content = {1, 2, 3};
    try (SnapshotDownload download = SnapshotDownload.to(file)) {
      download.write(ByteBuffer.wrap(content));
      download.write(ByteBuffer.wrap(SnapshotHash.newDigest().digest(content)));
      download.finish();
    }
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }
}
