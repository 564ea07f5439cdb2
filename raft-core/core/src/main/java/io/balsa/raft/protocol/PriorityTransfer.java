package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.RoleState.LeaderState;
import java.util.Comparator;
import java.util.Optional;

/**
 * Decides when a leader transfers its leadership to a voter with a higher election priority.
 *
 * <p>Priorities don't influence who may win an election, so they never delay one. The next leader hands over once the
 * preferred voter has been able to serve for {@link #STABLE_TIMEOUTS} election timeouts. If the preferred voter keeps
 * failing, the pauses between the transfers grow.
 */
final class PriorityTransfer {
  private static final int STABLE_TIMEOUTS = 5;
  private static final int PAUSE_TIMEOUTS_MIN = 10;
  private static final int PAUSE_TIMEOUTS_MAX = 1_000;

  private final CoreState state;

  /** The preferred voter, and since when it has been ready without interruption in this term. */
  private record Successor(NodeId node, long term, long readySince) {}

  private Optional<Successor> successor = Optional.empty();
  private long pauseNanos;
  private long pausedUntil;

  PriorityTransfer(CoreState state) {
    this.state = state;
    this.pausedUntil = state.now;
  }

  /** Returns the voter that must become the leader now, if there is one. Called at least once per heartbeat interval. */
  Optional<NodeId> takeDue(LeaderState leader) {
    if (!state.prefersOtherLeader()) {
      return Optional.empty();
    }
    Optional<NodeId> preferred = preferredVoter(leader);
    if (!successor.filter(s -> s.term() == state.term()).map(Successor::node).equals(preferred)) {
      successor = preferred.map(node -> new Successor(node, state.term(), state.now));
    }
    long stableNanos = STABLE_TIMEOUTS * state.config.electionTimeoutNanos();
    boolean isDue =
        successor.isPresent()
            && state.now - successor.get().readySince() >= stableNanos
            && state.now - pausedUntil >= 0
            && leader.transfer.isEmpty();
    if (!isDue) {
      return Optional.empty();
    }
    extendPause();
    return preferred;
  }

  /** Doubles the pause after this transfer, unless the previous pause ended long ago. */
  private void extendPause() {
    long timeout = state.config.electionTimeoutNanos();
    boolean isRepeated = state.now - pausedUntil < pauseNanos;
    pauseNanos =
        isRepeated
            ? Math.min(2 * pauseNanos, PAUSE_TIMEOUTS_MAX * timeout)
            : PAUSE_TIMEOUTS_MIN * timeout;
    pausedUntil = state.now + pauseNanos;
  }

  /** Returns the voter with the highest priority among those that could lead now and have a higher priority than this node. */
  private Optional<NodeId> preferredVoter(LeaderState leader) {
    int ownPriority = state.membership().priority(state.self());
    return state.membership().voters().stream()
        .filter(voter -> state.membership().priority(voter) > ownPriority)
        .filter(voter -> Successors.canServe(state, leader, voter))
        .max(Comparator.comparingInt(state.membership()::priority));
  }
}
