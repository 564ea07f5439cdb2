package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.SnapshotStore;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses real threads, because the simulator never interrupts a task. */
@Tag("slow")
final class GroupSnapshotsTest {
  private static final MembershipEntry MEMBERS =
      new MembershipEntry(EntryId.ZERO, Membership.ofVoters(List.of(NodeId.of("a"))));

  private final GroupSnapshots snapshots =
      new GroupSnapshots(GroupId.DEFAULT, new MemorySnapshotStore());

  @Test
  void latestSnapshotCanBeOpenedWhileNewerOnesReplaceIt() throws IOException {
    write(1);
    CompletableFuture<Void> written =
        CompletableFuture.runAsync(() -> LongStream.range(2, 300_000).forEach(this::write));
    while (!written.isDone()) {
      GroupSnapshots.Opened opened = snapshots.openCovering(1).orElseThrow();
      assertThat(new DataInputStream(opened.content()).readLong()).isEqualTo(opened.meta().index());
    }
    assertThat(written).isCompleted();
  }

  private void write(long index) {
    SnapshotMeta meta = new SnapshotMeta(new EntryId(index, index), MEMBERS);
    try (SnapshotStore.Writer writer = snapshots.create(meta)) {
      writer.write(Bytes.ofLong(index));
      snapshots.commit(writer, meta);
    }
  }
}
