package io.balsa.raft.protocol;

import static io.balsa.raft.protocol.CoreUnderTest.B;
import static io.balsa.raft.protocol.CoreUnderTest.C;
import static io.balsa.raft.protocol.CoreUnderTest.ELECTION;
import static io.balsa.raft.protocol.CoreUnderTest.HEARTBEAT;
import static io.balsa.raft.protocol.CoreUnderTest.append;
import static io.balsa.raft.protocol.CoreUnderTest.follower;
import static io.balsa.raft.protocol.CoreUnderTest.heartbeat;
import static io.balsa.raft.protocol.CoreUnderTest.heartbeatResponse;
import static io.balsa.raft.protocol.CoreUnderTest.id;
import static io.balsa.raft.protocol.CoreUnderTest.leader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.message.Message.AppendAccepted;
import io.balsa.raft.message.Message.AppendRejected;
import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.message.Message.VoteRequest;
import io.balsa.raft.message.Message.VoteResponse;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Role;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Figure 2 of the Raft paper, sentence by sentence. {@code docs/internals/divergence.md} explains the differences. */
class PaperFigure2Test {

  private static long[] terms(String text) {
    return text == null
        ? new long[0]
        : Arrays.stream(text.trim().split(" ")).mapToLong(Long::parseLong).toArray();
  }

  @Nested
  class State {
    @Test
    @DisplayName("\"Updated on stable storage before responding to RPCs\"")
    void stateIsDurableBeforeResponse() {
      CoreUnderTest voter = follower(1);
      assertThat(voter.receive(B, new VoteRequest(2, EntryId.ZERO, false)))
          .containsExactly("persist #1 t2 vote=b", "after #1: send b VoteResponse t2 granted");
      assertThat(voter.receive(B, append(2, EntryId.ZERO, 0, 2)))
          .containsExactly("persist #2 1@t2 \"x\"", "after #2: send b AppendAccepted t2 match=1");
    }

    @Test
    @DisplayName(
        "currentTerm: \"latest term server has seen (initialized to 0 on first boot, increases"
            + " monotonically)\"")
    void termIsLatestSeenAndNeverDecreases() {
      assertThat(follower(0).term()).isZero();
      CoreUnderTest node = follower(1);
      node.receive(B, heartbeat(3, 0, 0));
      node.receive(C, heartbeat(2, 0, 0));
      assertThat(node.term()).isEqualTo(3);
    }

    @Test
    @DisplayName("votedFor: \"candidateId that received vote in current term (or null if none)\"")
    void newTermStartsWithoutVote() {
      CoreUnderTest node = follower(1);
      node.receive(B, new VoteRequest(2, EntryId.ZERO, false));
      assertThat(node.status().votedFor()).contains(B);
      assertThat(node.receive(C, heartbeat(3, 0, 0))).contains("persist #2 t3 vote=-");
      assertThat(node.status().votedFor()).isEmpty();
    }

    @Test
    @DisplayName("commitIndex, lastApplied: \"initialized to 0, increases monotonically\"")
    void commitIndexNeverDecreases() {
      CoreUnderTest node = follower(1, 1, 1, 1);
      assertThat(node.commitIndex()).isZero();
      node.receive(B, append(1, id(3, 1), 3));
      node.receive(B, append(1, id(3, 1), 1));
      assertThat(node.commitIndex()).isEqualTo(3);
      assertThat(node.status().appliedIndex()).isEqualTo(3);
    }

    @Test
    @DisplayName(
        "nextIndex[]: \"index of the next log entry to send to that server (initialized to leader"
            + " last log index + 1)\"")
    void newLeaderSendsItsOwnNoopFirst() {
      CoreUnderTest candidate = follower(2, 1, 1, 2);
      candidate.electionTimeout();
      candidate.receive(B, new PreVoteResponse(2, 3, true));
      candidate.completeWrites();
      assertThat(candidate.receive(B, new VoteResponse(3, true)))
          .contains(
              "send b Append t3 prev=3@t2 last=4@t3 commit=0",
              "send c Append t3 prev=3@t2 last=4@t3 commit=0");
    }

    @Test
    @DisplayName(
        "matchIndex[]: \"index of highest log entry known to be replicated on server (initialized"
            + " to 0, increases monotonically)\"")
    void matchIndexNeverDecreases() {
      CoreUnderTest leader = leader(1, 1, 1);
      assertThat(leader.status().matchIndex()).containsEntry(C, 0L);
      leader.acknowledge(C, 3);
      leader.acknowledge(C, 2);
      assertThat(leader.status().matchIndex()).containsEntry(C, 3L);
    }
  }

  @Nested
  class AppendEntries {
    @Test
    @DisplayName("1. \"Reply false if term < currentTerm\"")
    void appendOfOlderTermIsAnsweredWithNewerTerm() {
      CoreUnderTest node = follower(3, 1);
      assertThat(node.receive(B, append(2, id(1, 1), 1, 2)))
          .containsExactly("send b HeartbeatResponse t3 read=0");
      assertThat(node.status().last()).isEqualTo(id(1, 1));
      assertThat(node.commitIndex()).isZero();
    }

    @ParameterizedTest
    @CsvSource(
        textBlock =
            """
            # own terms   prev index   prev term   answer
            1 1,          3,           1,          AppendRejected t4 prev=3 hint=2@t1
            1 1,          2,           2,          AppendRejected t4 prev=2 hint=2@t1
            1 1 3 3,      4,           2,          AppendRejected t4 prev=4 hint=2@t1
            ,             1,           1,          AppendRejected t4 prev=1 hint=0@t0
            1 1,          2,           1,          AppendAccepted t4 match=2
            1 1,          1,           1,          AppendAccepted t4 match=1
            1 1,          0,           0,          AppendAccepted t4 match=0
            """)
    @DisplayName(
        "2. \"Reply false if log doesn't contain an entry at prevLogIndex whose term matches"
            + " prevLogTerm\"")
    void appendIsAcceptedOnlyIfPreviousEntryMatches(
        String own, long prevIndex, long prevTerm, String answer) {
      CoreUnderTest node = follower(4, terms(own));
      assertThat(node.receive(B, append(4, id(prevIndex, prevTerm), 0)))
          .containsExactly("send b " + answer);
    }

    @ParameterizedTest
    @CsvSource(
        textBlock =
            """
            # own terms   prev   terms sent   own last afterwards
            1 1 1,        1,     2,           2@t2
            1 1 1,        0,     1 2,         2@t2
            1 1 1 1,      2,     1 2 3,       5@t3
            1 2 2,        0,     2,           1@t2
            """)
    @DisplayName(
        "3. \"If an existing entry conflicts with a new one (same index but different terms),"
            + " delete the existing entry and all that follow it\"")
    void followerTruncatesConflictingSuffix(String own, long prevIndex, String sent, String last) {
      CoreUnderTest node = follower(3, terms(own));
      long prevTerm = prevIndex == 0 ? 0 : terms(own)[(int) prevIndex - 1];
      node.receive(B, append(3, id(prevIndex, prevTerm), 0, terms(sent)));
      assertThat(node.status().last()).hasToString(last);
    }

    @ParameterizedTest
    @CsvSource(
        textBlock =
            """
            # own terms   prev   terms sent   own last afterwards
            1 1 1,        0,     1,           3@t1
            1 1 1,        1,     1,           3@t1
            1 1 1,        3,     ,            3@t1
            1 1 1,        1,     1 1 1,       4@t1
            1 1 1,        3,     1 1,         5@t1
            """)
    @DisplayName("4. \"Append any new entries not already in the log\"")
    void followerKeepsMatchingEntries(String own, long prevIndex, String sent, String last) {
      CoreUnderTest node = follower(1, terms(own));
      long prevTerm = prevIndex == 0 ? 0 : 1;
      node.receive(B, append(1, id(prevIndex, prevTerm), 0, terms(sent)));
      assertThat(node.status().last()).hasToString(last);
    }

    /** The follower's log ends at 4. Entries after those that the append confirms may be from another leader. */
    @ParameterizedTest
    @CsvSource(
        textBlock =
            """
            # prev   sent   leaderCommit   commit index afterwards
            2,       ,      1,             1
            2,       ,      2,             2
            2,       ,      4,             2
            2,       1,     4,             3
            2,       1 1,   4,             4
            2,       1 1,   9,             4
            2,       1 1,   0,             0
            """)
    @DisplayName(
        "5. \"If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new"
            + " entry)\"")
    void commitIndexIsBoundedByLastEntryOfAppend(
        long prevIndex, String sent, long leaderCommit, long commitIndex) {
      CoreUnderTest node = follower(1, 1, 1, 1, 1);
      node.receive(B, append(1, id(prevIndex, 1), leaderCommit, terms(sent)));
      assertThat(node.commitIndex()).isEqualTo(commitIndex);
    }

    /**
     * Differs from Figure 2, where heartbeats are appends: these heartbeats name only entries that the node confirmed to this
     * leader.
     */
    @Test
    @DisplayName("a heartbeat's commit index beyond the log shows that a voter lost entries")
    void voterThatLostConfirmedEntryStops() {
      CoreUnderTest node = follower(1, 1, 1);
      node.receive(B, heartbeat(1, 2, 0));
      assertThat(node.commitIndex()).isEqualTo(2);
      assertThatExceptionOfType(DataCorruptionException.class)
          .isThrownBy(() -> node.receive(B, heartbeat(1, 3, 0)))
          .withMessageContaining("through 3@t0, but this node's log now ends with 2@t1");
    }

    @Test
    @DisplayName("a different entry at the confirmed index also shows that the voter lost entries")
    void voterWithDifferentConfirmedEntryStops() {
      CoreUnderTest node = follower(2, 1, 1, 1, 1);
      node.receive(B, heartbeat(2, id(2, 1), Optional.empty(), 0));
      assertThat(node.commitIndex()).isEqualTo(2);
      assertThatExceptionOfType(DataCorruptionException.class)
          .isThrownBy(() -> node.receive(B, heartbeat(2, id(3, 2), Optional.empty(), 0)))
          .withMessageContaining("through 3@t2, but this node's log now ends with 4@t1");
      assertThat(node.commitIndex()).isEqualTo(2);
    }

    @Test
    @DisplayName("a heartbeat may name a committed entry that the follower has compacted")
    void heartbeatCanNameCompactedEntry() {
      CoreUnderTest node = follower(2, 1, 1, 1);
      node.receive(B, heartbeat(2, id(3, 1), Optional.empty(), 0));
      node.step(new Input.SnapshotTaken(3, 3));
      node.receive(B, heartbeat(2, id(2, 1), Optional.empty(), 0));
      assertThat(node.commitIndex()).isEqualTo(3);
    }

    /** A node can't tell from its own log whether it is a voter, because the log may predate its promotion or demotion. */
    @Test
    @DisplayName("the leader's membership decides whether a node with missing entries is a voter")
    void leaderDecidesWhetherNodeWithMissingEntriesIsVoter() {
      Membership asLearner =
          new Membership(
              new TreeSet<>(List.of(B, C)),
              new TreeSet<>(),
              new TreeSet<>(List.of(CoreUnderTest.A)));
      CoreUnderTest promoted = follower(asLearner, 1, 1, 1);
      assertThatExceptionOfType(DataCorruptionException.class)
          .isThrownBy(() -> promoted.receive(B, heartbeat(1, id(3, 1), Optional.empty(), 0)));

      CoreUnderTest demoted = follower(1, 1, 1);
      demoted.receive(B, heartbeat(1, id(4, 1), Optional.of(id(3, 1)), 0));
      assertThat(demoted.commitIndex()).as("the leader sends all entries again").isZero();
    }

    @Test
    @DisplayName("entries confirmed by a removed learner no longer count")
    void removedLearnerIsNotHeldToConfirmedEntries() {
      TreeSet<NodeId> voters = new TreeSet<>(List.of(CoreUnderTest.A, B));
      TreeSet<NodeId> none = new TreeSet<>();
      CoreUnderTest node = leader(new Membership(voters, none, new TreeSet<>(List.of(C))), 1);
      node.acknowledge(B, 1);
      node.acknowledge(C, 1);
      assertThat(node.advance(HEARTBEAT))
          .contains("send c Heartbeat t2 commit=1 read=0 learner-since=0@t0");
      node.step(
          new Input.ChangeMembership(
              1, new MembershipChange(Optional.empty(), voters, none, true)));
      assertThat(node.advance(HEARTBEAT)).contains("send c Heartbeat t2 commit=0 read=0");
    }

    @Test
    @DisplayName("a heartbeat names an entry with its term, even after compaction")
    void heartbeatNamesEntryThatFollowerConfirmed() {
      CoreUnderTest node = leader(1, 1, 1);
      node.acknowledge(B, 3);
      node.acknowledge(C, 2);
      assertThat(node.advance(CoreUnderTest.HEARTBEAT))
          .contains(
              "send b Heartbeat t2 commit=3 read=0", "send c Heartbeat t2 commit=2@t1 read=0");
      node.step(new Input.SnapshotTaken(3, 3));
      assertThat(node.advance(CoreUnderTest.HEARTBEAT))
          .contains("send c Heartbeat t2 commit=2@t1 read=0");
    }
  }

  @Nested
  class RequestVote {
    @Test
    @DisplayName("1. \"Reply false if term < currentTerm\"")
    void voteRequestOfOlderTermIsRefused() {
      assertThat(follower(3).receive(B, new VoteRequest(2, id(9, 2), false)))
          .containsExactly("send b VoteResponse t3 refused");
    }

    @ParameterizedTest
    @CsvSource(
        textBlock =
            """
            # own terms   candidate's last index, term   vote
            1 1 2,        3, 2,                          granted
            1 1 2,        4, 2,                          granted
            1 1 2,        2, 3,                          granted
            1 1 2,        2, 2,                          refused
            1 1 2,        9, 1,                          refused
            ,             0, 0,                          granted
            """)
    @DisplayName(
        "2. \"If votedFor is null or candidateId, and candidate's log is at least as up-to-date as"
            + " receiver's log, grant vote\"")
    void voteIsGrantedOnlyToUpToDateLog(String own, long lastIndex, long lastTerm, String verdict) {
      CoreUnderTest node = follower(3, terms(own));
      assertThat(node.receive(B, new VoteRequest(4, id(lastIndex, lastTerm), false)))
          .endsWith("after #1: send b VoteResponse t4 " + verdict);
    }

    @Test
    @DisplayName("2. \"If votedFor is null or candidateId …\"")
    void voteIsGrantedToOneCandidateAndCanBeRepeated() {
      CoreUnderTest node = follower(1);
      node.receive(B, new VoteRequest(2, EntryId.ZERO, false));
      node.completeWrites();
      assertThat(node.receive(C, new VoteRequest(2, id(5, 1), false)))
          .containsExactly("send c VoteResponse t2 refused");
      assertThat(node.receive(B, new VoteRequest(2, EntryId.ZERO, false)))
          .containsExactly("send b VoteResponse t2 granted");
    }
  }

  @Nested
  class AllServers {
    @Test
    @DisplayName(
        "\"If commitIndex > lastApplied: increment lastApplied, apply log[lastApplied] to state"
            + " machine\"")
    void committedAndDurableEntriesAreApplied() {
      CoreUnderTest node = follower(1, 1, 1);
      assertThat(node.receive(B, append(1, id(2, 1), 3, 1)))
          .contains("apply 1..2")
          .doesNotContain("apply 1..3");
      assertThat(node.completeWrites()).containsExactly("apply 3..3");
    }

    @ParameterizedTest
    @CsvSource({"FOLLOWER", "PRE_CANDIDATE", "CANDIDATE", "LEADER"})
    @DisplayName(
        "\"If RPC request or response contains term T > currentTerm: set currentTerm = T, convert"
            + " to follower\"")
    void higherTermConvertsToFollower(Role role) {
      CoreUnderTest node = role == Role.LEADER ? leader(1) : follower(2);
      if (role == Role.PRE_CANDIDATE || role == Role.CANDIDATE) {
        node.electionTimeout();
      }
      if (role == Role.CANDIDATE) {
        node.receive(B, new PreVoteResponse(2, 3, true));
      }
      assertThat(node.role()).isEqualTo(role);
      node.receive(C, new AppendRejected(7, 1, EntryId.ZERO, 0));
      assertThat(node.role()).isEqualTo(Role.FOLLOWER);
      assertThat(node.term()).isEqualTo(7);
    }
  }

  /** Trap V19: only the driver reads the clock, which is monotonic. */
  @Test
  void backwardsClockViolatesInvariant() {
    CoreUnderTest node = follower(1);
    node.advance(10);
    assertThatThrownBy(() -> node.advance(-1))
        .isInstanceOf(Invariant.Violation.class)
        .hasMessageContaining("the clock went back");
  }

  @Nested
  class Followers {
    @Test
    @DisplayName(
        "\"If election timeout elapses without receiving AppendEntries RPC from current leader or"
            + " granting vote to candidate: convert to candidate\"")
    void onlyCurrentLeaderOrGrantedVoteRestartsElectionTimer() {
      CoreUnderTest node = follower(1, 1);
      node.advance(ELECTION / 2);
      long deadline = node.nextDeadline();
      node.receive(B, new VoteRequest(2, EntryId.ZERO, false));
      assertThat(node.nextDeadline()).as("refused vote").isEqualTo(deadline);
      node.receive(B, append(1, id(1, 1), 0));
      assertThat(node.nextDeadline()).as("leader of an older term").isEqualTo(deadline);
      node.receive(C, new VoteRequest(2, id(1, 1), false));
      assertThat(node.nextDeadline()).as("granted vote").isNotEqualTo(deadline);
      long afterVote = node.nextDeadline();
      node.advance(HEARTBEAT);
      node.receive(C, append(2, id(1, 1), 0));
      assertThat(node.nextDeadline()).as("current leader").isNotEqualTo(afterVote);
      node.completeWrites();
      assertThat(node.electionTimeout()).contains("send b PreVoteRequest t3 last=1@t1");
    }
  }

  @Nested
  class Candidates {
    @Test
    @DisplayName(
        "\"On conversion to candidate, start election: Increment currentTerm, Vote for self, Reset"
            + " election timer, Send RequestVote RPCs to all other servers\"")
    void candidateIncrementsTermVotesForItselfAndRequestsVotes() {
      CoreUnderTest node = follower(2, 1);
      node.electionTimeout();
      assertThat(node.receive(B, new PreVoteResponse(2, 3, true)))
          .containsExactly(
              "persist #1 t3 vote=a",
              "after #1: send b VoteRequest t3 last=1@t1",
              "after #1: send c VoteRequest t3 last=1@t1");
      assertThat(node.nextDeadline() - node.now()).isBetween(ELECTION, 2 * ELECTION);
    }

    @Test
    @DisplayName("\"If votes received from majority of servers: become leader\"")
    void majorityOfDurableVotesElectsLeader() {
      CoreUnderTest node = follower(1);
      node.electionTimeout();
      node.receive(B, new PreVoteResponse(1, 2, true));
      node.receive(B, new VoteResponse(2, true));
      assertThat(node.role()).as("its own vote is not durable").isEqualTo(Role.CANDIDATE);
      node.completeWrites();
      assertThat(node.role()).isEqualTo(Role.LEADER);
    }

    @Test
    @DisplayName("\"If AppendEntries RPC received from new leader: convert to follower\"")
    void candidateFollowsLeaderOfItsTerm() {
      CoreUnderTest node = follower(1);
      node.electionTimeout();
      node.receive(B, new PreVoteResponse(1, 2, true));
      node.receive(C, append(2, EntryId.ZERO, 0));
      assertThat(node.role()).isEqualTo(Role.FOLLOWER);
      assertThat(node.status().leader()).contains(C);
      assertThat(node.term()).isEqualTo(2);
    }

    @Test
    @DisplayName("\"If election timeout elapses: start new election\"")
    void lostElectionIsFollowedByAnother() {
      CoreUnderTest node = follower(1);
      node.electionTimeout();
      node.receive(B, new PreVoteResponse(1, 2, true));
      node.completeWrites();
      assertThat(node.electionTimeout()).contains("send b PreVoteRequest t3 last=0@t0");
    }
  }

  @Nested
  class Leaders {
    @Test
    @DisplayName(
        "\"Upon election: send initial empty AppendEntries RPCs (heartbeat) to each server; repeat"
            + " during idle periods to prevent election timeouts\"")
    void leaderSendsHeartbeats() {
      CoreUnderTest leader = leader(1);
      assertThat(leader.advance(HEARTBEAT))
          .containsExactly(
              "send b Heartbeat t2 commit=0 read=0", "send c Heartbeat t2 commit=0 read=0");
    }

    @Test
    @DisplayName(
        "\"If command received from client: append entry to local log, respond after entry applied"
            + " to state machine\"")
    void commandIsAppendedAndAppliedOnceCommitted() {
      CoreUnderTest leader = leader(1);
      leader.acknowledge(B, 1);
      assertThat(leader.propose("x"))
          .contains("persist #3 t2 vote=a commit=1@t2 2@t2 \"x\"", "proposals 1 accepted at 2@t2")
          .noneMatch(line -> line.startsWith("apply"));
      leader.completeWrites();
      assertThat(leader.acknowledge(B, 2)).contains("apply 2..2");
    }

    @Test
    @DisplayName(
        "\"If last log index ≥ nextIndex for a follower: send AppendEntries RPC with log entries"
            + " starting at nextIndex\"")
    void entriesAreSentFromNextIndex() {
      CoreUnderTest leader = leader(1);
      leader.acknowledge(B, 1);
      assertThat(leader.propose("x"))
          .contains("send b Append t2 prev=1@t2 last=2@t2 commit=1")
          .noneMatch(line -> line.startsWith("send c Append"));
    }

    @Test
    @DisplayName("\"If successful: update nextIndex and matchIndex for follower\"")
    void acknowledgementAdvancesNextIndexAndMatchIndex() {
      CoreUnderTest leader = leader(1);
      leader.propose("x");
      assertThat(leader.acknowledge(B, 1))
          .contains("send b Append t2 prev=1@t2 last=2@t2 commit=1");
      assertThat(leader.status().matchIndex()).containsEntry(B, 1L);
    }

    /** Skips whole terms instead of single entries (paper §5.3, end). */
    @Test
    @DisplayName(
        "\"If AppendEntries fails because of log inconsistency: decrement nextIndex and retry\"")
    void rejectionMovesNextIndexBack() {
      CoreUnderTest leader = leader(4, 1, 3, 3, 4);
      assertThat(leader.receive(B, new AppendRejected(5, 4, id(4, 2), 0)))
          .containsExactly("send b Append t5 prev=1@t1 last=5@t5 commit=0");
      assertThat(leader.receive(B, new AppendRejected(5, 1, id(0, 0), 0)))
          .containsExactly("send b Append t5 prev=0@t0 last=5@t5 commit=0");
    }

    @ParameterizedTest
    @CsvSource(
        textBlock =
            """
            # entries' terms   match of b, of c   commit index afterwards
            1 1,               2, 2,              0
            1 1,               3, 0,              3
            1 1,               1, 3,              3
            1 1,               0, 0,              0
            ,                  1, 1,              1
            """)
    @DisplayName(
        "\"If there exists an N such that N > commitIndex, a majority of matchIndex[i] ≥ N, and"
            + " log[N].term == currentTerm: set commitIndex = N\"")
    void majorityCommitsOnlyEntriesOfCurrentTerm(
        String terms, long matchB, long matchC, long commit) {
      CoreUnderTest leader = leader(1, terms(terms));
      leader.acknowledge(B, matchB);
      leader.acknowledge(C, matchC);
      assertThat(leader.commitIndex()).isEqualTo(commit);
    }

    @Test
    @DisplayName("trap L8: a response of an older term is ignored")
    void responseOfOlderTermIsIgnored() {
      CoreUnderTest leader = leader(3, 1, 1);
      leader.receive(B, new AppendAccepted(3, 3));
      leader.receive(B, heartbeatResponse(3, 99));
      assertThat(leader.status().matchIndex()).containsEntry(B, 0L);
      assertThat(leader.commitIndex()).isZero();
    }

    /** Traps L11 and Z3: the leader counts towards the majority only with durable entries. */
    @Test
    @DisplayName("the leader counts only its own durable entries")
    void leaderCountsItselfOnceItsWriteIsDurable() {
      CoreUnderTest leader = leader(1);
      leader.propose("x");
      leader.acknowledge(B, 2);
      assertThat(leader.commitIndex()).isEqualTo(1);
      leader.completeWrites();
      assertThat(leader.commitIndex()).isEqualTo(2);
    }
  }
}
