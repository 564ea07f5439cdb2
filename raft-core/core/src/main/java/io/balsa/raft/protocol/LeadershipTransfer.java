package io.balsa.raft.protocol;

import io.balsa.raft.message.Message.TimeoutNow;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.RoleState.Transfer;
import io.balsa.raft.protocol.replication.Progress;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Transfers leadership to another voter: on request (thesis §3.10), because this node is stalled, because this
 * node is still restoring a snapshot, or because the other voter is the {@link PreferredLeader}. {@link Successors}
 * chooses the voter.
 */
final class LeadershipTransfer {
  /**
   * The number of consecutive disk writes for which a transfer's timeout allows: the target's last entries, its own vote, the
   * other votes, and its first entry.
   */
  static final int WRITES = 4;

  /** The age, in election timeouts, from which a transfer continues only while the leader's disk is still slow. */
  private static final int RECHECK_TIMEOUTS = 4;

  private final CoreState state;
  private final RoleTransitions roles;
  private final PreferredLeader preferredLeader;

  LeadershipTransfer(CoreState state, RoleTransitions roles) {
    this.state = state;
    this.roles = roles;
    this.preferredLeader = new PreferredLeader(state);
  }

  /**
   * Brings the target up to date, then asks it to start an election (thesis §3.10). The request is ignored if the
   * target isn't a voter, or if a transfer is already in progress; the driver has already reported the
   * reason to the client. The transfer expires one heartbeat interval before {@link #timeoutNanos}, so that a client
   * that retries after this time doesn't find the old transfer still in progress. If the target is this node, it is only pinned:
   * it then leads regardless of priorities and distances.
   */
  void onTransferLeadership(LeaderState leader, NodeId target, boolean pins) {
    if (pins && target.equals(state.self())) {
      state.pin();
    } else if (leader.transfer.isEmpty() && new Successors(state, leader).isEligible(target)) {
      // Limits the timeout by the speed of the target's disk. The transfer holds up proposals, so a
      // fast target gets no extra time because of this node's slow disk.
      long targetWriteNanos = Objects.requireNonNull(leader.progress.get(target)).writeNanos();
      long timeout =
          Math.min(timeoutNanos(), state.config.electionTimeoutNanos() + WRITES * targetWriteNanos);
      long deadline = state.now + timeout - state.config.heartbeatIntervalNanos();
      leader.transfer = Optional.of(new Transfer(target, pins, state.now, deadline, false));
    }
  }

  /** Returns how long a transfer may take: an election timeout, and the time for its writes. */
  long timeoutNanos() {
    return state.config.electionTimeoutNanos() + state.health.allowanceNanos(WRITES);
  }

  /** Continues or ends the transfer. Called after each input. */
  void advance(LeaderState leader) {
    if (leader.transfer.isEmpty()) {
      return;
    }
    Transfer transfer = leader.transfer.get();
    if (state.now - transfer.deadline() >= 0
        || !new Successors(state, leader).isEligible(transfer.target())) {
      leader.transfer = Optional.empty();
    } else if (!transfer.timeoutNowSent() && isUpToDate(leader, transfer.target())) {
      state.outbox.send(
          transfer.target(), new TimeoutNow(state.term(), state.log.lastIndex(), transfer.pins()));
      leader.lease.revoke();
      leader.transfer = Optional.of(transfer.withTimeoutNowSent());
      if (state.health.isLogHung(state.now)) {
        // Steps down at once: any voter is better than a leader whose log hangs (trap L16).
        roles.becomeFollower(state.term(), Optional.empty());
      }
    }
  }

  private boolean isUpToDate(LeaderState leader, NodeId peer) {
    Progress progress = leader.progress.get(peer);
    return progress != null && progress.matchIndex() == state.log.lastIndex();
  }

  /** Starts a transfer or steps down if another voter should lead. Called at least once per heartbeat interval. */
  void onTimePassed() {
    if (!(state.role instanceof LeaderState leader)) {
      return;
    }
    leader.transfer.ifPresent(transfer -> recheckDisk(leader, transfer));
    Successors successors = new Successors(state, leader);
    if (state.isStalledIn(Stall.Kind.LOG_READ)) {
      Optional<NodeId> successor = successors.ofStalledLog();
      if (successor.isPresent()) {
        stepDownFor(successor.get());
        return;
      }
    }
    dueTarget(leader, successors).ifPresent(voter -> onTransferLeadership(leader, voter, false));
  }

  /**
   * Ends a long transfer if the slow disk that justified its deadline has recovered. The transfer holds up all proposals, so only an
   * extra write can show this.
   */
  private void recheckDisk(LeaderState leader, Transfer transfer) {
    long ageNanos = state.now - transfer.startedAt();
    if (ageNanos < RECHECK_TIMEOUTS * state.config.electionTimeoutNanos()) {
      return;
    }
    if (ageNanos >= timeoutNanos()) {
      leader.transfer = Optional.empty();
    } else {
      state.measureDisk();
    }
  }

  private Optional<NodeId> dueTarget(LeaderState leader, Successors successors) {
    if (state.isStalledIn(Stall.Kind.LOG_WRITE)) {
      return successors.ofStalledLog().or(() -> preferredLeader.takeDue(leader));
    }
    if (state.isRestoring()) {
      return successors.ofRestoringLeader();
    }
    return state.isStalled() ? successors.ofStalledStateMachine() : preferredLeader.takeDue(leader);
  }

  /** Returns the reason why {@link #onTimePassed} has just started a transfer, as a text for operators. */
  String explanation() {
    return preferredLeader
        .explanation()
        .orElse(
            state.isRestoring()
                ? "this node restores a snapshot"
                : "this node's disk or state machine is stalled");
  }

  /** Steps down at once, because a leader that can't read its log couldn't bring the target of a transfer up to date. */
  private void stepDownFor(NodeId successor) {
    state.outbox.send(successor, new TimeoutNow(state.term(), state.log.lastIndex()));
    roles.becomeFollower(state.term(), Optional.empty());
  }

  /** Ends a transfer whose target has stopped, so that the leader accepts proposals again. */
  void onPeerUnreachable(LeaderState leader, NodeId peer) {
    leader.transfer = leader.transfer.filter(transfer -> !transfer.target().equals(peer));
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
