package io.balsa.raft.protocol;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.AppendAccepted;
import io.balsa.raft.message.Message.AppendRejected;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.HeartbeatResponse;
import io.balsa.raft.message.Message.PreVoteRequest;
import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.message.Message.ProposeAccepted;
import io.balsa.raft.message.Message.ProposeRejected;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.message.Message.ReadIndexRequest;
import io.balsa.raft.message.Message.ReadIndexResponse;
import io.balsa.raft.message.Message.TimeoutNow;
import io.balsa.raft.message.Message.VoteRequest;
import io.balsa.raft.message.Message.VoteResponse;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.RoleState.FollowerState;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.distance.Distances;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.protocol.membership.Epochs;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongBinaryOperator;
import java.util.function.Predicate;

/**
 * The Raft protocol as a deterministic state machine. This class dispatches inputs and compares terms. The rules are in
 * {@link ElectionRules}, {@link FollowerRules}, {@link LeaderRules}, {@link MembershipChanger},
 * {@link LeadershipTransfer} and the sub-packages. Not thread-safe.
 */
public final class RaftCore {
  /** If the commit index on disk (the commit hint) is this many entries behind, the next log write also updates it. */
  private static final int COMMIT_HINT_LAG = 100;

  /**
   * Before a group flushes only to store its commit index, it must be idle for an election timeout plus the time of this many
   * writes.
   */
  private static final int COMMIT_HINT_IDLE_WRITES = 10;

  private final CoreState state;
  private final RoleTransitions roles;
  private final Quiescence quiescence;
  private final ElectionRules electionRules;
  private final FollowerRules followerRules;
  private final LeaderRules leaderRules;
  private final MembershipChanger membershipChanger;
  private final BlankDiskGuard blankDiskGuard;
  private final ContradictionGuard contradictionGuard;
  private final LeadershipTransfer leadershipTransfer;

  private RaftCore(CoreState state, long seed) {
    this.state = state;
    this.roles = new RoleTransitions(state);
    this.blankDiskGuard = new BlankDiskGuard(state, seed);
    this.contradictionGuard = new ContradictionGuard(state, roles);
    this.electionRules = new ElectionRules(state, roles);
    this.quiescence = new Quiescence(state);
    this.followerRules = new FollowerRules(state, roles, quiescence);
    this.leaderRules = new LeaderRules(state, roles, quiescence);
    this.membershipChanger = new MembershipChanger(state, roles, leaderRules);
    this.leadershipTransfer = new LeadershipTransfer(state, roles);
  }

  /**
   * Restores a node from its log.
   *
   * @param appliedIndex the last index that the state machine has already applied; at least the index of the log's base
   * @param seed the seed for election timeouts and for the random ids of a node with a blank disk; it must differ at
   *     each start
   */
  public static RaftCore restore(
      CoreConfig config, RestoredState restored, long appliedIndex, long seed, long nowNanos) {
    return new RaftCore(new CoreState(config, restored, appliedIndex, seed, nowNanos), seed);
  }

  /**
   * Handles one input. {@code nowNanos} must not decrease from call to call.
   *
   * @throws DataCorruptionException if this node has lost data that it had acknowledged, because its disk was lost or
   *     restored from an older copy, or if a majority continues with another history
   */
  public void step(long nowNanos, Input input) {
    setTime(nowNanos);
    quiescence.beforeInput(input);
    handle(input);
    if (state.role instanceof LeaderState leader) {
      membershipChanger.advance(leader);
    }
    if (state.role instanceof LeaderState leader) {
      leadershipTransfer.advance(leader);
    }
    maybeCompact();
  }

  private void setTime(long nowNanos) {
    Invariant.check(
        nowNanos - state.now >= 0, "the clock went back from %d to %d", state.now, nowNanos);
    state.now = nowNanos;
  }

  /** Compacts the log as far as a snapshot allows, unless a member that is recovering from a snapshot needs the log. */
  private void maybeCompact() {
    if (state.compactableThrough <= state.log.base().index()) {
      return;
    }
    boolean mustRetainLog =
        state.role instanceof LeaderState leader
            ? leaderRules.mustRetainLog(leader)
            : state.mustRetainLog;
    if (!mustRetainLog) {
      state.compactThrough(state.compactableThrough);
    }
  }

  /**
   * Makes the next {@link Ready} store the commit index for a restart, unless the stored one is up to date. This can cost a
   * flush, so the driver calls it only for a group that is idle or stopping.
   */
  public void persistCommitHint() {
    state.persistCommitHint(1);
  }

  /**
   * Returns how long a group must commit nothing before it flushes only to store its commit index. On a slow disk, a needless
   * flush delays the next entry.
   */
  public long commitHintDelayNanos() {
    return state.config.electionTimeoutNanos()
        + state.health.allowanceNanos(COMMIT_HINT_IDLE_WRITES);
  }

  /**
   * Sets the time of the last entry and the log's {@link Lineage} (the nonces of its terms), which the driver reads from the
   * stored entries. Call this before the first input.
   */
  public void restoreFromEntries(long lastTimeMillis, Lineage lineage) {
    state.lastTimeMillis = lastTimeMillis;
    state.lineage = lineage;
  }

  /**
   * Records the sizes of the restored entries, and returns the total size of the applied entries. Call this before the first
   * input.
   *
   * @param sizeBytes returns the size of the entries from one index (inclusive) to another (exclusive)
   */
  public long measureLog(LongBinaryOperator sizeBytes) {
    state.sizes.measure(sizeBytes);
    return state.sizes.bytesBetween(state.log.base().index(), state.positions.appliedIndex());
  }

  /**
   * Sets the measured round trips between the hosts, which may change between inputs. They only influence the choice of the next
   * leader.
   */
  public void setDistances(Distances distances) {
    state.distances = distances;
  }

  /** Sets the wall clock, in milliseconds since 1970, which may jump. It only timestamps new entries, and affects no decision. */
  public void setWallClock(long timeMillis) {
    state.wallClockMillis = timeMillis;
  }

  /** Estimates the size of the committed entries that aren't applied yet. */
  public long unappliedBytes() {
    long applied = Math.max(state.positions.appliedIndex(), state.log.base().index());
    return applied >= commitIndex() ? 0 : state.sizes.bytesBetween(applied, commitIndex());
  }

  /** Sets whether so many entries wait for the host's disk or for the state machine that a leader must reject proposals. */
  public void setLogBacklogFull(boolean isFull) {
    state.isLogBacklogFull = isFull;
  }

  /** Sets the driver's work that makes no progress, if any. The core times the writes of its log itself. */
  public void setStall(Optional<Stall.Kind> stall) {
    state.health.report(stall, state.now);
  }

  /** Returns for how long the log has completed no write; empty unless this is a stall. */
  public Optional<Duration> logWriteStall() {
    return state.health.logWriteStall(state.now);
  }

  /** Returns what keeps this node from following a leader, and what an operator can do about it. */
  public Optional<String> problem() {
    return state.problem();
  }

  /**
   * Returns whether a snapshot belongs to another history than this node's. The driver must not store it, and passes the
   * request to {@link #step} instead.
   */
  public boolean contradicts(SnapshotMeta snapshot) {
    return contradictionGuard.contradicts(snapshot);
  }

  /** Returns whether a snapshot has forgotten all terms of this node's committed entries, so that a contradiction may be hidden. */
  public boolean isBeyondComparison(SnapshotMeta snapshot) {
    return contradictionGuard.isBeyondComparison(Lineage.decode(snapshot.lineage()));
  }

  /** Returns why the latest {@link Input.TimePassed} has started a leadership transfer. */
  public String transferReason() {
    return leadershipTransfer.explanation();
  }

  /** Returns the effects of all inputs since the last call. The write of its batch is timed from {@code nowNanos}. */
  public Ready takeReady(long nowNanos) {
    setTime(nowNanos);
    // Measures the apply lag in every role, so that a former leader knows its lag when the first
    // heartbeat arrives.
    var _ = state.applyLag.update(state.positions, state.now);
    followerRules.rejectLostProposals();
    switch (state.role) {
      case LeaderState leader -> leaderRules.prepareReady(leader);
      case FollowerState follower -> followerRules.prepareReady(follower);
      case RoleState.CandidateState _ -> {}
    }
    Optional<PersistBatch> persist = Optional.empty();
    if (state.outbox.mustPersist()) {
      state.persistCommitHint(COMMIT_HINT_LAG);
      long persistId = state.writes.submit(state.log.lastIndex(), state.now);
      persist = state.outbox.takeBatch(state.group, persistId);
    }
    return state.outbox.takeReady(
        persist, state.writes.latestId(), state.writes.isEmpty(), takeApplyRange());
  }

  /**
   * Returns the next entries to apply. They must be committed and also locally durable, so that the state machine is never ahead
   * of its log (trap L9).
   */
  private Optional<ApplyRange> takeApplyRange() {
    long from = state.positions.applyingIndex() + 1;
    long through = Math.min(state.positions.commitIndex(), state.writes.persistedIndex());
    if (through < from) {
      return Optional.empty();
    }
    state.positions.handOffThrough(through);
    return Optional.of(new ApplyRange(from, through));
  }

  /** Returns when the driver must pass {@link Input.TimePassed}; {@link Long#MAX_VALUE} if no timer is running. */
  public long nextDeadline() {
    if (quiescence.isQuiescent()) {
      return Long.MAX_VALUE;
    }
    return Math.min(
        deadlineOfRole(), state.forwardedProposals.nextDeadline().orElse(Long.MAX_VALUE));
  }

  private long deadlineOfRole() {
    long election = state.electionTimer.deadline();
    return switch (state.role) {
      case LeaderState leader ->
          Math.min(leaderRules.nextDeadline(leader), leadershipTransfer.nextDeadline(leader));
      case FollowerState follower ->
          Math.min(election, follower.reads.nextDeadline().orElse(election));
      case RoleState.CandidateState _ -> election;
    };
  }

  /** Returns the peers whose hosts must be monitored, sorted by id; empty unless this node is quiescent. */
  public List<NodeId> monitoredPeers() {
    return quiescence.monitoredPeers();
  }

  /** Returns whether this node is quiescent. A quiescent node runs no timers and does nothing until its next input. */
  public boolean isQuiescent() {
    return quiescence.isQuiescent();
  }

  public Role role() {
    return state.role.role();
  }

  public long term() {
    return state.term();
  }

  public Optional<NodeId> leader() {
    return state.role.leader();
  }

  /** Returns the target of a requested leadership transfer, if one is in progress. */
  public Optional<NodeId> transferTarget() {
    return state.role instanceof LeaderState leader
        ? leader.transfer.map(RoleState.Transfer::target)
        : Optional.empty();
  }

  /** Returns the candidate that should replace this node; empty if this node isn't the leader or no candidate is ready. */
  public Optional<NodeId> successor(Predicate<NodeId> isCandidate) {
    return state.role instanceof LeaderState leader
        ? new Successors(state, leader).onRequest(isCandidate)
        : Optional.empty();
  }

  /** Returns how long a leadership transfer that starts now may take. */
  public long transferTimeoutNanos() {
    return leadershipTransfer.timeoutNanos();
  }

  public long commitIndex() {
    return state.positions.commitIndex();
  }

  public CoreStatus status() {
    SortedMap<NodeId, Long> matchIndex = new TreeMap<>();
    if (state.role instanceof LeaderState leader) {
      leader.progress.forEach((peer, progress) -> matchIndex.put(peer, progress.matchIndex()));
    }
    return new CoreStatus(
        state.self(),
        role(),
        participation(),
        state.term(),
        state.votedFor(),
        leader(),
        state.log.firstIndex(),
        state.log.base().term(),
        state.log.last(),
        state.writes.persistedIndex(),
        state.positions.commitIndex(),
        state.positions.appliedIndex(),
        state.memberships.current(),
        state.memberships.at(state.positions.commitIndex()),
        matchIndex,
        state.host.missing(),
        quiescence.isQuiescent(),
        state.lastForVoting(),
        state.lineage,
        state.isPinned());
  }

  private Participation participation() {
    if (state.isRemoved()) {
      return Participation.REMOVED;
    }
    return blankDiskGuard.isPending() ? Participation.BLANK : Participation.MEMBER;
  }

  private void handle(Input input) {
    switch (input) {
      case Input.Received received ->
          receive(received.from(), received.directory(), received.message());
      case Input.TimePassed _ -> onTimePassed();
      case Input.Persisted persisted -> onPersisted(persisted.persistId());
      case Input.Applied applied -> state.positions.appliedThrough(applied.index());
      case Input.SnapshotTaken taken -> onSnapshotTaken(taken);
      case Input.SnapshotIncoming incoming -> state.incomingSnapshotIndex = incoming.throughIndex();
      case Input.SnapshotReceived received -> {
        contradictionGuard.checkStored(received.meta());
        followerRules.onSnapshotReceived(received.from(), received.meta());
      }
      case Input.Identified identified -> {
        state.host = identified;
        blankDiskGuard.onIdentified();
      }
      case Input.ByRole byRole when state.role instanceof LeaderState leader ->
          handleAsLeader(leader, byRole);
      case Input.ByRole byRole -> handleAsNonLeader(byRole);
      case Input.PeerSilent _, Input.Wake _ -> {} // Quiescence has handled them.
    }
  }

  private void handleAsLeader(LeaderState leader, Input.ByRole input) {
    switch (input) {
      case Input.Propose propose -> leaderRules.onPropose(leader, propose);
      case Input.ReadBarrier read -> leaderRules.onReadBarrier(leader, read);
      case Input.ChangeMembership change -> membershipChanger.onChangeMembership(leader, change);
      case Input.TransferLeadership transfer ->
          leadershipTransfer.onTransferLeadership(leader, transfer.target(), transfer.pins());
      case Input.SnapshotSent sent -> leaderRules.onSnapshotSent(leader, sent);
      case Input.SnapshotFailed failed -> leaderRules.onSnapshotFailed(leader, failed.peer());
      case Input.PeerUnreachable unreachable -> {
        leaderRules.onPeerUnreachable(leader, unreachable.peer());
        leadershipTransfer.onPeerUnreachable(leader, unreachable.peer());
      }
    }
  }

  /** Forwards or rejects requests. */
  private void handleAsNonLeader(Input.ByRole input) {
    switch (input) {
      case Input.Propose propose -> followerRules.onPropose(propose);
      case Input.ReadBarrier read -> followerRules.onReadBarrier(read.readId());
      case Input.ChangeMembership change -> {
        Optional<NodeId> leader = state.role.leader();
        RejectReason reason =
            leader.isPresent() ? RejectReason.NOT_LEADER : state.leaderlessReason();
        state.outbox.reject(change.proposalId(), 1, reason, leader);
      }
      case Input.PeerUnreachable unreachable -> electionRules.onPeerUnreachable(unreachable.peer());
      case Input.TransferLeadership _, Input.SnapshotSent _, Input.SnapshotFailed _ -> {}
    }
  }

  private void onTimePassed() {
    if (quiescence.isQuiescent()) {
      return;
    }
    followerRules.expireProposals();
    if (state.role instanceof LeaderState leader) {
      leaderRules.onTimePassed(leader);
      leadershipTransfer.onTimePassed();
      return;
    }
    if (state.role instanceof FollowerState follower) {
      followerRules.onTimePassed(follower);
    }
    boolean hasLeader = state.role.leader().isPresent();
    if (state.electionTimer.isDue(state.now)
        && !(hasLeader && state.electionTimer.prolongAfterSuspension(state.now))) {
      onElectionTimeout();
    }
  }

  private void onElectionTimeout() {
    if (blankDiskGuard.isPending()) {
      state.electionTimer.restart(state.now); // only a leader can admit this node
    } else {
      contradictionGuard.onElectionTimeout();
      electionRules.onTimeout();
    }
  }

  private void onPersisted(long persistId) {
    boolean wasWritingVote = state.isWritingVote();
    state.writes.onPersisted(persistId, state.now);
    if (state.role instanceof LeaderState leader) {
      leaderRules.onPersisted(leader);
    } else if (wasWritingVote && !state.isWritingVote()) {
      electionRules.onVoteDurable();
    }
  }

  private void onSnapshotTaken(Input.SnapshotTaken input) {
    Invariant.check(
        input.compactThrough() <= input.appliedThrough(),
        "can't compact the log through %d: the snapshot ends at %d",
        input.compactThrough(),
        input.appliedThrough());
    state.compactableThrough = Math.max(state.compactableThrough, input.compactThrough());
    state.compactThrough(Math.min(input.requiredThrough(), input.compactThrough()));
  }

  private void receive(NodeId from, long directory, Message message) {
    boolean isTermBinding = !(message instanceof PreVoteRequest);
    if (isTermBinding
        && !blankDiskGuard.isPending()
        && Epochs.areRivals(message.term(), state.term())) {
      return; // The sender's history comes from a separate recovery.
    }
    if (message instanceof PreVoteResponse response
        && contradictionGuard.isFromOtherHistory(response)) {
      contradictionGuard.onOtherHistory(from, response);
      adoptHigherTerm(message);
      return;
    }
    detectRemoval(message);
    if (blankDiskGuard.isPending() && !blankDiskGuard.admits(from, message)) {
      return;
    }
    if (isTermBinding && Epochs.of(message.term()) > Epochs.of(state.term())) {
      // A term of a later epoch means that the group was recovered or restored without this node,
      // which therefore considers itself removed.
      electionRules.becomeLeaderless();
      state.removal.onExcluded(new EntryId(message.term(), Long.MAX_VALUE), false);
      return;
    }
    adoptHigherTerm(message);
    if (countsForQuorum(message) && !state.isVotersDirectory(from, directory)) {
      if (message.term() == state.term() && state.role instanceof LeaderState leader) {
        membershipChanger.demoteLostVoter(leader, from);
      }
      return;
    }
    if (contradictionGuard.admits(from, directory, message)) {
      handleMessage(from, directory, message);
    }
  }

  private static boolean countsForQuorum(Message message) {
    return message instanceof AppendAccepted
        || message instanceof AppendRejected
        || message instanceof HeartbeatResponse
        || message instanceof VoteResponse
        || (message instanceof PreVoteResponse response && response.granted());
  }

  /** Handles what the message says about this node's membership. A node with a blank disk may be new, not removed. */
  private void detectRemoval(Message message) {
    if (Epochs.of(message.term()) < Epochs.of(state.term())) {
      return; // The sender's memberships may belong to the lost history.
    }
    if (message instanceof PreVoteResponse response && !blankDiskGuard.isPending()) {
      boolean hasLeader = state.role.leader().isPresent();
      response.excludedBy().ifPresent(id -> state.removal.onExcluded(id, hasLeader));
    } else if (message instanceof HeartbeatRequest heartbeat && message.term() >= state.term()) {
      heartbeat.learnerSince().ifPresent(state.removal::onLearner);
    }
  }

  /**
   * "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower" (Figure 2).
   * This rule has two exceptions: a pre-vote request only proposes a term, and the term of a vote request must be
   * ignored while a leader is active.
   */
  private void adoptHigherTerm(Message message) {
    boolean isException = message instanceof PreVoteRequest || message instanceof VoteRequest;
    if (!isException && message.term() > state.term()) {
      roles.becomeFollower(message.term(), Optional.empty());
    }
  }

  /** Handles a message. This node has already adopted any higher term. Most messages with a lower term are ignored. */
  private void handleMessage(NodeId from, long directory, Message message) {
    boolean isCurrent = message.term() == state.term();
    LeaderState leader = isCurrent && state.role instanceof LeaderState role ? role : null;
    switch (message) {
      case PreVoteRequest request -> electionRules.onPreVoteRequest(from, request);
      case PreVoteResponse response -> electionRules.onPreVoteResponse(from, response);
      case VoteRequest request -> electionRules.onVoteRequest(from, request);
      case VoteResponse response when isCurrent -> electionRules.onVoteResponse(from, response);
      case TimeoutNow request when isCurrent -> electionRules.onTimeoutNow(from, request);
      case AppendRequest request when isCurrent -> followerRules.onAppendRequest(from, request);
      case HeartbeatRequest request when isCurrent ->
          followerRules.onHeartbeatRequest(from, request);
      case AppendRequest _, HeartbeatRequest _ -> followerRules.notifyStaleLeader(from);
      case ProposeAccepted response -> followerRules.onProposeAccepted(response);
      case ProposeRejected response -> followerRules.onProposeRejected(response);
      case ReadIndexResponse response when isCurrent -> followerRules.onReadIndexResponse(response);
      case AppendAccepted response when leader != null ->
          leaderRules.onAppendAccepted(leader, from, directory, response);
      case AppendRejected response when leader != null ->
          leaderRules.onAppendRejected(leader, from, response);
      case HeartbeatResponse response when leader != null ->
          leaderRules.onHeartbeatResponse(leader, from, directory, response);
      case ProposeRequest request when leader != null ->
          leaderRules.onProposeRequest(leader, from, request);
      case ProposeRequest request -> leaderRules.onLateProposeRequest(from, request);
      case ReadIndexRequest request when leader != null -> {
        if (request.isFromBlankNode()) {
          membershipChanger.onBlankNode(leader, from, request.readId());
        }
        leaderRules.onReadIndexRequest(leader, from, request);
      }
      case VoteResponse _,
          TimeoutNow _,
          ReadIndexResponse _,
          AppendAccepted _,
          AppendRejected _,
          HeartbeatResponse _,
          ReadIndexRequest _ -> {} // from an earlier term, or for a leader
      case Message.AbridgedAppend _,
          Message.InstallSnapshotRequest _,
          Message.InstallSnapshotResponse _,
          Message.Contradiction _,
          Message.Outvoted _,
          Message.HostHeartbeat _,
          Message.Ping _,
          Message.Pong _,
          Message.Introduction _ -> {
        if (leader != null) {
          throw new AssertionError("the driver must handle " + message);
        }
      }
    }
  }
}
