package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RejectReason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Membership changes of complete nodes. */
@Timeout(120)
@Tag("slow")
final class MembershipTest {
  private static final RaftConfig SMALL_LOG =
      TestCluster.config().snapshotEveryEntries(50).keepEntries(10).snapshotChunkBytes(100).build();

  @Test
  void newMemberIsPromotedAndLeaderIsRemoved() {
    try (TestCluster cluster = new TestCluster(SMALL_LOG, ListMachine::new)) {
      Member leader = cluster.leader();
      for (int i = 1; i <= 200; i++) {
        cluster.commit(leader, "old-" + i);
      }
      Member newMember = cluster.startBlankNode("n4");
      Set<NodeId> born = ids(cluster.except(newMember));
      Outcome.Committed<Membership> learning =
          commit(cluster, Optional.empty(), born, Set.of(newMember.id));
      assertThat(learning.result().learners()).containsExactly(newMember.id);
      cluster.awaitAgreement(cluster.all(), 200);

      Outcome.Committed<Membership> promoted =
          commit(cluster, Optional.of(learning.id()), ids(cluster.all()), Set.of());
      assertThat(promoted.result().withDirectories(Map.of()))
          .isEqualTo(Membership.ofVoters(ids(cluster.all())));

      Member last = cluster.leader();
      cluster.await(
          "the directory of the new voter",
          () -> last.node.status().membership().directories().containsKey(newMember.id));
      List<Member> others = cluster.except(last);
      Outcome.Committed<Membership> removed =
          commit(cluster, Optional.of(last.node.status().membershipId()), ids(others), Set.of());
      assertThat(removed.result().directories().keySet()).isEqualTo(ids(others));
      assertThat(removed.result().withDirectories(Map.of()))
          .isEqualTo(Membership.ofVoters(ids(others)));
      Member next = cluster.leaderOf(others);
      assertThat(next).isNotSameAs(last);
      last.node.close();
      cluster.commit(next, "new");
      List<String> commands = cluster.awaitAgreement(others, 201);
      assertThat(commands).hasSize(201).endsWith("old-200", "new");
      others.forEach(
          member -> assertThat(member.node.status().membership()).isEqualTo(removed.result()));
    }
  }

  /** The leader accepts one change at a time, and promotes each new member with a further change. */
  @Test
  void nodesCanBeAddedAtTheSameTime() {
    try (TestCluster cluster = new TestCluster(SMALL_LOG, ListMachine::new)) {
      Member leader = cluster.leader();
      cluster.commit(leader, "of this term");
      List<Member> added = List.of(cluster.startBlankNode("n4"), cluster.startBlankNode("n5"));
      assertThat(added.stream().map(member -> leader.node.addMember(member.id, "here:1")).toList())
          .allMatch(request -> request.join() instanceof Outcome.Committed);
      cluster.await("five voters", () -> leader.node.status().membership().voters().size() == 5);
      assertThat(leader.node.removeMember(added.get(0).id).join())
          .isInstanceOf(Outcome.Committed.class);
    }
  }

  @Test
  void followerForwardsChangeToLeader() {
    try (TestCluster cluster = new TestCluster(SMALL_LOG, ListMachine::new)) {
      Member leader = cluster.leader();
      Member follower = cluster.except(leader).get(0);
      cluster.commit(follower, "of this term");
      Set<NodeId> others = ids(cluster.except(leader));
      cluster.copiesPerMessage = message -> message instanceof ProposeRequest ? 2 : 1;

      // An election on a busy machine may reject the change.
      cluster.await(
          "a committed change",
          () -> change(follower, Optional.empty(), others, Set.of()) instanceof Outcome.Committed);

      assertThat(follower.node.status().membership().withDirectories(Map.of()))
          .isEqualTo(Membership.ofVoters(others));
    }
  }

  @Test
  void membershipChangeNeedsExpectedMembership() {
    try (TestCluster cluster = new TestCluster(SMALL_LOG, ListMachine::new)) {
      Member leader = cluster.leader();
      Member follower = cluster.except(leader).get(0);
      Set<NodeId> all = ids(cluster.all());
      cluster.commit(leader, "of this term");
      for (Member member : List.of(leader, follower)) {
        assertThat(change(member, Optional.of(new EntryId(9, 9)), Set.of(leader.id), Set.of()))
            .isEqualTo(
                new Outcome.Rejected<>(RejectReason.MEMBERSHIP_MISMATCH, Optional.of(leader.id)));
      }
      assertThat(leader.node.status().membership()).isEqualTo(Membership.ofVoters(all));
    }
  }

  @Test
  void newMemberThatCrashesBeforeItsFirstTermIsDurableStartsOver() {
    try (TestCluster cluster = new TestCluster(SMALL_LOG, ListMachine::new)) {
      Member leader = cluster.leader();
      cluster.commit(leader, "first");
      Member newMember = cluster.startBlankNode("n4");
      AtomicInteger chunks = new AtomicInteger();
      cluster.copiesPerMessage =
          message -> {
            boolean isChunk = message instanceof InstallSnapshotRequest;
            chunks.addAndGet(isChunk ? 1 : 0);
            return 1;
          };
      newMember.logStore.stall();
      Set<NodeId> voters = ids(cluster.except(newMember));
      commit(cluster, Optional.empty(), voters, Set.of(newMember.id));
      int commands = 1;
      while (chunks.get() < 20) {
        cluster.commit(leader, "command-" + commands++);
      }
      assertThat(newMember.snapshots.latest(GroupId.DEFAULT)).isEmpty();

      newMember.logStore.breakDisk();
      cluster.restart(newMember);
      cluster.awaitAgreement(cluster.all(), commands);
      assertThat(newMember.machine.restores()).isPositive();
    }
  }

  @Test
  void promotableLearnerBecomesVoterAutomatically() {
    try (TestCluster cluster = new TestCluster(SMALL_LOG, ListMachine::new)) {
      Member first = cluster.leader();
      for (int i = 1; i <= 100; i++) {
        cluster.commit(first, "old-" + i);
      }
      Member newMember = cluster.startBlankNode("n4");
      TreeSet<NodeId> voters = new TreeSet<>(ids(cluster.except(newMember)));
      TreeSet<NodeId> learners = new TreeSet<>(Set.of(newMember.id));
      Outcome.Committed<Membership> learning =
          commit(cluster, new MembershipChange(Optional.empty(), voters, learners, learners, true));
      assertThat(learning.result().promotable()).containsExactly(newMember.id);
      cluster.await(
          "promotion of the new member",
          () ->
              newMember
                  .node
                  .status()
                  .membership()
                  .withDirectories(Map.of())
                  .equals(Membership.ofVoters(ids(cluster.all()))));
      cluster.awaitAgreement(cluster.all(), 100);
    }
  }

  @Test
  void dataStaysWithItsMemberThroughChangesAndSnapshots() {
    try (TestCluster cluster = new TestCluster(SMALL_LOG, ListMachine::new)) {
      Member leader = cluster.leader();
      Member leaving = cluster.except(leader).get(0);
      Map<NodeId, Bytes> names =
          Map.of(leader.id, Bytes.utf8("stays"), leaving.id, Bytes.utf8("leaves"));
      commit(
          cluster,
          change(Optional.empty(), ids(cluster.all()), Set.of())
              .withData(new Membership.Data(new TreeMap<>(names), Bytes.utf8("group"))));
      Set<NodeId> voters = ids(cluster.except(leaving));
      commit(cluster, Optional.empty(), voters, Set.of());
      for (int i = 1; i <= 100; i++) {
        cluster.commit(leader, "command-" + i);
      }
      Member added = cluster.startBlankNode("n4");
      commit(cluster, Optional.empty(), voters, Set.of(added.id));
      cluster.await(
          "the new member", () -> added.node.status().committedMembership().contains(added.id));
      Membership.Data data = added.node.status().committedMembership().data();
      assertThat(data.members()).containsOnly(Map.entry(leader.id, Bytes.utf8("stays")));
      assertThat(data.group()).isEqualTo(Bytes.utf8("group"));
    }
  }

  private static MembershipChange change(
      Optional<EntryId> expected, Set<NodeId> voters, Set<NodeId> learners) {
    return new MembershipChange(expected, new TreeSet<>(voters), new TreeSet<>(learners), true);
  }

  private static Outcome<Membership> change(
      Member at, Optional<EntryId> expected, Set<NodeId> voters, Set<NodeId> learners) {
    return at.node.changeMembership(change(expected, voters, learners)).join();
  }

  private static Outcome.Committed<Membership> commit(
      TestCluster cluster, Optional<EntryId> expected, Set<NodeId> voters, Set<NodeId> learners) {
    return commit(cluster, change(expected, voters, learners));
  }

  /** Requests the change from the current leader until it is committed, since a busy machine may cause elections. */
  private static Outcome.Committed<Membership> commit(
      TestCluster cluster, MembershipChange change) {
    List<Outcome<Membership>> outcomes = new ArrayList<>();
    cluster.await(
        change.toString(),
        () -> {
          cluster.all().stream()
              .filter(member -> member.node.status().isLeader())
              .findFirst()
              .ifPresent(leader -> outcomes.add(leader.node.changeMembership(change).join()));
          return !outcomes.isEmpty()
              && outcomes.get(outcomes.size() - 1) instanceof Outcome.Committed;
        });
    return (Outcome.Committed<Membership>) outcomes.get(outcomes.size() - 1);
  }

  private static Set<NodeId> ids(Collection<Member> members) {
    return members.stream().map(member -> member.id).collect(Collectors.toSet());
  }
}
