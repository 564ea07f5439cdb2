package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.RaftWitness;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RejectReason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two data members and a witness on real threads. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class WitnessTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId WITNESS = NodeId.of("w");
  private static final Membership MEMBERSHIP =
      Membership.ofVoters(List.of(N1, N2, WITNESS)).withWitnesses(List.of(WITNESS));
  private static final RaftConfig CONFIG =
      TestCluster.config().snapshotEveryEntries(20).keepEntries(5).build();

  private final MemoryNetwork network = new MemoryNetwork();
  private final MemoryLogStore witnessLog = new MemoryLogStore();
  private final MemorySnapshotStore witnessSnapshots = new MemorySnapshotStore();

  private RaftNode<String> dataMember(NodeId id) {
    return start(id, MEMBERSHIP).bootstrap();
  }

  private RaftNode<String> start(NodeId id, Membership initial) {
    return RaftNode.builder(id, new ListMachine())
        .initialMembership(initial)
        .transport(network.transport(id))
        .logStore(new MemoryLogStore())
        .snapshotStore(new MemorySnapshotStore())
        .config(CONFIG)
        .start();
  }

  private RaftHost witnessHost(MemoryLogStore log, MemorySnapshotStore snapshots) {
    return RaftHost.builder(WITNESS)
        .transport(network.transport(WITNESS))
        .logStore(log)
        .snapshotStore(snapshots)
        .config(CONFIG)
        .start();
  }

  private static void commit(RaftNode<?> node, int commands) {
    int committed = 0;
    while (committed < commands) {
      Outcome<?> outcome = node.propose(Bytes.utf8("command")).join();
      committed += outcome instanceof Outcome.Committed<?> ? 1 : 0;
    }
  }

  @Test
  void groupSurvivesFailureOfItsLeader() {
    try (RaftHost host = witnessHost(witnessLog, witnessSnapshots);
        RaftWitness witness = host.openWitness(GroupId.DEFAULT, MEMBERSHIP);
        RaftNode<String> n1 = dataMember(N1);
        RaftNode<String> n2 = dataMember(N2)) {
      boolean isFirst = n1.awaitLeader(Duration.ofSeconds(30)).equals(N1);
      RaftNode<String> leader = isFirst ? n1 : n2;
      commit(leader, 50);

      leader.close();
      commit(isFirst ? n2 : n1, 50);

      assertThat(witness.status().firstIndex()).as("the witness compacts its log").isGreaterThan(1);
      // Reads only the end of the log. The last five entries are always kept, but older ones can be
      // compacted at any time.
      long last = witness.status().lastIndex();
      List<Entry> stored = witnessLog.read(GroupId.DEFAULT, last - 3, last + 1, 1 << 20);
      assertThat(stored).isNotEmpty().noneMatch(entry -> entry.kind() == Entry.Kind.COMMAND);
    }
    try (RaftHost host = witnessHost(witnessLog.reopen(), witnessSnapshots.reopen())) {
      assertThatThrownBy(() -> host.openGroup(GroupId.DEFAULT, new ListMachine(), Membership.NONE))
          .as("a witness has no data to become a data member")
          .isInstanceOf(DataCorruptionException.class);
    }
  }

  @Test
  void witnessReceivesSnapshotWhileChangeNeedsItsVote() {
    try (RaftHost host = witnessHost(witnessLog, witnessSnapshots);
        RaftWitness witness = host.openWitness(GroupId.DEFAULT, MEMBERSHIP);
        RaftNode<String> n1 = dataMember(N1);
        RaftNode<String> n2 = dataMember(N2)) {
      commit(n1, 1);
      network.isolate(WITNESS);
      while (Math.min(n1.status().firstIndex(), n2.status().firstIndex())
          <= witness.status().lastIndex() + 1) {
        commit(n1, 10);
      }
      RaftNode<String> leader = n1.awaitLeader(Duration.ofSeconds(30)).equals(N1) ? n1 : n2;
      NodeId failed = leader == n1 ? N2 : N1;
      network.isolate(failed);
      var _ = leader.removeMember(failed);
      while (leader.status().isLeader() && !leader.status().membership().isJoint()) {
        LockSupport.parkNanos(1_000_000); // the timeout of the class limits this loop
      }
      (leader == n1 ? n2 : n1).close();
      network.heal();

      commit(leader, 1);
    }
  }

  @Test
  void initialMembershipMustMatchKindOfNode() {
    assertThatThrownBy(() -> dataMember(WITNESS))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("lists w as a witness");
    try (RaftHost host = witnessHost(witnessLog, witnessSnapshots)) {
      Membership withoutWitnesses = Membership.ofVoters(List.of(N1, N2, WITNESS));
      assertThatThrownBy(() -> host.openWitness(GroupId.DEFAULT, withoutWitnesses))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("doesn't list w as a witness");
    }
  }

  /** A follower forwards an invalid change instead of rejecting it itself, because its own membership may be outdated. */
  @Test
  void leaderDecidesWhetherWitnessesAreValid() {
    try (RaftHost host = witnessHost(witnessLog, witnessSnapshots);
        RaftWitness witness = host.openWitness(GroupId.DEFAULT, MEMBERSHIP);
        RaftNode<String> n1 = dataMember(N1);
        RaftNode<String> n2 = dataMember(N2)) {
      NodeId leader = n1.awaitLeader(Duration.ofSeconds(30));
      TreeSet<NodeId> dataMembers = new TreeSet<>(List.of(N1, N2));
      MembershipChange change =
          new MembershipChange(Optional.empty(), dataMembers, new TreeSet<>(), true)
              .withWitnesses(List.of(N2));
      for (RaftNode<String> node : List.of(n1, n2)) {
        commit(node, 1);
        assertThat(node.changeMembership(change).join())
            .isEqualTo(new Outcome.Rejected<>(RejectReason.NOT_A_WITNESS, Optional.of(leader)));
      }
    }
  }

  /** The membership lists n2 as a witness, so n2 doesn't receive the commands that its state machine needs. */
  @Test
  void dataMemberThatWasAddedAsWitnessStops() {
    try (RaftNode<String> n1 = start(N1, Membership.ofVoters(List.of(N1))).bootstrap();
        RaftNode<String> n2 = start(N2, Membership.NONE)) {
      addLearner(n1, N2, List.of(N2));
      commit(n1, 1);
      assertThat(n2.stopped())
          .failsWithin(Duration.ofSeconds(30))
          .withThrowableThat()
          .withMessageContaining("the membership lists this node as a witness");
    }
  }

  /** The membership lists the witness as a data member, so the leader must not count it as a copy of the data. */
  @Test
  void witnessThatWasAddedAsDataMemberAcknowledgesNoCommands() {
    try (RaftNode<String> n1 = start(N1, Membership.ofVoters(List.of(N1))).bootstrap();
        RaftHost host = witnessHost(witnessLog, witnessSnapshots);
        RaftWitness witness = host.openWitness(GroupId.DEFAULT, Membership.NONE)) {
      commit(n1, 1);
      long firstCommand = n1.status().lastIndex();
      addLearner(n1, WITNESS, List.of());
      while (witness.status().leader().isEmpty()) {
        LockSupport.parkNanos(1_000_000); // the timeout of the class limits this loop
      }
      commit(n1, 10);
      assertThat(n1.status().matchIndex().get(WITNESS)).isLessThan(firstCommand);
    }
  }

  private static void addLearner(RaftNode<?> leader, NodeId learner, List<NodeId> witnesses) {
    commit(leader, 1);
    TreeSet<NodeId> voters = new TreeSet<>(leader.status().membership().voters());
    MembershipChange change =
        new MembershipChange(Optional.empty(), voters, new TreeSet<>(List.of(learner)), true);
    assertThat(leader.changeMembership(change.withWitnesses(witnesses)).join())
        .isInstanceOf(Outcome.Committed.class);
  }
}
