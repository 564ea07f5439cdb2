package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class GroupIndexTest {
  @Test
  void recoversTermsFromRelocatedEntriesInAnyOrder() {
    List<Entry> entries = new ArrayList<>();
    for (int index = 1; index <= 8; index++) {
      entries.add(Entry.command(new EntryId(1 + index / 3, index), Bytes.EMPTY));
    }
    for (int seed = 0; seed < 200; seed++) {
      Collections.shuffle(entries, new Random(seed));
      GroupIndex index = new GroupIndex(GroupId.DEFAULT);
      index.restore(1, new HardState(3, Optional.empty()), SnapshotMeta.NONE, entries.size());
      entries.forEach(entry -> index.relocate(entry, EntryLocation.of(20 - entry.index(), 0), 10));

      assertThat(index.restored().termStarts())
          .containsExactly(new EntryId(1, 1), new EntryId(2, 3), new EntryId(3, 6));
      assertThat(index.oldestSegment()).isEqualTo(12);
      assertThat(index.liveBytes()).isEqualTo(80);
    }
  }
}
