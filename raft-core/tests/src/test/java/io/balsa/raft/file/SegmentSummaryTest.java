package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.testkit.contract.LogModel;
import io.balsa.raft.testkit.contract.RandomBatches;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the recovery from the summaries of complete segments (row T of the table in {@link LogRecovery}). The entries are large,
 * because segments of small ones have no summary.
 */
final class SegmentSummaryTest {
  private static final Path DIRECTORY = Path.of("/log");
  private static final Path FIRST = Segment.pathOf(DIRECTORY, 1);
  private static final Path SUMMARY = DIRECTORY.resolve("0000000000000001.summary");
  private static final GroupId GROUP = GroupId.DEFAULT;

  private final MemoryDisk disk = new MemoryDisk();
  private final LogModel log = new LogModel();

  private FileLogStore open() {
    return FileLogStore.on(disk, DIRECTORY, 64 << 10);
  }

  private static void compare(FileLogStore store, GroupId group, LogModel expected) {
    RestoredState found = store.open(group);
    expected.adopt(found);
    assertThat(found).isEqualTo(expected.expected());
    long first = expected.base().index() + 1;
    assertThat(store.read(group, first, Long.MAX_VALUE, Long.MAX_VALUE))
        .isEqualTo(expected.read(first, Long.MAX_VALUE, Long.MAX_VALUE));
  }

  private void append(FileLogStore store) {
    Entry entry = Entry.command(new EntryId(1, log.lastIndex() + 1), Bytes.wrap(new byte[20_000]));
    PersistBatch batch =
        new PersistBatch(GROUP, 1, Optional.empty(), Optional.empty(), List.of(entry));
    store.persist(List.of(batch));
    log.persist(batch);
  }

  @BeforeEach
  void writeThreeSegmentsWithRestarts() {
    for (int i = 0; i < 7; i++) {
      try (FileLogStore store = open()) {
        compare(store, GROUP, log);
        append(store);
      }
    }
  }

  private void flipBit(Path file, int offset) throws IOException {
    byte[] content = disk.content(file);
    content[offset] ^= 1;
    disk.replace(file, content);
  }

  @Test
  void damageIsFoundAfterTheStartAndRefusedAtTheNext() throws IOException {
    flipBit(FIRST, 10_000);
    try (FileLogStore store = open()) {
      assertThat(store.open(GROUP).lastIndex()).isEqualTo(7);
      store.checkFiles();
      store.checkFiles();
      assertThatThrownBy(store::checkFiles)
          .isInstanceOf(DataCorruptionException.class)
          .hasMessageContaining(FIRST.toString());
    }
    assertThatThrownBy(this::open).isInstanceOf(DataCorruptionException.class);
  }

  @Test
  void auditAndReadsFindDamageAtOnce() throws IOException {
    flipBit(FIRST, 10_000);
    assertThat(AuditedLog.isIntact(disk, DIRECTORY)).isFalse();
    try (FileLogStore store = open()) {
      assertThatThrownBy(() -> compare(store, GROUP, log))
          .isInstanceOf(DataCorruptionException.class);
    }
    assertThatThrownBy(this::open).isInstanceOf(DataCorruptionException.class);
  }

  @Test
  void truncatedSegmentIsRefusedDespiteItsSummary() throws IOException {
    disk.replace(FIRST, Arrays.copyOf(disk.content(FIRST), 50_000));
    assertThatThrownBy(this::open).isInstanceOf(DataCorruptionException.class);
  }

  @Test
  void damagedEmptyAndForeignSummariesAreIgnored() throws IOException {
    flipBit(SUMMARY, 70);
    byte[] foreign = disk.content(DIRECTORY.resolve("0000000000000002.summary"));
    for (byte[] content : List.of(disk.content(SUMMARY), new byte[0], foreign)) {
      disk.replace(SUMMARY, content);
      try (FileLogStore store = open()) {
        compare(store, GROUP, log);
      }
    }
  }

  @Test
  void summariesRestoreTruncationsResetsAndRelocations() {
    RandomBatches steps = new RandomBatches(1);
    LogModel other = new LogModel();
    for (int i = 0; i < 100; i++) {
      try (FileLogStore store = open()) {
        compare(store, GROUP, log);
        compare(store, GroupId.of(7), other);
        store.checkFiles();
        PersistBatch batch = steps.batch(GroupId.of(7), other);
        store.persist(List.of(batch));
        other.persist(batch);
        append(store);
        var base = log.baseAt(log.lastIndex() - 5);
        store.compact(GROUP, base);
        log.compact(base);
        store.checkFiles();
      }
    }
    assertThat(disk.files())
        .doesNotContain(SUMMARY)
        .anyMatch(file -> file.toString().endsWith(".summary"));
  }
}
