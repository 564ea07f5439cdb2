package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the application sees on a node that was removed from its group. */
@Timeout(60)
@Tag("slow")
final class RemovedMemberTest {
  private final TestCluster cluster =
      new TestCluster(TestCluster.config().build(), ListMachine::new);

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  @Test
  void runningMemberLearnsOfItsRemoval() {
    Member leader = cluster.leader();
    Member removed = cluster.except(leader).get(0);
    cluster.commit(removed, "before");
    CompletableFuture<Participation> heard = new CompletableFuture<>();
    removed.node.addListener(status -> {
      if (status.participation() != Participation.MEMBER) {
        heard.complete(status.participation());
      }
    });

    remove(removed);

    assertThat(heard.join()).isEqualTo(Participation.REMOVED);
    assertRequestsFail(removed);
  }

  @Test
  void removedLeaderKnowsOfItsRemoval() {
    Member leader = cluster.leader();
    cluster.commit(leader, "before");
    remove(leader);
    awaitRemoved(leader);
    assertRequestsFail(leader);
  }

  /** The other voters can commit the removal before it is durable on the leader, which applies it only afterwards. */
  @Test
  void removedLeaderWithSlowDiskReportsCommittedRequests() {
    // Uses a long election timeout, because a disk that stalls for that long would cause a
    // leadership transfer.
    RaftConfig patient = TestCluster.config().electionTimeout(Duration.ofSeconds(3)).build();
    try (TestCluster slow = new TestCluster(patient, ListMachine::new)) {
      Member leader = slow.leader();
      slow.commit(leader, "before");
      leader.logStore.stall();
      CompletableFuture<Outcome<String>> command = leader.node.propose(Bytes.utf8("last"));
      CompletableFuture<Outcome<Membership>> removal = leader.node.removeMember(leader.id);
      try {
        slow.await(
            "the removal", () -> leader.node.status().participation() == Participation.REMOVED);
      } finally {
        leader.logStore.resume();
      }

      assertThat(command.join()).isInstanceOf(Outcome.Committed.class);
      assertThat(removal.join()).isInstanceOf(Outcome.Committed.class);
    }
  }

  @Test
  void leavingNodeFinishesItsWorkFirst() {
    Member leaving = cluster.leader();
    List<Outcome<?>> lastWork = new ArrayList<>();
    CompletableFuture<Boolean> isRemoved = new CompletableFuture<>();
    leaving.node.onRemoved(() -> isRemoved.complete(true));
    leaving.node.beforeClose(
        () -> lastWork.add(leaving.node.propose(Bytes.utf8("last work")).join()));

    leaving.node.leave();

    assertThat(lastWork).singleElement().isInstanceOf(Outcome.Committed.class);
    assertThat(isRemoved.join()).isTrue();
    assertRequestsFail(leaving);
    leaving.node.leave(); // has left already
    assertThat(lastWork).hasSize(1);
  }

  @Test
  void nodeWithoutMajorityContinuesItsWorkInsteadOfLeaving() {
    Member leaving = cluster.leader();
    cluster.commit(leaving, "before");
    List<String> lastWork = new ArrayList<>();
    leaving.node.beforeClose(() -> lastWork.add("done"));
    List<Member> others = cluster.except(leaving);
    others.forEach(other -> other.node.close());

    assertThatThrownBy(leaving.node::leave)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("Nothing has changed");
    assertThat(lastWork).isEmpty();

    others.forEach(cluster::restart);
    cluster.leader();
    leaving.node.leave();
    assertThat(lastWork).hasSize(1);
  }

  @Test
  void memberThatWasDownLearnsOfItsRemovalAndCanReturn() {
    Member leader = cluster.leader();
    Member removed = cluster.except(leader).get(0);
    cluster.commit(removed, "before");
    removed.node.close();
    remove(removed);
    replaceLeader(cluster.except(removed));

    cluster.restart(removed);
    awaitRemoved(removed);
    assertRequestsFail(removed);
    assertThat(removed.node.status().role()).isEqualTo(Role.FOLLOWER);

    cluster.await(
        "a new learner",
        () ->
            cluster.leaderOf(cluster.except(removed)).node.addMember(removed.id, "here:1").join()
                instanceof Outcome.Committed);
    cluster.commit(removed, "after");
    assertThat(removed.node.status().participation()).isEqualTo(Participation.MEMBER);
  }

  /** Removes the member. Repeats the request if it is rejected, for example during an election. */
  private void remove(Member removed) {
    List<Member> others = cluster.except(removed);
    cluster.await(
        "the removal of " + removed.id,
        () -> {
          Outcome<Membership> outcome = others.get(0).node.removeMember(removed.id).join();
          return outcome instanceof Outcome.Committed
              || outcome.equals(
                  new Outcome.Rejected<>(
                      RejectReason.NOTHING_TO_CHANGE, others.get(0).node.status().leader()));
        });
  }

  /** Transfers the leadership to another member, which doesn't know the removed members, and so doesn't contact them. */
  private void replaceLeader(List<Member> members) {
    Member next = members.get(cluster.leaderOf(members) == members.get(0) ? 1 : 0);
    cluster.await(
        next.id + " as the leader",
        () -> {
          var transfer = cluster.leaderOf(members).node.transferLeadership(next.id);
          return transfer.handle((done, failure) -> next.node.status().isLeader()).join();
        });
  }

  private void awaitRemoved(Member member) {
    cluster.await(
        member.id + " knowing of its removal",
        () -> member.node.status().participation() == Participation.REMOVED);
  }

  private static void assertRequestsFail(Member removed) {
    Outcome<?> rejected = new Outcome.Rejected<>(RejectReason.NOT_A_MEMBER, Optional.empty());
    assertThat(removed.node.propose(Bytes.utf8("lost")).join()).isEqualTo(rejected);
    assertThat(removed.node.removeMember(TestCluster.IDS.get(0)).join()).isEqualTo(rejected);
    assertThatThrownBy(() -> removed.node.query(ReadMode.LINEARIZABLE, () -> 1).join())
        .hasCauseInstanceOf(ReadFailedException.class)
        .hasMessageContaining("this node isn't a member of the group");
    assertThat(removed.node.query(ReadMode.LOCAL, removed.machine::commands).join())
        .isEqualTo(removed.machine.commands());
  }
}
