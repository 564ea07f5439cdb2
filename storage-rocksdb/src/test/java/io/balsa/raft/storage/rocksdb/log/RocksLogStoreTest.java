package io.balsa.raft.storage.rocksdb.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.testkit.contract.LogStoreContract;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

@Execution(ExecutionMode.CONCURRENT)
final class RocksLogStoreTest extends LogStoreContract {
  @TempDir private Path temporary;

  @Override
  protected LogStore create() {
    return RocksLogStore.at(directory());
  }

  @Override
  protected LogStore reopen(LogStore stopped) {
    stopped.close();
    return RocksLogStore.at(directory());
  }

  @ParameterizedTest
  @ValueSource(strings = {"writing", "idle", "stopped"})
  void entriesSurviveAJobThatDeletesLogFiles(String moment) throws IOException {
    GroupId group = GroupId.of(77);
    store.open(group);
    store.persist(
        List.of(
            new PersistBatch(
                group, 1, Optional.empty(), Optional.empty(), List.of(command(1, 1)))));
    if (moment.equals("stopped")) {
      store.close();
    }
    for (Path file : Directories.files(directory(), ".log")) {
      Files.deleteIfExists(file);
    }
    if (moment.equals("writing")) {
      store.open(group);
    } else if (moment.equals("idle")) {
      store.checkFiles();
    }

    try (LogStore after =
        RocksLogStore.at(Directories.image(directory(), temporary.resolve("crash")))) {
      assertThat(after.open(group).lastIndex()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void entriesSurviveAJobThatDeletesOrRotatesLogFilesAfterACrash(boolean leavesEmptyFiles)
      throws IOException {
    GroupId group = GroupId.of(77);
    store.open(group);
    store.persist(
        List.of(
            new PersistBatch(
                group, 1, Optional.empty(), Optional.empty(), List.of(command(1, 1)))));
    Path crashed = Directories.image(directory(), temporary.resolve("crash"));
    for (Path file : Directories.files(crashed, ".log")) {
      Files.delete(file);
      if (leavesEmptyFiles) {
        Files.createFile(file);
      }
    }

    try (LogStore after = RocksLogStore.at(crashed)) {
      assertThat(after.open(group).lastIndex()).isEqualTo(1);
      assertThat(Directories.files(crashed, ".wal")).as("no obsolete link").hasSize(1);
    }
  }

  @Test
  void writeFailsAfterTheDirectoryWasReplaced() throws IOException {
    Directories.image(Files.move(directory(), temporary.resolve("moved")), directory());

    assertThatThrownBy(() -> store.open(GroupId.of(77)))
        .isInstanceOf(DataCorruptionException.class)
        .hasMessageContaining("was replaced");
  }

  /** A second store must not open a directory that is in use (trap D9). */
  @Test
  void directoryInUseIsRefused() {
    assertThatThrownBy(() -> RocksLogStore.at(directory()))
        .isInstanceOf(StorageException.class)
        .hasMessage("the log in " + directory() + " is already in use");
  }

  @Test
  void oneSyncPersistsBatchesOfAllGroups() {
    List<PersistBatch> batches = new ArrayList<>();
    for (int g = 0; g < 20; g++) {
      store.open(GroupId.of(g));
      batches.add(
          new PersistBatch(
              GroupId.of(g), 1, Optional.empty(), Optional.empty(), List.of(command(1, 1))));
    }
    RocksLogStore rocks = (RocksLogStore) store;
    long syncs = rocks.syncs();
    store.persist(batches);
    assertThat(rocks.syncs()).isEqualTo(syncs + 1);
  }

  @Test
  void foreignDirectoryIsRefusedAndUnchanged() throws Exception {
    Path foreign = Files.createDirectories(temporary.resolve("foreign"));
    Files.writeString(foreign.resolve("letters.txt"), "dear");
    assertThatThrownBy(() -> RocksLogStore.at(foreign))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("contains other files");
    assertThat(names(foreign)).containsExactly("letters.txt");
  }

  @Test
  void otherFormatIsRefusedAndUnchanged() throws Exception {
    store.close();
    List<String> before = names(directory());
    String valid = Files.readString(directory().resolve("store"));
    refuses(3, "format 3, written by an older version of Balsa; this version reads only format 7");
    refuses(8, "format 8, written by a newer version of Balsa; this version reads only format 7");
    assertThat(names(directory())).isEqualTo(before);
    Files.writeString(directory().resolve("store"), valid);
    store = RocksLogStore.at(directory());
  }

  private void refuses(int format, String message) throws IOException {
    Files.writeString(directory().resolve("store"), "balsa rocksdb log, format " + format + "\n");
    assertThatThrownBy(() -> RocksLogStore.at(directory()))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(message);
  }

  /** A node whose database is missing must not start with an empty one (trap D10). */
  @Test
  void directoryWithMissingFilesIsRefused() throws Exception {
    store.close();
    Path plundered = Directories.image(directory(), temporary.resolve("plundered"));
    for (Path file : Directories.files(plundered)) {
      if (!file.endsWith("store")) {
        Files.delete(file);
      }
    }
    assertThatThrownBy(() -> RocksLogStore.at(plundered)).isInstanceOf(StorageException.class);
    Path unnamed = Directories.image(directory(), temporary.resolve("unnamed"));
    Files.delete(unnamed.resolve("store"));
    assertThatThrownBy(() -> RocksLogStore.at(unnamed))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("store is missing");
    store = RocksLogStore.at(directory());
  }

  @Test
  void interruptedCreationContinues() throws Exception {
    for (String text : List.of("", "balsa rocksdb", "balsa rocksdb log, format 7\n")) {
      Path cut = Files.createTempDirectory(temporary, "cut");
      Files.writeString(cut.resolve("store.new"), text);
      try (RocksLogStore log = RocksLogStore.at(cut)) {
        assertThat(log.open(GROUP).incarnation()).isEqualTo(1);
      }
      assertThat(names(cut)).contains("store").doesNotContain("store.new");
    }
  }

  @Test
  void emptyMountPointIsAccepted() throws Exception {
    Path mount = temporary.resolve("mount");
    Files.createDirectories(mount.resolve("lost+found"));
    try (RocksLogStore log = RocksLogStore.at(mount)) {
      assertThat(log.open(GROUP).isEmpty()).isTrue();
    }
  }

  /** A failed write leaves the in-memory index ahead of the disk, so no further call may succeed. */
  @Test
  void storeRefusesCallsAfterFailure() {
    store.open(GROUP);
    append(command(1, 1));
    assertThatThrownBy(() -> append(command(1, 2), command(1, 9)))
        .isInstanceOf(Invariant.Violation.class);
    assertThatThrownBy(() -> append(command(1, 2)))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("9@t1 can't follow");
  }

  /** An intact value under the wrong key is rejected. */
  @Test
  void entryUnderWrongKeyIsRefused() throws Exception {
    store.open(GROUP);
    append(command(1, 1), command(1, 2), command(1, 3));
    store.close();
    tamper(db -> db.put(entryKey(2), db.get(entryKey(1))));

    store = RocksLogStore.at(directory());
    store.open(GROUP);

    assertThat(read(1, 2)).containsExactly(command(1, 1));
    assertThatThrownBy(() -> read(1, 4))
        .isInstanceOf(StorageException.class)
        .hasMessage("the entry of g7 at index 2 is damaged: checksum mismatch");
  }

  @Test
  void missingEntryIsNeverSkipped() throws Exception {
    store.open(GROUP);
    append(command(1, 1), command(1, 2), command(1, 3));
    store.close();
    tamper(db -> db.delete(entryKey(2)));
    store = RocksLogStore.at(directory());
    store.open(GROUP);
    assertThatThrownBy(() -> read(1, 4))
        .isInstanceOf(StorageException.class)
        .hasMessage("g7: entry 2 is missing from the log");
  }

  @Test
  void logWithoutFirstOrLastEntryIsRefused() throws Exception {
    store.open(GROUP);
    append(command(1, 1), command(1, 2), command(2, 3));
    store.close();
    byte[] key = entryKey(1);
    tamper(db -> db.delete(key));
    store = RocksLogStore.at(directory());
    assertThatThrownBy(() -> store.open(GROUP)).hasMessage("g7: entry 1 is missing from the log");
    store.close();
    tamper(db -> db.put(key, EntryCodec.encode(key, command(1, 1))));
    tamper(db -> db.delete(entryKey(3)));
    store = RocksLogStore.at(directory());
    assertThatThrownBy(() -> store.open(GROUP))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("g7: the log is damaged: a row of index 3 lies outside");
  }

  @Test
  void compactionReclaimsSpace() throws Exception {
    store.close();
    store = RocksLogStore.at(directory(), 256 * 1024);
    store.open(GROUP);
    for (long first = 1; first <= 20_000; first += 100) {
      store.persist(List.of(entries(hundred(first))));
    }
    long full = size();
    store.compact(GROUP, new SnapshotMeta(id(1, 19_000), SnapshotMeta.NONE.membership()));
    for (long first = 20_001; first <= 23_000; first += 100) {
      store.persist(List.of(entries(hundred(first))));
    }
    assertThat(full).isGreaterThan(20_000L * 500);
    assertThat(size()).isLessThan(full / 2);
    assertThat(reopened().base().index()).isEqualTo(19_000);
    assertThat(read(19_001, 23_001)).hasSize(4_000);
  }

  private static Entry[] hundred(long first) {
    Entry[] entries = new Entry[100];
    Arrays.setAll(entries, i -> Entry.command(id(1, first + i), Bytes.wrap(new byte[500])));
    return entries;
  }

  private interface Tampering {
    void on(RocksDB db) throws RocksDBException;
  }

  private void tamper(Tampering tampering) throws Exception {
    try (LogDatabase database =
        LogDatabase.open(directory(), RocksLogStore.MEMTABLE_BYTES, false)) {
      tampering.on(database.db());
    }
  }

  private static byte[] entryKey(long index) {
    return KeyLayout.key(GROUP, KeyLayout.Kind.ENTRY, index);
  }

  private Path directory() {
    return temporary.resolve("log");
  }

  private static List<String> names(Path directory) throws IOException {
    return Directories.files(directory).stream().map(f -> f.getFileName().toString()).toList();
  }

  private long size() throws IOException {
    long size = 0;
    for (Path file : Directories.files(directory())) {
      size += Files.exists(file) ? Files.size(file) : 0;
    }
    return size;
  }
}
