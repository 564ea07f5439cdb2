package io.balsa.raft.protocol;

import io.balsa.raft.message.Message.TimeoutNow;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.RoleState.Transfer;
import io.balsa.raft.protocol.replication.Progress;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Transfers leadership to another voter: on request (thesis §3.10), because this node is stalled, because this
 * node is still restoring a snapshot, or because the other voter has a higher election priority.
 */
final class LeadershipTransfer {
  private final CoreState state;
  private final RoleTransitions roles;
  private final PriorityTransfer priorityTransfer;

  LeadershipTransfer(CoreState state, RoleTransitions roles) {
    this.state = state;
    this.roles = roles;
    this.priorityTransfer = new PriorityTransfer(state);
  }

  /**
   * Brings the target up to date, then asks it to start an election (thesis §3.10). The request is ignored if the
   * target is this node or isn't a voter, or if a transfer is already in progress; the driver has already reported the
   * reason to the client. The transfer expires one heartbeat interval before a full election timeout has passed, so
   * that a client that retries after an election timeout doesn't find the old transfer still in progress.
   */
  void onTransferLeadership(LeaderState leader, NodeId target) {
    if (leader.transfer.isEmpty() && Successors.isEligible(state, leader, target)) {
      long timeout = state.config.electionTimeoutNanos() - state.config.heartbeatIntervalNanos();
      long deadline = state.now + timeout;
      leader.transfer = Optional.of(new Transfer(target, deadline, false));
    }
  }

  /** Continues or ends the transfer. Called after each input. */
  void advance(LeaderState leader) {
    if (leader.transfer.isEmpty()) {
      return;
    }
    Transfer transfer = leader.transfer.get();
    if (state.now - transfer.deadline() >= 0
        || !Successors.isEligible(state, leader, transfer.target())) {
      leader.transfer = Optional.empty();
    } else if (!transfer.timeoutNowSent() && isUpToDate(leader, transfer.target())) {
      state.outbox.send(transfer.target(), new TimeoutNow(state.term()));
      leader.lease.revoke();
      leader.transfer = Optional.of(new Transfer(transfer.target(), transfer.deadline(), true));
    }
  }

  private boolean isUpToDate(LeaderState leader, NodeId peer) {
    Progress progress = leader.progress.get(peer);
    return progress != null && progress.matchIndex() == state.log.lastIndex();
  }

  /** Starts a transfer or steps down if another voter should lead. Called at least once per heartbeat interval. */
  void onTimePassed() {
    maybeStepDown();
    if (state.role instanceof LeaderState leader) {
      // A node whose log is stalled couldn't store its vote for the target.
      boolean isStalled = state.isStalled() && !state.isStalledIn(Stall.Kind.LOG_WRITE);
      Optional<NodeId> target =
          state.isRestoring() || isStalled
              ? readySuccessor(leader)
                  .filter(
                      voter ->
                          Successors.canServe(state, leader, voter)
                              && (state.isRestoring() || hasSteadyFollower(leader)))
              : priorityTransfer.takeDue(leader);
      target.ifPresent(voter -> onTransferLeadership(leader, voter));
    }
  }

  /**
   * Returns whether a voter has kept up for as long as a stall takes. One that has only just caught up has probably had the
   * same slow step. One that has only just started may not know yet that it lags.
   */
  private boolean hasSteadyFollower(LeaderState leader) {
    return leader.progress.entrySet().stream()
        .anyMatch(
            voter ->
                Successors.canServe(state, leader, voter.getKey())
                    && state.now - voter.getValue().caughtUpAt()
                        >= state.config.electionTimeoutNanos());
  }

  /**
   * Steps down in favour of another voter if this leader's disk is stalled (trap L16). The other voters can still
   * commit entries, but once the leader's pending writes reach {@code uncommittedBytesMax}, the leader rejects all
   * proposals. The {@code TimeoutNow} message is sent immediately, because it doesn't depend on a disk write. A leader
   * that can't read its log also steps down, because it can't bring the target of a transfer up to date.
   *
   * <p>The leader doesn't step down if no other voter could replace it. If the other voters in contact don't form a
   * quorum, none of them could win an election. If no other voter has stored more entries than this node, the other
   * voters' disks are probably stalled too, for example because all members share one disk. An election would then only
   * cause more writes. The leader repeats this check with each heartbeat.
   */
  private void maybeStepDown() {
    if (state.role instanceof LeaderState leader
        && (state.isStalledIn(Stall.Kind.LOG_WRITE) || state.isStalledIn(Stall.Kind.LOG_READ))) {
      successor(leader)
          .ifPresent(
              successor -> {
                state.outbox.send(successor, new TimeoutNow(state.term()));
                roles.becomeFollower(state.term(), Optional.empty());
              });
    }
  }

  /**
   * Returns the most suitable of the other voters in contact. Returns empty if these voters don't form a quorum, or if
   * none of them is better off.
   */
  private Optional<NodeId> successor(LeaderState leader) {
    boolean othersFormQuorum = state.quorum().isMetBy(voter -> isActive(leader, voter));
    return Successors.best(
        state,
        leader,
        voter ->
            othersFormQuorum && Successors.isActive(state, leader, voter) && isBetterOff(voter));
  }

  private boolean isBetterOff(Progress voter) {
    return state.isStalledIn(Stall.Kind.LOG_WRITE)
        ? voter.matchIndex() > state.writes.persistedIndex()
        : !voter.isLagging();
  }

  /**
   * Returns the voter that can take over soonest, if possible one that hasn't just restarted. Voters that are unreachable or receive a
   * snapshot aren't considered.
   */
  Optional<NodeId> readySuccessor(LeaderState leader) {
    Predicate<Progress> isReady =
        voter ->
            voter.mode() == Progress.Mode.REPLICATE && Successors.isActive(state, leader, voter);
    Optional<NodeId> soonest = Successors.best(state, leader, isReady);
    int priority = soonest.map(state.membership()::priority).orElse(0);
    return Successors.best(
            state, leader, isReady.and(voter -> Successors.isWarm(state, leader, voter)))
        .filter(warm -> state.membership().priority(warm) >= priority)
        .or(() -> soonest);
  }

  /** Ends a transfer whose target has stopped, so that the leader accepts proposals again. */
  void onPeerUnreachable(LeaderState leader, NodeId peer) {
    leader.transfer = leader.transfer.filter(transfer -> !transfer.target().equals(peer));
  }

  private boolean isActive(LeaderState leader, NodeId peer) {
    Progress progress = leader.progress.get(peer);
    return progress != null && Successors.isActive(state, leader, progress);
  }

  /** Returns when the transfer expires or when the disk counts as stalled, whichever is earlier. */
  long nextDeadline(LeaderState leader) {
    long deadline = leader.transfer.map(Transfer::deadline).orElse(Long.MAX_VALUE);
    OptionalLong since = state.writes.stalledSince();
    return since.isPresent() && !state.isStalledIn(Stall.Kind.LOG_WRITE)
        ? Math.min(deadline, since.getAsLong() + state.config.electionTimeoutNanos())
        : deadline;
  }
}
