package io.balsa.raft.protocol;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.HeartbeatResponse;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.RoleState.FollowerState;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.replication.Progress;
import java.util.List;
import java.util.Optional;

/**
 * Makes an idle group quiescent, and wakes it at the next activity. A quiescent group needs neither heartbeats nor
 * timers (trap T8).
 *
 * <pre>
 *   leader    idle, all followers hold its log ── Heartbeat quiesce ──►    follower   same log, nothing pending: quiescent
 *                                              ◄── Response quiescent ──
 *             all have confirmed: quiescent
 *
 *   activity at the leader: wakes, sends heartbeats           activity at a follower: wakes, notifies its leader
 * </pre>
 *
 * <p>Quiescence affects only availability, and changes no rule for votes, commits or reads. Leader and followers can
 * wake independently of each other. An active leader wakes its followers with heartbeats. An active follower notifies
 * its leader and restarts its election timer. Quiescent nodes can't detect each other's failure, so their hosts monitor
 * each other on behalf of all groups; see {@link Input.PeerSilent}.
 */
final class Quiescence {
  private final CoreState state;

  Quiescence(CoreState state) {
    this.state = state;
  }

  boolean isQuiescent() {
    if (state.role instanceof LeaderState leader) {
      return leader.quiescence.isQuiescent;
    }
    return state.role instanceof FollowerState follower && follower.isQuiescent;
  }

  /**
   * Returns the peers whose failure must wake this node. A follower monitors its leader. A leader monitors all
   * followers, because it would otherwise never notice the loss of its quorum.
   */
  List<NodeId> monitoredPeers() {
    if (!isQuiescent()) {
      return List.of();
    }
    return state.role instanceof LeaderState leader
        ? List.copyOf(leader.progress.keySet())
        : List.of(state.role.leader().orElseThrow());
  }

  /**
   * Returns whether the next heartbeats ask the followers to suspend their timers, because the group is idle. A leader without
   * followers becomes quiescent immediately.
   */
  boolean onHeartbeatDue(LeaderState leader) {
    boolean mayQuiesce = mayQuiesce(leader);
    if (mayQuiesce && leader.progress.isEmpty()) {
      leader.quiescence.isQuiescent = true;
    }
    return mayQuiesce;
  }

  private boolean mayQuiesce(LeaderState leader) {
    long quiesceAfter = state.config.quiesceAfterNanos();
    if (leader.quiescence.wasWokenByChange) {
      quiesceAfter = Math.min(quiesceAfter, state.config.electionTimeoutNanos());
    }
    return quiesceAfter > 0
        && state.now - leader.quiescence.lastActivityAt >= quiesceAfter
        && leader.reads.isEmpty()
        && state.forwardedProposals.isEmpty()
        && leader.transfer.isEmpty()
        && leader.removals.isEmpty()
        && !state.membership().isJoint()
        && state.isVoter()
        && !state.isStalled()
        && !state.prefersOtherLeader()
        && new Successors(state, leader).ofFarLeader().isEmpty()
        && isSettled()
        && leader.progress.values().stream().allMatch(this::isUpToDate);
  }

  /** Returns whether all entries are locally durable and known to be committed. */
  private boolean isSettled() {
    return state.writes.isEmpty()
        && state.positions.commitIndex() == state.log.lastIndex()
        && state.writes.persistedIndex() == state.log.lastIndex();
  }

  private boolean isUpToDate(Progress progress) {
    return progress.mode() == Progress.Mode.REPLICATE
        && progress.matchIndex() == state.log.lastIndex();
  }

  /**
   * Makes a follower quiescent if the leader asks for it and both logs end with the same entry (Log Matching). The
   * follower must have applied this entry, because it can't report a lag afterwards.
   */
  void onHeartbeat(FollowerState follower, HeartbeatRequest request) {
    follower.isQuiescent =
        request.quiesce()
            && request.leaderCommit().index() == state.log.lastIndex()
            && isSettled()
            && state.positions.appliedIndex() == state.log.lastIndex()
            && state.forwardedProposals.isEmpty()
            && follower.reads.isEmpty();
  }

  void onHeartbeatResponse(LeaderState leader, NodeId from, HeartbeatResponse response) {
    if (!response.quiescent()) {
      leader.quiescence.quiescentPeers.remove(from);
      return;
    }
    leader.quiescence.quiescentPeers.add(from);
    if (leader.quiescence.quiescentPeers.containsAll(leader.progress.keySet())
        && mayQuiesce(leader)) {
      leader.quiescence.isQuiescent = true;
    }
  }

  /** Wakes this node if the input counts as activity of the group. Activity also restarts the leader's idle period. */
  void beforeInput(Input input) {
    switch (input) {
      case Input.PeerSilent silent -> onPeerSilent(silent.peer());
      case Input.PeerUnreachable unreachable -> onPeerSilent(unreachable.peer());
      case Input.Wake _ -> onWake();
      case Input.Received received when !isActivity(received.message()) -> {}
      case Input.Received _,
          Input.Propose _,
          Input.ReadBarrier _,
          Input.ChangeMembership _,
          Input.TransferLeadership _,
          Input.SnapshotReceived _ ->
          onActivity(input);
      case Input.TimePassed _,
          Input.Persisted _,
          Input.Applied _,
          Input.SnapshotTaken _,
          Input.SnapshotIncoming _,
          Input.SnapshotSent _,
          Input.SnapshotFailed _,
          Input.Identified _ -> {}
    }
  }

  /** Wakes a leader even if it has a quorum without its peers. A follower can't rely on its leader anymore, as after its silence. */
  private void onWake() {
    if (state.role instanceof LeaderState leader) {
      wake(leader, false);
    } else {
      state.role.leader().ifPresent(this::onPeerSilent);
    }
  }

  private void onActivity(Input input) {
    if (state.role instanceof LeaderState leader) {
      leader.quiescence.lastActivityAt = state.now;
      leader.quiescence.quiescentPeers.clear();
      wake(leader, input instanceof Input.ChangeMembership);
    } else if (state.role instanceof FollowerState follower && follower.isQuiescent) {
      // Counts the idle period as contact with the leader, because host heartbeats have monitored
      // its host until now.
      follower.lastLeaderContactAt = state.now;
      state.electionTimer.restart(state.now);
      boolean fromLeader =
          input instanceof Input.Received received
              && follower.leader().equals(Optional.of(received.from()));
      wake(follower, !fromLeader);
    }
  }

  /** Returns whether the message responds to a client's request. A quiescent node has no pending requests. */
  private static boolean isClientResponse(Message message) {
    return message instanceof Message.ReadIndexResponse
        || message instanceof Message.ProposeAccepted
        || message instanceof Message.ProposeRejected;
  }

  /**
   * Returns whether the input is activity of the group. A heartbeat response counts as activity only if this node is
   * quiescent and the response doesn't just confirm that a follower has become quiescent.
   */
  private boolean isActivity(Message message) {
    if (message instanceof HeartbeatResponse response) {
      return isQuiescent() && !(state.role instanceof LeaderState && response.quiescent());
    }
    return !(message instanceof HeartbeatRequest) // see onHeartbeat
        && !(isQuiescent() && isClientResponse(message));
  }

  /**
   * Wakes a quiescent leader if the remaining hosts don't form a quorum, and a quiescent follower if the peer is its
   * leader. The follower then waits only for a random delay before it starts an election, because the leader has
   * already been silent for an election timeout. The follower's promise not to vote for other nodes remains in effect
   * (see {@code LeaderStickiness}).
   */
  private void onPeerSilent(NodeId peer) {
    if (state.role instanceof LeaderState leader && leader.quiescence.isQuiescent) {
      leader.quiescence.silentPeers.add(peer);
      if (!state.quorum().isMetBy(voter -> !leader.quiescence.silentPeers.contains(voter))) {
        wake(leader, false);
      }
    } else if (state.role instanceof FollowerState follower
        && follower.isQuiescent
        && follower.leader().equals(Optional.of(peer))) {
      state.electionTimer.restartAfterSilence(state.now);
      wake(follower, true);
    }
  }

  /**
   * Wakes the leader. The leader has received no heartbeat responses while it was quiescent. Like a new leader, it
   * therefore gives the followers an election timeout to respond before it steps down.
   */
  private void wake(LeaderState leader, boolean isByChange) {
    if (!leader.quiescence.isQuiescent) {
      return;
    }
    leader.quiescence.isQuiescent = false;
    leader.quiescence.wasWokenByChange = isByChange;
    leader.quiescence.lastActivityAt = state.now;
    leader.quiescence.quiescentPeers.clear();
    leader.quiescence.silentPeers.clear();
    leader.quiescence.owesHeartbeat = true;
    leader.nextHeartbeatAt = state.nextHeartbeatAt();
    leader.progress.values().forEach(progress -> progress.onContact(state.now));
  }

  /**
   * Wakes the follower. The follower also notifies its leader, unless the leader woke it, because a quiescent leader
   * sends no heartbeats.
   */
  private void wake(FollowerState follower, boolean notifyLeader) {
    follower.isQuiescent = false;
    if (notifyLeader) {
      state.outbox.send(
          follower.leader().orElseThrow(), new HeartbeatResponse(state.term(), 0, false));
    }
  }

  /** Returns whether the leader has just woken and must send heartbeats immediately; true once per wake-up. */
  boolean takeOwedHeartbeat(LeaderState leader) {
    boolean isOwed = leader.quiescence.owesHeartbeat;
    leader.quiescence.owesHeartbeat = false;
    return isOwed;
  }
}
