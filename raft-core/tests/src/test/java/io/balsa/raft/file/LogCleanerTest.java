package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The size of a log with idle groups. {@code -Dlog.scale=64} uses segments of the default size. */
@Tag("slow")
final class LogCleanerTest {
  private static final int SCALE = Integer.getInteger("log.scale", 1);
  private static final long SEGMENT_BYTES = (1L << 20) * SCALE;
  private static final Bytes COMMAND = Bytes.wrap(new byte[1000]);
  private static final int GROUPS = 1000;
  private static final int BUSY = 10;
  private static final int IDLE_ENTRIES = 3 * SCALE;
  private static final int BATCH_ENTRIES = 20 * SCALE;
  private static final int BATCHES_KEPT = 5;

  @TempDir Path directory;

  @Test
  void logWithIdleGroupsStaysBelowThreeTimesItsLiveEntriesPlusTwoSegments() {
    long largest = 0;
    try (FileLogStore log = open()) {
      for (int group = 0; group < GROUPS; group++) {
        log.open(GroupId.of(group));
        if (group >= BUSY) {
          append(log, group, entries(0, IDLE_ENTRIES));
        }
      }
      for (long batch = 0; batch < 200; batch++) {
        for (int group = 0; group < BUSY; group++) {
          append(log, group, entries(batch * BATCH_ENTRIES, BATCH_ENTRIES));
          largest =
              Math.max(
                  largest, Stream.of(directory.toFile().listFiles()).mapToLong(File::length).sum());
          if (batch >= BATCHES_KEPT) {
            EntryId base = new EntryId(1, (batch + 1 - BATCHES_KEPT) * BATCH_ENTRIES);
            log.compact(GroupId.of(group), new SnapshotMeta(base, SnapshotMeta.NONE.membership()));
          }
        }
      }
    }

    long live =
        (long) COMMAND.size()
            * ((GROUPS - BUSY) * IDLE_ENTRIES + BUSY * BATCHES_KEPT * BATCH_ENTRIES);
    System.out.printf(
        "log: at most %d KiB for %d KiB of live entries%n", largest >> 10, live >> 10);
    assertThat(largest).isLessThan(3 * live + 2 * SEGMENT_BYTES);
    try (FileLogStore log = open()) {
      for (int group = BUSY; group < GROUPS; group++) {
        assertThat(log.open(GroupId.of(group)).termStarts()).containsExactly(new EntryId(1, 1));
        assertThat(log.read(GroupId.of(group), 1, Long.MAX_VALUE, Long.MAX_VALUE))
            .isEqualTo(entries(0, IDLE_ENTRIES));
      }
    }
  }

  @Test
  void deletionFreesTheSegmentsOfItsGroup() {
    try (FileLogStore log = open()) {
      log.open(GroupId.of(0));
      for (int batch = 0; batch < 250; batch++) {
        append(log, 0, entries((long) batch * BATCH_ENTRIES, BATCH_ENTRIES));
      }
      Optional<HardState> tombstone = Optional.of(HardState.INITIAL.tombstone());
      log.persist(
          List.of(
              new PersistBatch(
                  GroupId.of(0), 1, tombstone, Optional.of(SnapshotMeta.NONE), List.of())));
      assertThat(directory.toFile().list((parent, name) -> name.endsWith(".wal"))).hasSize(1);
    }
  }

  @Test
  void headsOfSegmentsDontCountAsGarbage() {
    try (FileLogStore log = FileLogStore.on(Disk.ofSystemWithoutFlush(), directory, 16 << 10)) {
      for (int group = 0; group < 80; group++) {
        log.open(GroupId.of(group));
      }
      for (int index = 0; index < 200; index++) {
        append(log, 0, entries(index, 1));
      }
      assertThat(Segment.pathOf(directory, 1)).as("copying would free nothing").exists();
    }
  }

  private FileLogStore open() {
    return FileLogStore.on(Disk.ofSystemWithoutFlush(), directory, SEGMENT_BYTES);
  }

  private static List<Entry> entries(long after, int count) {
    return LongStream.rangeClosed(after + 1, after + count)
        .mapToObj(index -> Entry.command(new EntryId(1, index), COMMAND))
        .toList();
  }

  private static void append(FileLogStore log, int group, List<Entry> entries) {
    HardState state = new HardState(1, Optional.empty());
    log.persist(
        List.of(
            new PersistBatch(GroupId.of(group), 1, Optional.of(state), Optional.empty(), entries)));
  }
}
