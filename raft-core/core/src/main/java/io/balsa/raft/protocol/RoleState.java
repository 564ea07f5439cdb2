package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.election.VoteTally;
import io.balsa.raft.protocol.proposal.UncommittedBytes;
import io.balsa.raft.protocol.quorum.JointQuorum;
import io.balsa.raft.protocol.read.ForwardedReads;
import io.balsa.raft.protocol.read.LeaderLease;
import io.balsa.raft.protocol.read.ReadIndexRounds;
import io.balsa.raft.protocol.replication.Progress;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The part of a node's state that depends on its role. A change of role discards this state. */
sealed interface RoleState {
  Role role();

  Optional<NodeId> leader();

  /** The state of a follower, with or without a known leader. */
  final class FollowerState implements RoleState {
    private Optional<NodeId> leader;

    /** The time of the last contact with the leader; undefined if no leader is known. */
    long lastLeaderContactAt;

    /** Whether the election timer is off because the leader's host is monitored instead. See {@link Quiescence}. */
    boolean isQuiescent;

    /** The highest index that this node has acknowledged to the leader; 0 if none. */
    long acknowledgedIndex;

    final ForwardedReads reads;

    FollowerState(Optional<NodeId> leader, RaftConfig config, long now) {
      this.leader = leader;
      this.lastLeaderContactAt = now;
      this.reads = new ForwardedReads(config.electionTimeoutNanos() / 2);
    }

    @Override
    public Role role() {
      return Role.FOLLOWER;
    }

    @Override
    public Optional<NodeId> leader() {
      return leader;
    }

    void follow(NodeId newLeader) {
      leader = Optional.of(newLeader);
    }

    void clearLeader() {
      leader = Optional.empty();
      isQuiescent = false;
    }
  }

  /** The state of a candidate or pre-candidate. */
  final class CandidateState implements RoleState {
    final boolean isPreVote;
    final VoteTally tally;

    final long startedAt;

    private CandidateState(boolean isPreVote, VoteTally tally, long startedAt) {
      this.isPreVote = isPreVote;
      this.tally = tally;
      this.startedAt = startedAt;
    }

    static CandidateState forPreVote(JointQuorum quorum, long now) {
      return new CandidateState(true, new VoteTally(quorum), now);
    }

    static CandidateState forVote(JointQuorum quorum, long now) {
      return new CandidateState(false, new VoteTally(quorum), now);
    }

    @Override
    public Role role() {
      return isPreVote ? Role.PRE_CANDIDATE : Role.CANDIDATE;
    }

    @Override
    public Optional<NodeId> leader() {
      return Optional.empty();
    }
  }

  /** The state of a leader. */
  final class LeaderState implements RoleState {
    private final NodeId self;

    /** The progress of all other members, and of removed members that may not know about their removal yet. */
    final Map<NodeId, Progress> progress = new TreeMap<>();

    /** The removed members that still receive the log, so that they learn about their removal. */
    final Map<NodeId, Removal> removals = new TreeMap<>();

    final ReadIndexRounds reads = new ReadIndexRounds();

    /**
     * The read index requests of learners with blank disks, which wait until the current membership is committed. See
     * {@link BlankDiskGuard}.
     */
    final Map<NodeId, Long> blankLearnerReads = new TreeMap<>();

    /**
     * Maps the id of an admission request from a node with an empty disk to the log's last index when the request first arrived.
     * The id is unique to one start of that node.
     */
    final Map<Long, Long> blankSince = new TreeMap<>();

    /** The members whose log history contradicts this leader's, each with the id of the data directory that holds that history. */
    final Map<NodeId, Long> dissents = new TreeMap<>();

    /** The nodes outside the membership that have reported a contradicting history, and when they last did. */
    final Map<NodeId, Long> contradictingOutsiders = new TreeMap<>();

    final LeaderLease lease;
    final UncommittedBytes uncommitted;

    /** The index of this term's no-op. Until the no-op is committed, the commit index may be outdated (paper §8). */
    final long firstIndexOfTerm;

    long nextHeartbeatAt;

    /** When this process last continued after a suspension; initially when it became the leader. */
    long resumedAt;

    final LeaderQuiescence quiescence;

    Optional<Transfer> transfer = Optional.empty();

    LeaderState(
        NodeId self, RaftConfig config, long firstIndexOfTerm, long now, long nextHeartbeatAt) {
      this.self = self;
      this.lease = new LeaderLease(config.electionTimeoutNanos(), config.leaseClockDriftPpm());
      this.uncommitted = new UncommittedBytes(config.uncommittedBytesMax());
      this.firstIndexOfTerm = firstIndexOfTerm;
      this.nextHeartbeatAt = nextHeartbeatAt;
      this.resumedAt = now;
      this.quiescence = new LeaderQuiescence(now);
    }

    @Override
    public Role role() {
      return Role.LEADER;
    }

    @Override
    public Optional<NodeId> leader() {
      return Optional.of(self);
    }
  }

  /** A leader's progress towards quiescence. See {@link Quiescence}. */
  final class LeaderQuiescence {
    long lastActivityAt;

    /**
     * Whether a membership change has ended the last quiescence. Client requests are then unlikely to follow, so the group may
     * become quiescent again after an election timeout at most.
     */
    boolean wasWokenByChange;

    /** The followers that have become quiescent since the last activity. */
    final Set<NodeId> quiescentPeers = new TreeSet<>();

    /** Whether all members are quiescent. The leader then neither sends nor expects heartbeats. */
    boolean isQuiescent;

    /** The peers whose hosts have failed since this node became quiescent. */
    final Set<NodeId> silentPeers = new TreeSet<>();

    /** Whether this node has just woken and must send heartbeats immediately. */
    boolean owesHeartbeat;

    LeaderQuiescence(long now) {
      this.lastActivityAt = now;
    }
  }

  /**
   * A removed member receives the log until it knows that {@code throughIndex} is committed, or until the deadline.
   *
   * @param isWitness whether the member was a witness, which the membership no longer shows
   */
  record Removal(long throughIndex, long deadline, boolean isWitness) {}

  /** A requested leadership transfer. */
  record Transfer(
      NodeId target, boolean pins, long startedAt, long deadline, boolean timeoutNowSent) {
    Transfer withTimeoutNowSent() {
      return new Transfer(target, pins, startedAt, deadline, true);
    }
  }
}
