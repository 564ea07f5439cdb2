package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.RestoredState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Local queries never see an older state than before a restart. The state machines lose all that wasn't flushed. */
@Timeout(60)
@Tag("slow")
final class RestartReadsTest {
  private final TestCluster cluster =
      new TestCluster(
          TestCluster.config().readTimeout(Duration.ofSeconds(1)).build(),
          ListMachine.Durable::new);

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void closedNodeReplaysItsLogWithoutLeader() {
    Member member = memberWith("a", "b");
    disconnectAll();

    restartWithoutState(member);

    assertThat(local(member).join()).containsExactly("a", "b");
  }

  @Test
  void idleNodeReplaysItsLogWithoutLeaderAfterCrash() {
    Member member = memberWith("a", "b");
    long last = member.node.status().lastIndex();
    cluster.await("a commit hint", () -> member.logStore.commitHint().index() >= last);
    disconnectAll();

    member.logStore.breakDisk();
    restartWithoutState(member);

    assertThat(local(member).join()).containsExactly("a", "b");
  }

  @Test
  void queryWaitsForLeaderIfTheHintIsBehind() {
    Member member = memberWith("a", "b");
    disconnectAll();
    member.node.close();
    setHint(member, EntryId.ZERO);

    restartWithoutState(member);

    assertTimesOut(local(member));
    cluster.copiesPerMessage = message -> 1;
    assertThat(firstAnswer(member)).containsExactly("a", "b");
  }

  @Test
  void hintForAnEntryOfAnotherTermCommitsNothing() {
    memberWith("a");
    Member leader = isolateWithUncommittedEntry();
    leader.node.close();
    setHint(leader, new EntryId(leader.node.status().term() + 1, leader.node.status().lastIndex()));

    restartWithoutState(leader);

    assertTimesOut(local(leader));
    assertThat(leader.machine.commands()).doesNotContain("uncommitted");
  }

  @Test
  void queryDoesNotWaitForEntriesThatWereNeverCommitted() {
    memberWith("a");
    Member leader = isolateWithUncommittedEntry();
    leader.node.close();
    cluster.copiesPerMessage = message -> 1;
    cluster.leaderOf(cluster.except(leader));

    restartWithoutState(leader);

    assertThat(firstAnswer(leader)).containsExactly("a");
  }

  @Test
  void removedNodeThatCannotCatchUpRejectsQueries() {
    Member member = memberWith("a");
    member.node.close();
    setHint(member, EntryId.ZERO);
    Member leader = cluster.leaderOf(cluster.except(member));
    assertThat(leader.node.removeMember(member.id).join()).isInstanceOf(Outcome.Committed.class);
    // Changes the leader, because a new leader doesn't replicate to the removed node.
    leader.node.transferLeadership().join();

    restartWithoutState(member);
    cluster.await("a removal", () -> member.node.status().participation() == Participation.REMOVED);

    assertThatThrownBy(local(member)::join).hasMessageContaining("isn't a member");
  }

  @Test
  void nodeThatLostItsDiskAnswersOnlyAfterCatchingUp() {
    Member member = memberWith("a");
    for (int i = 0; i < 3; i++) { // Large commands are applied in separate batches.
      cluster.commit(member, "x".repeat(200_000));
    }
    disconnectAll();
    member.node.close();
    member.disk = new MemoryLogStore();
    member.disk.close();
    member.snapshots = new MemorySnapshotStore();
    member.snapshots.close();

    restartWithoutState(member);

    assertTimesOut(local(member));
    cluster.copiesPerMessage = message -> 1;
    Member leader = cluster.leaderOf(cluster.except(member));
    assertThat(leader.node.removeMember(member.id).join()).isInstanceOf(Outcome.Committed.class);
    var _ = leader.node.addMember(member.id, member.id.value());
    assertThat(firstAnswer(member).size()).isEqualTo(4);
  }

  /** Returns a follower that has applied the commands. */
  private Member memberWith(String... commands) {
    Member member = cluster.follower();
    for (String command : commands) {
      cluster.commit(member, command);
    }
    cluster.awaitAgreement(cluster.all(), commands.length);
    return member;
  }

  /** Returns the leader, whose log ends with several entries that no other node has. */
  private Member isolateWithUncommittedEntry() {
    Member leader = cluster.leader();
    disconnectAll();
    long last = leader.node.status().lastIndex();
    for (int i = 0; i < 3; i++) {
      var _ = leader.node.propose(Bytes.utf8("uncommitted"));
    }
    cluster.await("durable entries", () -> leader.node.status().persistedIndex() == last + 3);
    return leader;
  }

  private void disconnectAll() {
    cluster.copiesPerMessage = message -> 0;
  }

  private void restartWithoutState(Member member) {
    member.node.close();
    member.machine = new ListMachine.Durable();
    cluster.restart(member);
  }

  private static void setHint(Member closed, EntryId hint) {
    try (MemoryLogStore disk = closed.disk.reopen()) {
      RestoredState log = disk.open(GroupId.DEFAULT);
      HardState old = log.hardState();
      HardState changed = new HardState(old.term(), old.votedFor(), old.lostThrough(), hint);
      disk.persist(
          List.of(
              new PersistBatch(
                  GroupId.DEFAULT, 1, Optional.of(changed), Optional.empty(), List.of())));
      closed.disk = disk;
    }
  }

  private static CompletableFuture<List<String>> local(Member member) {
    return member.node.query(ReadMode.LOCAL, member.machine::commands);
  }

  private static List<String> firstAnswer(Member member) {
    for (int attempt = 0; attempt < 20; attempt++) {
      CompletableFuture<List<String>> query = local(member);
      if (query.handle((commands, failure) -> failure == null).join()) {
        return query.join();
      }
      assertTimesOut(query);
    }
    throw new AssertionError("no answer from " + member.node.status());
  }

  private static void assertTimesOut(CompletableFuture<List<String>> query) {
    assertThat(query.handle((commands, failure) -> failure).join())
        .isInstanceOfSatisfying(
            ReadFailedException.class,
            failure -> assertThat(failure.reason()).isEqualTo(RejectReason.TIMED_OUT));
  }
}
