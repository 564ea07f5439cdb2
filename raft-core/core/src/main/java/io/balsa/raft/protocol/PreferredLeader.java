package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.RoleState.LeaderState;
import java.util.Optional;

/**
 * Decides when a working leader hands over to a better voter: one with a clearly faster disk, or else one with a higher
 * election priority, or else one that is clearly nearer to a quorum.
 *
 * <p>None of these influences who may win an election, so they never delay one. The leader hands over once the reason has
 * held for some election timeouts. If transfers keep failing, the pauses between them grow.
 */
final class PreferredLeader {
  private static final int STABLE_TIMEOUTS = 5;

  /** Long enough for about twenty pings in each direction, of which a single fast one refutes the distance. */
  private static final int FAR_TIMEOUTS = 10;

  private static final int PAUSE_TIMEOUTS_MIN = 10;
  private static final int PAUSE_TIMEOUTS_MAX = 1_000;

  private final CoreState state;

  /** A reason for a transfer in one term. */
  private sealed interface Reason {}

  private record SlowDisk(long term) implements Reason {}

  private record HigherPriority(long term, NodeId voter) implements Reason {}

  private record NearerVoter(long term) implements Reason {}

  private Optional<Reason> reason = Optional.empty();

  /** Since when {@link #reason} has held without interruption. */
  private long reasonSince;

  private long pauseNanos;
  private long pausedUntil;

  PreferredLeader(CoreState state) {
    this.state = state;
    this.pausedUntil = state.now;
  }

  /** Returns the voter that must become the leader now, if there is one. Called at least once per heartbeat interval. */
  Optional<NodeId> takeDue(LeaderState leader) {
    Successors successors = new Successors(state, leader);
    Optional<NodeId> faster = successors.ofSlowLeader();
    Optional<NodeId> preferred = faster.or(successors::byPriority);
    if (preferred.isEmpty()) {
      return takeNearer(leader, successors);
    }
    observe(
        Optional.of(
            faster.isPresent()
                ? new SlowDisk(state.term())
                : new HigherPriority(state.term(), preferred.get())));
    // Only a write shows that the disk is still slow.
    long confirmedAt = faster.isPresent() ? state.writes.times().lastCompletedAt() : state.now;
    if (confirmedAt - reasonSince < stableNanos() || !mayTransfer(leader)) {
      return Optional.empty();
    }
    if (successors.isSlowerThanLeader(preferred.get())) {
      measureAgainIfIdle();
      return Optional.empty();
    }
    extendPause();
    return preferred;
  }

  /** Only the distance must be stable. Flushes are noisy, so a slow one postpones the transfer, but doesn't restart the wait. */
  private Optional<NodeId> takeNearer(LeaderState leader, Successors successors) {
    observe(
        successors.hasNearerVoter()
            ? Optional.of(new NearerVoter(state.term()))
            : Optional.empty());
    boolean isDue =
        reason.isPresent()
            && state.now - reasonSince >= FAR_TIMEOUTS * state.config.electionTimeoutNanos()
            && mayTransfer(leader);
    Optional<NodeId> nearer = isDue ? successors.ofFarLeader() : Optional.empty();
    if (nearer.isPresent()) {
      extendPause();
    }
    return nearer;
  }

  private void observe(Optional<Reason> current) {
    if (!current.equals(reason)) {
      reason = current;
      reasonSince = state.now;
    }
  }

  private boolean mayTransfer(LeaderState leader) {
    return state.now - pausedUntil >= 0 && leader.transfer.isEmpty();
  }

  private long stableNanos() {
    return STABLE_TIMEOUTS * state.config.electionTimeoutNanos();
  }

  /** Appends an empty entry in an idle group, because only a write can show that a disk is fast again. */
  private void measureAgainIfIdle() {
    if (state.now - state.writes.times().lastCompletedAt() >= stableNanos()) {
      state.appendProbe();
    }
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
}
