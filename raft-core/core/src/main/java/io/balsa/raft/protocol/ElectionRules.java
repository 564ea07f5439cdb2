package io.balsa.raft.protocol;

import io.balsa.raft.message.Message.PreVoteRequest;
import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.message.Message.TimeoutNow;
import io.balsa.raft.message.Message.VoteRequest;
import io.balsa.raft.message.Message.VoteResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.RoleState.CandidateState;
import io.balsa.raft.protocol.RoleState.FollowerState;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.election.VoteRules;
import java.util.Optional;

/** The rules for candidates and voters (paper §5.2; thesis §4.2.3, §9.6). */
final class ElectionRules {
  /** The number of disk writes for which an election allows extra time: a voter's write in flight, its vote, and one as a margin. */
  private static final int VOTE_WRITES = 3;

  private final CoreState state;
  private final RoleTransitions roles;

  /** The latest term in which this node has left an election to the other voters, because its own work was stalled. */
  private long yieldedInTerm = CoreState.NO_TERM;

  ElectionRules(CoreState state, RoleTransitions roles) {
    this.state = state;
    this.roles = roles;
  }

  /**
   * Starts an election, if this node may lead. Any other node also sends pre-vote requests, but doesn't count the
   * responses. The requests wake the leader of a quiescent group, which wouldn't contact a restarted learner or witness,
   * and the responses tell this node if it was removed.
   */
  void onTimeout() {
    if (state.isWritingVote() && state.role.leader().isEmpty()) {
      // Keeps waiting while this node's vote is being written. The election can't have failed yet,
      // and a new one would only queue another write.
      state.electionTimer.postponeUntil(state.now + state.config.electionTimeoutNanos());
      return;
    }
    if (state.electionTimer.prolongForFlushes(state.now, flushesNanos())) {
      // Without a leader, no other write would show that the disk has recovered.
      state.measureDisk();
      return;
    }
    if (state.stickiness.blocksVoteFor(state.self(), state.now)) {
      state.electionTimer.postponeUntil(state.stickiness.expiresAt());
      return;
    }

    if (state.mayCampaign() && !yieldsElection()) {
      roles.becomePreCandidate();
      return;
    }
    roles.pauseCampaign();
    if (!state.mayCampaign() && !state.isRemoved()) {
      roles.requestPreVotes();
    }
    state.electionTimer.restart(state.now); // wait for another node to become the leader
  }

  /**
   * Returns whether this node leaves the election to the other voters. If its log hangs, neither its vote nor its
   * entries would become durable (trap L16). With any other stall it yields once per term, because it may be the only
   * voter that can win.
   */
  private boolean yieldsElection() {
    if (state.health.isHung(state.now) && yieldedInTerm != state.term()) {
      yieldedInTerm = state.term();
      return true;
    }
    return state.health.isLogHung(state.now);
  }

  void becomeLeaderless() {
    roles.clearLeader(roles.becomeFollower(state.term(), Optional.empty()));
  }

  /**
   * Responds to a pre-vote request without changing this node's term, vote or election timer (trap V9). A node that is
   * still writing a vote refuses, so that a rival doesn't interrupt an election that only waits for slow disks.
   */
  void onPreVoteRequest(NodeId from, PreVoteRequest request) {
    boolean granted =
        request.term() > state.term()
            && VoteRules.isUpToDate(request.last(), state.lastForVoting())
            && !state.isWritingVote()
            && !hasActiveLeaderOtherThan(from)
            && !state.stickiness.blocksVoteFor(from, state.now)
            && !takesPrecedenceOver(from, request);
    Optional<EntryId> exclusion = state.removal.exclusionOf(from, state.positions.commitIndex());
    Bytes lineage = state.committedLineage().forComparisonWith(request.last()).encode();
    state.outbox.send(
        from, new PreVoteResponse(state.term(), request.term(), granted, exclusion, lineage));
  }

  /**
   * Returns whether this node refuses the pre-vote of {@code rival} in favour of its own. If two nodes start pre-votes
   * with the same term and the same last entry at the same time, the node with the higher election priority takes
   * precedence, or the node with the lower id if the priorities are equal. Otherwise, both would become candidates and
   * vote for themselves, and the group could remain without a leader for another election timeout. The node gives up
   * its precedence after one heartbeat interval, in case it can't reach the other voters.
   */
  private boolean takesPrecedenceOver(NodeId rival, PreVoteRequest request) {
    return state.role instanceof CandidateState candidate
        && candidate.isPreVote
        && state.now - candidate.startedAt < state.config.heartbeatIntervalNanos()
        && request.term() == state.term() + 1
        && request.last().equals(state.lastForVoting())
        && precedes(state.self(), rival);
  }

  private boolean precedes(NodeId node, NodeId rival) {
    int byPriority =
        Integer.compare(state.membership().priority(rival), state.membership().priority(node));
    return (byPriority != 0 ? byPriority : node.compareTo(rival)) < 0;
  }

  void onPreVoteResponse(NodeId from, PreVoteResponse response) {
    state.electionTimer.onResponse(from);
    if (state.isRemoved()) {
      becomeLeaderless();
      return;
    }
    boolean isCurrent = response.proposedTerm() == state.term() + 1;
    if (state.role instanceof CandidateState candidate && candidate.isPreVote && isCurrent) {
      candidate.tally.record(from, response.granted());
      if (candidate.tally.isWon()) {
        roles.becomeCandidate(false);
      } else if (candidate.tally.isLost()) {
        roles.pauseCampaign();
      }
    }
  }

  /**
   * "If a server receives a RequestVote request within the minimum election timeout of hearing from a current leader,
   * it does not update its term or grant its vote" (paper §6), unless the leader has requested the election (thesis
   * §4.2.3).
   */
  void onVoteRequest(NodeId from, VoteRequest request) {
    if (request.term() < state.term()) {
      state.outbox.sendAfterPersist(from, new VoteResponse(state.term(), false));
      return;
    }
    boolean isBound =
        hasActiveLeaderOtherThan(from) || state.stickiness.blocksVoteFor(from, state.now);
    if (isBound && !request.leadershipTransfer()) {
      return;
    }
    if (request.term() > state.term()) {
      roles.becomeFollower(request.term(), Optional.empty());
    }
    boolean granted =
        VoteRules.canVoteFor(state.votedFor(), from)
            && VoteRules.isUpToDate(request.last(), state.lastForVoting());
    if (granted) {
      roles.becomeFollower(state.term(), Optional.empty()); // ends its own pre-vote
      state.voteFor(from);
      state.electionTimer.restart(state.now);
    }
    state.outbox.sendAfterPersist(from, new VoteResponse(state.term(), granted));
  }

  void onVoteResponse(NodeId from, VoteResponse response) {
    state.electionTimer.onResponse(from);
    if (state.role instanceof CandidateState candidate && !candidate.isPreVote) {
      countVote(candidate, from, response.granted());
    } else {
      roles.countLateVote(from, response.granted());
    }
  }

  /**
   * Restarts the election timer once this node's vote is durable, because the vote or the vote requests are sent only now. A
   * candidate also counts its own vote.
   */
  void onVoteDurable() {
    if (state.role instanceof CandidateState candidate && !candidate.isPreVote) {
      state.electionTimer.restartForVote(state.now);
      state.electionTimer.allowForFlushes(flushesNanos());
      countVote(candidate, state.self(), true);
    } else if (state.role.leader().isEmpty() && state.electionTimer.failedLeader().isEmpty()) {
      state.electionTimer.restart(state.now);
      state.electionTimer.allowForFlushes(flushesNanos());
    }
  }

  /** Returns how long the other voters may need to make their votes durable, if their disks are as fast as this node's. */
  private long flushesNanos() {
    return state.health.allowanceNanos(VOTE_WRITES);
  }

  private void countVote(CandidateState candidate, NodeId voter, boolean granted) {
    candidate.tally.record(voter, granted);
    if (candidate.tally.isWon()) {
      roles.becomeLeader();
    } else if (candidate.tally.isLost()) {
      roles.becomeFollower(state.term(), Optional.empty());
      state.electionTimer.onElectionLost(state.now);
    }
  }

  /** Starts an election immediately, because the leader is transferring its leadership to this node. */
  void onTimeoutNow(NodeId from, TimeoutNow request) {
    boolean fromOwnLeader =
        state.role instanceof FollowerState follower && follower.leader().equals(Optional.of(from));
    boolean mayLead = state.isVoter() && !state.isWitness() && state.hasRecoveredLog();
    if (state.log.last().compareTo(new EntryId(request.term(), request.lastIndex())) > 0) {
      return; // The leader has given up this transfer.
    }
    if (fromOwnLeader && mayLead && !state.health.isHung(state.now)) {
      roles.becomeCandidate(true);
      if (request.pins()) {
        state.pin();
      }
    }
  }

  /**
   * Handles a report that a peer's process has ended. If the peer was the leader, this node starts an election within a
   * heartbeat interval. A wrong report is harmless, because voters in contact with the leader refuse the pre-vote.
   */
  void onPeerUnreachable(NodeId peer) {
    if (state.role instanceof FollowerState follower
        && follower.leader().equals(Optional.of(peer))) {
      roles.clearLeader(follower);
      state.electionTimer.onLeaderFailed(peer, state.now);
    }
  }

  /**
   * Returns whether this node is the leader, or has heard from a leader other than {@code candidate} within an election
   * timeout. A leader that asks for votes must have stepped down, so it doesn't count as active (trap V8).
   */
  private boolean hasActiveLeaderOtherThan(NodeId candidate) {
    if (state.role instanceof LeaderState) {
      return true; // check-quorum deposes a leader that has lost contact with its followers
    }
    return state.role instanceof FollowerState follower
        && follower.leader().isPresent()
        && !follower.leader().get().equals(candidate)
        && state.now - follower.lastLeaderContactAt < state.config.electionTimeoutNanos();
  }
}
