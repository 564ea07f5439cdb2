package io.balsa.raft.protocol;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.message.Message.PreVoteRequest;
import io.balsa.raft.message.Message.VoteRequest;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.protocol.RoleState.CandidateState;
import io.balsa.raft.protocol.RoleState.FollowerState;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.election.VoteTally;
import io.balsa.raft.protocol.proposal.ProposalDeduplicator;
import io.balsa.raft.protocol.read.ReadIndexRounds;
import io.balsa.raft.protocol.replication.Progress;
import java.util.Optional;

/**
 * Changes the role and the term (Figure 4).
 *
 * <pre>
 *                timeout              majority                 majority
 *   FOLLOWER ───────────► PRE_CANDIDATE ───────► CANDIDATE ───────────► LEADER
 *      ▲                        │  lost              │ lost                │ no quorum
 *      └────────────────────────┴────────────────────┴─────────────────────┘
 *                          or a higher term, or another leader in this term
 * </pre>
 *
 * <p>A candidate whose election times out starts a pre-vote, but still becomes the leader if the missing votes arrive. The term hasn't
 * changed, so in terms of the paper, it is still a candidate.
 */
final class RoleTransitions {
  private final CoreState state;

  /** The votes of this node's election in the current term, after this election has timed out; empty once the node has given it up. */
  private Optional<VoteTally> overdueElection = Optional.empty();

  RoleTransitions(CoreState state) {
    this.state = state;
  }

  /** Becomes a follower of {@code leader}, if known, in the current or a later term. */
  FollowerState becomeFollower(long term, Optional<NodeId> leader) {
    Invariant.check(
        term >= state.term(),
        "can't become a follower in term %d after term %d",
        term,
        state.term());
    abandonOverdueElection();
    boolean sameTerm = term == state.term();
    if (!sameTerm) {
      state.enterTerm(term);
    }
    if (sameTerm && state.role instanceof FollowerState follower) {
      leader.ifPresent(newLeader -> follow(follower, newLeader));
      return follower;
    }
    boolean wasLeader = state.role instanceof LeaderState;
    Invariant.check(
        !(wasLeader && sameTerm && leader.isPresent()),
        "two leaders in term %d: %s and %s",
        state.term(),
        state.self(),
        leader);
    leaveRole();
    FollowerState follower = new FollowerState(leader, state.config, state.now);
    state.role = follower;
    if (wasLeader) {
      state.electionTimer.restart(state.now);
    }
    return follower;
  }

  private void follow(FollowerState follower, NodeId leader) {
    Invariant.check(
        follower.leader().isEmpty() || follower.leader().get().equals(leader),
        "two leaders in term %d: %s and %s",
        state.term(),
        follower.leader(),
        leader);
    follower.follow(leader);
  }

  void clearLeader(FollowerState follower) {
    rejectReads(follower);
    follower.clearLeader();
  }

  /** Starts a pre-vote, so that a node that can't win doesn't disrupt the group with a higher term (thesis §9.6). */
  void becomePreCandidate() {
    overdueElection = openElection();
    leaveRole();
    CandidateState candidate = CandidateState.forPreVote(state.quorum(), state.now);
    discountFailedLeader(candidate);
    state.role = candidate;
    if (state.term() == 0) {
      state.electionTimer.restartSoon(state.now);
    } else {
      state.electionTimer.restartForPreVote(state.now);
    }
    candidate.tally.record(state.self(), true);
    if (candidate.tally.isWon()) {
      becomeCandidate(false);
      return;
    }
    requestPreVotes();
  }

  /**
   * Becomes a follower without a leader until the next timeout. An election of this node stays open, because its voters may still be
   * writing their votes.
   */
  void pauseCampaign() {
    Optional<VoteTally> election = openElection();
    clearLeader(becomeFollower(state.term(), Optional.empty()));
    overdueElection = election;
  }

  private Optional<VoteTally> openElection() {
    return state.role instanceof CandidateState candidate && !candidate.isPreVote
        ? Optional.of(candidate.tally)
        : overdueElection;
  }

  /** Stops counting the late votes of an election that has timed out. A running pre-vote continues. */
  void abandonOverdueElection() {
    overdueElection = Optional.empty();
  }

  /** Counts a vote that has arrived after the election has timed out, and becomes the leader if it completes a quorum. */
  void countLateVote(NodeId voter, boolean granted) {
    overdueElection.ifPresent(tally -> tally.record(voter, granted));
    if (overdueElection.filter(VoteTally::isWon).isPresent() && state.mayCampaign()) {
      becomeLeader();
    }
  }

  void requestPreVotes() {
    PreVoteRequest request = new PreVoteRequest(state.term() + 1, state.log.last());
    for (NodeId peer : state.peers()) {
      if (state.membership().isVoter(peer)) {
        state.outbox.send(peer, request);
      }
    }
  }

  /**
   * "On conversion to candidate, start election: increment currentTerm, vote for self, reset election timer, send
   * RequestVote RPCs to all other servers" (Figure 2). The candidate sends the requests and counts its own vote only
   * after this vote is durable. Otherwise, it could win an election, crash, and win the same term again with a
   * different log.
   */
  void becomeCandidate(boolean leadershipTransfer) {
    leaveRole();
    abandonOverdueElection();
    state.enterTerm(state.term() + 1);
    state.voteFor(state.self());
    CandidateState candidate = CandidateState.forVote(state.quorum(), state.now);
    discountFailedLeader(candidate);
    state.role = candidate;
    state.electionTimer.restartForVote(state.now);
    VoteRequest request = new VoteRequest(state.term(), state.log.last(), leadershipTransfer);
    for (NodeId peer : state.peers()) {
      if (state.membership().isVoter(peer)) {
        state.outbox.sendAfterPersist(peer, request);
      }
    }
  }

  /** Counts the vote of a failed leader as refused, so that the candidate doesn't wait for this vote. */
  private void discountFailedLeader(CandidateState candidate) {
    state.electionTimer.failedLeader().ifPresent(leader -> candidate.tally.record(leader, false));
  }

  /** "nextIndex[]: initialized to leader last log index + 1" (Figure 2). The leader appends a no-op (paper §8). */
  void becomeLeader() {
    leaveRole();
    abandonOverdueElection();
    EntryId noop = new EntryId(state.term(), state.log.lastIndex() + 1);
    LeaderState leader =
        new LeaderState(
            state.self(), state.config, noop.index(), state.now, state.nextHeartbeatAt());
    for (NodeId peer : state.peers()) {
      leader.progress.put(peer, new Progress(noop.index(), state.inflightWindow(), state.now));
    }
    state.role = leader;
    state.deduplicator = new ProposalDeduplicator(state.term());
    state.appendFirstOfTerm(noop);
  }

  /** Ends the current role: rejects pending reads, which are safe to retry. Forwarded proposals remain pending. */
  private void leaveRole() {
    if (state.role instanceof FollowerState follower) {
      rejectReads(follower);
    } else if (state.role instanceof LeaderState leader) {
      for (ReadIndexRounds.PendingRead read : leader.reads.takeAll()) {
        if (read.follower().isEmpty()) {
          state.outbox.rejectRead(read.readId(), RejectReason.LEADER_CHANGED, Optional.empty());
        } // followers reject their own reads when the leader changes
      }
    }
  }

  private void rejectReads(FollowerState follower) {
    follower
        .reads
        .takeAll()
        .forEach(readId ->
            state.outbox.rejectRead(
                readId,
                state.isRemoved() ? RejectReason.NOT_A_MEMBER : RejectReason.LEADER_CHANGED,
                Optional.empty()));
  }
}
