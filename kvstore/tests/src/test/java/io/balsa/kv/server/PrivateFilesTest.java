package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.storage.rocksdb.log.RocksLogStore;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Other users can't read what is stored in a directory that is open to them, such as the root of a volume. */
final class PrivateFilesTest {
  @TempDir private Path volume;

  @BeforeEach
  void openToAll() throws IOException {
    Files.setPosixFilePermissions(volume, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @Test
  void fileLogIsPrivate() throws IOException {
    FileLogStore.at(volume).close();
    assertContentIsPrivate(volume);
  }

  @Test
  void rocksLogIsPrivate() throws IOException {
    RocksLogStore.at(volume).close();
    assertPrivate(volume);
  }

  @Test
  void stateAndItsSnapshotsArePrivate(@TempDir Path received) throws IOException {
    try (KvStateMachine state = KvStateMachine.open(volume, KvStateConfig.DEFAULT);
        Snapshot snapshot = state.capture();
        DataInputStream content = new DataInputStream(snapshot.open().orElseThrow())) {
      assertContentIsPrivate(volume);
      Snapshot.restoreFiles(content, received);
      assertContentIsPrivate(received);
    }
  }

  @Test
  void archiveIsPrivate() throws IOException {
    ObjectStore archive = ObjectStore.directory(volume);
    archive.put("object", Bytes.EMPTY);
    archive.put("folder/nested/object", Bytes.EMPTY);
    assertContentIsPrivate(volume);
  }

  private static void assertContentIsPrivate(Path directory) throws IOException {
    try (Stream<Path> content = Files.list(directory)) {
      assertThat(content).isNotEmpty().allSatisfy(PrivateFilesTest::assertPrivate);
    }
  }

  private static void assertPrivate(Path path) throws IOException {
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
        .as("%s", path)
        .endsWith("------");
  }
}
