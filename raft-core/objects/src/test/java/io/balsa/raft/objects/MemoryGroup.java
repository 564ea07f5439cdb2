package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** A group in memory, with nodes named n0, n1 and so on. Used by one thread. */
final class MemoryGroup<R> implements AutoCloseable {
  private final MemoryNetwork network = new MemoryNetwork();
  private final List<RaftNode<R>> nodes = new ArrayList<>();

  /** Starts a node for each state machine, and waits until one of the nodes is the leader. */
  MemoryGroup(List<? extends StateMachine<R>> stateMachines) {
    this(stateMachines, RaftConfig.DEFAULT);
  }

  MemoryGroup(List<? extends StateMachine<R>> stateMachines, RaftConfig config) {
    List<NodeId> voters =
        IntStream.range(0, stateMachines.size()).mapToObj(i -> NodeId.of("n" + i)).toList();
    for (int i = 0; i < voters.size(); i++) {
      nodes.add(
          RaftNode.builder(voters.get(i), stateMachines.get(i))
              .initialVoters(voters)
              .config(config)
              .transport(network.transport(voters.get(i)))
              .logStore(new MemoryLogStore())
              .snapshotStore(new MemorySnapshotStore())
              .start()
              .bootstrap());
    }
    var _ = leader();
  }

  RaftNode<R> node(int i) {
    return nodes.get(i);
  }

  MemoryNetwork network() {
    return network;
  }

  /** Returns the node that all nodes regard as the leader. */
  RaftNode<R> leader() {
    NodeId leader = nodes.get(0).awaitLeader(Duration.ofSeconds(60));
    return nodes.stream()
        .filter(node -> node.status().self().equals(leader))
        .findFirst()
        .orElseThrow();
  }

  /** Transfers the leadership to another node, which is returned. */
  RaftNode<R> moveLeader() throws Exception {
    RaftNode<R> from = leader();
    RaftNode<R> to = nodes.get((nodes.indexOf(from) + 1) % nodes.size());
    from.transferLeadership(to.status().self()).get(60, TimeUnit.SECONDS);
    assertThat(to.status().isLeader()).isTrue();
    return to;
  }

  @Override
  public void close() {
    nodes.forEach(RaftNode::close);
  }
}
