package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests for the rows of the tables in {@link LogRecovery} and {@code StoreFormatFile} that {@link FileLogStoreTest}
 * lacks.
 */
final class LogRecoveryTableTest {
  private static final GroupId GROUP = GroupId.of(7);
  private static final Path DIRECTORY = Path.of("/member/log");
  private static final Path STORE = DIRECTORY.resolve("store");
  private static final Path STORE_NEW = DIRECTORY.resolve("store.new");
  private static final Path TAIL = DIRECTORY.resolve("tail");
  private static final Path FIRST = DIRECTORY.resolve("0000000000000001.wal");
  private static final long SEGMENT_BYTES = 4 << 10;
  private static final byte[] PAYLOAD = "x".repeat(300).getBytes(StandardCharsets.ISO_8859_1);

  private MemoryDisk disk = new MemoryDisk();

  @Test
  void rowASegmentsAreReadInOrder() throws Exception {
    write(1, 40);
    assertThat(disk.files()).contains(DIRECTORY.resolve("0000000000000004.wal"));
    assertHolds(40);
  }

  @Test
  void rowBLogContinuesWhereZerosFollow() throws Exception {
    write(1, 3);
    write(4, 6);
    assertHolds(6);
    assertThat(disk.files().stream().filter(file -> file.toString().endsWith(".wal"))).hasSize(1);
  }

  /** Records from the file's earlier use as another segment are neither entries, corruption nor a torn write. */
  @Test
  void rowBRecordsOfReusedSegmentFileAreIgnored() throws Exception {
    long severalPages = 4 * SEGMENT_BYTES;
    FileLogStore store = FileLogStore.on(disk, DIRECTORY, severalPages);
    store.open(GROUP);
    for (long index = 1; index <= 140; index++) {
      appendOne(store, index);
      store.compact(GROUP, new SnapshotMeta(new EntryId(1, index), SnapshotMeta.NONE.membership()));
    }
    Path last = onlySegment();
    assertThat(
            new String(
                disk.content(last), (int) severalPages - 1500, 500, StandardCharsets.ISO_8859_1))
        .as("old record")
        .contains("xxxxxxxx");
    disk = disk.killProcess();
    Bytes before = Bytes.wrap(disk.content(last));
    assertThat(AuditedLog.isIntact(disk, DIRECTORY)).isTrue();
    try (FileLogStore found = FileLogStore.on(disk, DIRECTORY, severalPages)) {
      assertThat(Bytes.wrap(disk.content(last))).as("recovery does not truncate").isEqualTo(before);
      assertThat(found.open(GROUP).lastIndex()).isEqualTo(140);
    }
  }

  /**
   * A segment's head is durable before the file gets its name, so it can't be torn. If recovery took a damaged head for a torn
   * write, a compacted log would start empty.
   */
  @Test
  void rowDCorruptHeadOfOnlySegmentIsRejectedWithoutTailMark() throws Exception {
    try (FileLogStore store = write(1, 40)) {
      store.compact(GROUP, new SnapshotMeta(new EntryId(1, 40), SnapshotMeta.NONE.membership()));
      appendOne(store, 41);
      store.compact(GROUP, new SnapshotMeta(new EntryId(1, 41), SnapshotMeta.NONE.membership()));
    }
    Path only = onlySegment();
    disk.remove(TAIL);
    byte[] head = Arrays.copyOf(disk.content(only), (int) SEGMENT_BYTES);
    Arrays.fill(head, Segment.HEADER_BYTES + 60, head.length, (byte) 0);
    disk.replace(only, head);
    assertRejected(only + " is damaged at offset " + Segment.HEADER_BYTES);
  }

  @Test
  void rowGLogWithoutSegmentsIsRejected() throws Exception {
    write(1, 1);
    disk.remove(FIRST);
    disk.remove(TAIL);
    assertRejected("is missing");
  }

  @Test
  void rowKEmptyDirectoryOrTornStoreFileIsNewLog() throws Exception {
    assertHolds(0);
    disk = new MemoryDisk();
    disk.createDirectories(DIRECTORY);
    disk.replace(STORE_NEW, "balsa file l".getBytes(StandardCharsets.ISO_8859_1));
    assertHolds(0);
    assertThat(disk.files()).contains(STORE).doesNotContain(STORE_NEW);
  }

  @Test
  void rowLInterruptedCreationIsCompleted() throws Exception {
    write(1, 0);
    disk.replace(STORE_NEW, disk.content(STORE));
    disk.remove(STORE);
    assertHolds(0);
    assertThat(disk.files()).contains(STORE);
  }

  @Test
  void rowLCreationInterruptedTwiceIsCompleted() throws Exception {
    write(1, 0);
    disk.replace(STORE_NEW, disk.content(STORE));
    disk.remove(STORE);
    disk.remove(TAIL); // the first flush writes it
    MemoryDisk begun = disk.killProcess();
    List<MemoryDisk> left = new ArrayList<>();
    begun.beforeEachChange(() -> {
      for (int i = 0; i < 8; i++) {
        left.add(begun.losePower(new SplittableRandom(left.size())));
      }
    });
    FileLogStore.on(begun, DIRECTORY, SEGMENT_BYTES).close();
    for (MemoryDisk after : left) {
      disk = after;
      assertHolds(0);
    }
  }

  @Test
  void rowsMAndNSegmentsWithoutStoreFileAreRejected() throws Exception {
    write(1, 3);
    assertHolds(3);
    disk.remove(STORE);
    assertRejected(STORE + " is missing");
    disk.replace(STORE_NEW, new byte[20]);
    assertRejected(STORE + " is missing");
  }

  @Test
  void rowOBitFlipInStoreFileIsRejected() throws Exception {
    write(1, 3);
    byte[] good = disk.content(STORE);
    for (int bit = 0; bit < 8 * good.length; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << (bit % 8));
      disk.replace(STORE, bad);
      assertRejected(STORE + " is damaged at offset 0");
    }
  }

  @Test
  void rowPOtherFormatIsRejectedWithItsVersion() throws Exception {
    write(1, 3);
    replaceStore("balsa file log, format 4, id 00000000000000ff\n");
    assertRejected(
        "has format 4, written by an older version of Balsa; this version reads only format 9");
    replaceStore("balsa file log, format 10, id 00000000000000ff\n");
    assertRejected(
        "has format 10, written by a newer version of Balsa; this version reads only format 9");
    replaceStore("balsa snapshots, format 3, id 00000000000000ff\n");
    assertRejected("contains 'balsa snapshots', not 'balsa file log'");
  }

  @Test
  void rowQLogOpensWithoutValidTailMark() throws Exception {
    write(1, 3);
    byte[] mark = disk.content(TAIL);
    for (byte[] found : List.of(new byte[0], new byte[64], Arrays.copyOf(mark, 31))) {
      disk.replace(TAIL, found);
      assertHolds(3);
    }
    disk.remove(TAIL);
    assertHolds(3);
  }

  @Test
  void rowRLeftoverSpareFilesAreIgnored() throws Exception {
    write(1, 3);
    disk.replace(DIRECTORY.resolve("spare.tmp"), new byte[] {1, 2, 3});
    Path used = DIRECTORY.resolve("0000000000000000.wal.used");
    disk.replace(used, disk.content(FIRST));
    assertHolds(3);
    assertThat(disk.files()).doesNotContain(used);
    write(4, 40);
    assertHolds(40);
  }

  /**
   * Trap D4: a flush fails and the process exits. The page cache still shows the lost pages as clean. The next process must write
   * them again before it acknowledges anything that depends on them.
   */
  @Test
  void rowSPagesOfFailedFlushAreWrittenAgain() throws Exception {
    try (FileLogStore store = write(1, 3)) {
      disk.failForces(() -> true);
      assertThatThrownBy(() -> appendOne(store, 4)).isInstanceOf(StorageException.class);
    }
    disk = disk.killProcess();
    try (FileLogStore store = open()) {
      assertThat(store.open(GROUP).lastIndex()).isEqualTo(4);
      appendOne(store, 5);
      for (int i = 0; i < 20; i++) {
        MemoryDisk after = disk.losePower(new SplittableRandom(i));
        try (FileLogStore found = FileLogStore.on(after, DIRECTORY, SEGMENT_BYTES)) {
          assertThat(found.open(GROUP).lastIndex()).isEqualTo(5);
        }
      }
    }
  }

  // ---- Helpers

  private FileLogStore open() {
    return FileLogStore.on(disk, DIRECTORY, SEGMENT_BYTES);
  }

  /** Reopens the log, and appends these entries. Never closes the store, as if its process were killed. */
  private FileLogStore write(long fromIndex, long throughIndex) {
    disk = disk.killProcess();
    FileLogStore store = open();
    store.open(GROUP);
    for (long index = fromIndex; index <= throughIndex; index++) {
      appendOne(store, index);
    }
    return store;
  }

  private static void appendOne(FileLogStore store, long index) {
    Entry entry = Entry.command(new EntryId(1, index), Bytes.wrap(PAYLOAD));
    store.persist(
        List.of(
            new PersistBatch(GROUP, index, Optional.empty(), Optional.empty(), List.of(entry))));
  }

  private void assertHolds(long entries) throws Exception {
    disk = disk.killProcess();
    if (disk.exists(STORE)) {
      assertThat(AuditedLog.isIntact(disk, DIRECTORY)).as("audit finds the log intact").isTrue();
    }
    try (FileLogStore store = open()) {
      assertThat(store.open(GROUP).lastIndex()).isEqualTo(entries);
      assertThat(store.read(GROUP, 1, Long.MAX_VALUE, Long.MAX_VALUE)).hasSize((int) entries);
    }
  }

  private void assertRejected(String message) throws Exception {
    disk = disk.killProcess();
    assertThat(AuditedLog.isIntact(disk, DIRECTORY)).as("audit finds the log intact").isFalse();
    Map<Path, Bytes> before = contents();
    assertThatThrownBy(this::open)
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(message)
        .hasMessageContaining("Nothing was written");
    assertThat(contents()).isEqualTo(before);
  }

  /** The contents of all non-empty files; opening the log may create empty ones. */
  private Map<Path, Bytes> contents() {
    Map<Path, Bytes> contents = new TreeMap<>();
    for (Path file : disk.files()) {
      Bytes content = Bytes.wrap(contentOf(file));
      if (!content.isEmpty()) {
        contents.put(file, content);
      }
    }
    return contents;
  }

  private byte[] contentOf(Path file) {
    try {
      return disk.content(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void replaceStore(String text) {
    disk.replace(STORE, text.getBytes(StandardCharsets.ISO_8859_1));
  }

  private Path onlySegment() throws IOException {
    List<Path> found =
        disk.files().stream().filter(file -> file.toString().endsWith(".wal")).toList();
    assertThat(found).hasSize(1);
    return found.get(0);
  }
}
