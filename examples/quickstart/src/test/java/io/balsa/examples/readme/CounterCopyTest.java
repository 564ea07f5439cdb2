package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CounterCopyTest {
  private static final NodeId N1 = NodeId.of("n1");

  @Test
  void copyFollowsLogAndContinuesAfterCompaction() {
    Counter counter = new Counter();
    try (RaftNode<Long> node =
        RaftNode.builder(N1, counter)
            .initialVoters(List.of(N1))
            .transport(new MemoryNetwork().transport(N1))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .config(RaftConfig.builder().keepEntries(0).build())
            .start()
            .bootstrap()) {
      node.awaitLeader(Duration.ofSeconds(30));
      CounterCopy copy = new CounterCopy();
      EmbeddingExample.add(node, 5);
      updateTo(5, copy, node, counter);

      CounterCopy late = new CounterCopy();
      node.takeSnapshot().join();
      EmbeddingExample.add(node, 2);
      updateTo(7, late, node, counter);
      updateTo(7, copy, node, counter);
    }
  }

  private static void updateTo(long value, CounterCopy copy, RaftNode<Long> node, Counter counter) {
    while (copy.value != value) {
      assertThat(copy.value).isLessThan(value);
      copy.update(node, counter);
    }
  }
}
