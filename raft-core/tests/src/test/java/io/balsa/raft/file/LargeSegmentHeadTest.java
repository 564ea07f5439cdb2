package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests a log segment whose header exceeds the segment size. Each header repeats the last compacted entry of every group, with
 * its growing lineage.
 */
final class LargeSegmentHeadTest {
  @Test
  void headThatExceedsTheSegmentSizeLeavesRoomForEntries() {
    MemoryDisk disk = new MemoryDisk();
    SnapshotMeta base =
        new SnapshotMeta(
            new EntryId(1, 1), SnapshotMeta.NONE.membership(), 0, Bytes.wrap(new byte[1536]));
    try (LogStore store = FileLogStore.on(disk, Path.of("/log"), 4096)) {
      for (int group = 0; group < 10; group++) {
        OfflineLog.restore(store, GroupId.of(group), base, 0, "test");
      }
      int filesBefore = disk.files().size();

      for (int index = 2; index < 22; index++) {
        Entry entry = Entry.command(new EntryId(1, index), Bytes.wrap(new byte[1000]));
        store.persist(
            List.of(
                new PersistBatch(
                    GroupId.of(0), index, Optional.empty(), Optional.empty(), List.of(entry))));
      }

      assertThat(disk.files().size() - filesBefore).isLessThanOrEqualTo(2);
    }
  }
}
