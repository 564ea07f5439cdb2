package io.balsa.kv.former;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.former.Application.Journal;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.UnsupportedFormatException.Origin;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.storage.rocksdb.log.RocksLogStore;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that each entrance of the library refuses the data of another version, and leaves it unchanged. */
final class FormerLibraryTest {
  private static final String WAY_ACROSS = "docs/library/importing.md";

  @TempDir private Path dir;
  @TempDir private Path scratch;

  @ParameterizedTest
  @CsvSource({
    "server-files, has format 8, false",
    "server-files, has format 8, true",
    "server-rocksdb, without a cluster secret, false",
    "server-rocksdb, without a cluster secret, true"
  })
  void serverRefusesToStart(String sample, String found, boolean hasRecordedDamage)
      throws IOException {
    Path server = Samples.unzip(sample, dir);
    if (hasRecordedDamage) {
      new DirectoryRepair(Disk.ofSystem(), server).recordDamage("a bad block");
    }
    Samples.assertRefused(dir, Origin.OLDER, () -> start(server), found, WAY_ACROSS);
  }

  @Test
  void serverWithoutItsLogCreatesNone() throws IOException {
    Path server = Samples.unzip("server-files", dir);
    Trees.delete(server.resolve("log"));
    Samples.assertRefused(dir, Origin.OLDER, () -> start(server), "has format 5", "only format 6");
  }

  @ParameterizedTest
  @CsvSource({"log, 10", "snapshots, 7"})
  void serverRefusesANewerStore(String store, int format) throws IOException {
    start(dir);
    Samples.stamp(dir.resolve(store), format);
    new DirectoryRepair(Disk.ofSystem(), dir).recordDamage("a bad block");
    Samples.assertRefused(dir, Origin.NEWER, () -> start(dir), "has format " + format);
  }

  @Test
  void damagedStampIsDamage() throws IOException {
    start(dir);
    Path stamp = dir.resolve("log/store");
    Files.writeString(stamp, Files.readString(stamp).replace("format 9", "format 8"));
    assertThatThrownBy(() -> start(dir)).isInstanceOf(DataCorruptionException.class);
  }

  @Test
  void fileStoresAreRefused() throws IOException {
    Path server = Samples.unzip("server-files", dir);
    Samples.assertRefused(
        dir,
        Origin.OLDER,
        () -> FileLogStore.at(server.resolve("log")).close(),
        "has format 8",
        "only format 9",
        WAY_ACROSS);
    Samples.assertRefused(
        dir,
        Origin.OLDER,
        () -> FileSnapshotStore.at(server.resolve("snapshots")).close(),
        "has format 5",
        "only format 6",
        WAY_ACROSS);
  }

  @Test
  void logInRocksDbIsRefused() throws IOException {
    Path log = Samples.unzip("server-rocksdb", dir).resolve("log");
    Samples.assertRefused(
        dir,
        Origin.OLDER,
        () -> RocksLogStore.at(log).close(),
        "without a cluster secret",
        WAY_ACROSS);
  }

  @Test
  void stateInRocksDbIsRefused() throws IOException {
    Path state;
    try (Stream<Path> files = Files.walk(Samples.unzip("server-files", dir).resolve("state"))) {
      state = files.filter(file -> Files.exists(file.resolve("ACTIVE"))).findFirst().orElseThrow();
    }
    Samples.assertRefused(
        dir, Origin.OLDER, () -> new Journal(state).close(), "16 bytes", "32 bytes", WAY_ACROSS);
  }

  @Test
  void archiveOfAnObjectIsRefused() throws IOException {
    Path archive = Samples.unzip("groups-archive", dir).resolve("greeting");
    StateMachine<Bytes> greeting = Application.greeting("").apply(scratch);
    Samples.assertRefused(
        dir,
        Origin.OLDER,
        () -> restore(archive, greeting),
        "has session format 3",
        "only session format 4",
        WAY_ACROSS);
  }

  @Test
  void archiveOfAStateInRocksDbIsRefused() throws IOException {
    Path archive = Samples.unzip("groups-archive", dir).resolve("journal");
    try (Journal journal = new Journal(scratch)) {
      Samples.assertRefused(
          dir, Origin.OLDER, () -> restore(archive, journal), "has file format 1", WAY_ACROSS);
    }
  }

  @Test
  void newerArchiveIsRefused() throws IOException {
    Path archive = Samples.unzip("groups-archive", dir).resolve("greeting");
    Samples.stampArchive(archive, 5);
    StateMachine<Bytes> greeting = Application.greeting("").apply(scratch);
    Samples.assertRefused(
        dir, Origin.NEWER, () -> restore(archive, greeting), "has format 5", "only format 4");
    assertThatThrownBy(() -> restore(archive, greeting)).isNotInstanceOf(ArchiveException.class);
  }

  private static void start(Path server) {
    Application.server(server, new ManualRuntime(1)).start().close();
  }

  private static void restore(Path archive, StateMachine<Bytes> machine) throws IOException {
    LogPoint end =
        new Archive(ObjectStore.directory(archive), Optional.empty())
            .readLatest()
            .restore(SessionStateMachine.of(machine, ResultCodec.BYTES), LogPoint.LATEST);
    assertThat(end.index()).isPositive();
  }
}
