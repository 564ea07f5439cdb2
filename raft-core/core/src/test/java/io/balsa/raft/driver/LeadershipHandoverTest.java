package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A leader that is closed first transfers its leadership, so that its group always has a leader. */
@Timeout(60)
final class LeadershipHandoverTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The long election timeout gives a busy machine enough time for each transfer. */
  private static final RaftConfig CONFIG =
      TestCluster.config().electionTimeout(Duration.ofSeconds(2)).build();

  private final MemoryNetwork network = new MemoryNetwork();
  private final List<RaftHost> hosts = new ArrayList<>();

  @BeforeEach
  void startHosts() {
    for (NodeId id : TestCluster.IDS) {
      hosts.add(
          RaftHost.builder(id)
              .transport(network.transport(id))
              .logStore(new MemoryLogStore())
              .snapshotStore(new MemorySnapshotStore())
              .config(CONFIG)
              .start()
              .bootstrap(TestCluster.IDS));
    }
  }

  @AfterEach
  void closeHosts() {
    hosts.forEach(RaftHost::close);
  }

  @Test
  void closedHostTransfersLeadershipOfAllItsGroups() {
    List<List<RaftNode<String>>> groups = List.of(open(1), open(2), open(3));
    groups.forEach(LeadershipHandoverTest::makeFirstNodeLeader);
    hosts.get(0).close();
    groups.forEach(LeadershipHandoverTest::assertFirstNodeHasSuccessor);
  }

  @Test
  void closedGroupTransfersItsLeadership() {
    List<RaftNode<String>> nodes = open(1);
    makeFirstNodeLeader(nodes);
    nodes.get(0).close();
    assertFirstNodeHasSuccessor(nodes);
  }

  /** The last status of the closed node shows the new leader only if that leader was elected before the node stopped. */
  private static void assertFirstNodeHasSuccessor(List<RaftNode<String>> nodes) {
    assertThat(nodes.get(0).status().leader())
        .isPresent()
        .isNotEqualTo(Optional.of(nodes.get(0).status().self()));
  }

  private List<RaftNode<String>> open(int group) {
    List<RaftNode<String>> nodes = new ArrayList<>();
    for (RaftHost host : hosts) {
      nodes.add(host.openGroup(GroupId.of(group), new ListMachine(), TestCluster.IDS));
    }
    return nodes;
  }

  /** Also commits a command, so that another node is ready to lead. */
  private static void makeFirstNodeLeader(List<RaftNode<String>> nodes) {
    NodeId first = nodes.get(0).status().self();
    while (!nodes.get(0).status().isLeader()
        || !(nodes.get(0).propose(Bytes.utf8("a")).join() instanceof Outcome.Committed)) {
      NodeId leader = nodes.get(0).awaitLeader(TIMEOUT);
      nodes.stream()
          .filter(node -> node.status().self().equals(leader))
          .forEach(node -> node.transferLeadership(first).handle((done, failure) -> true).join());
    }
  }
}
