package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.RoleState.LeaderState;
import java.util.Optional;

/**
 * Decides when a working leader hands over to a better voter: one with a clearly faster disk, or else one with a higher
 * election priority, or else one that is clearly nearer to a quorum.
 *
 * <p>These criteria don't restrict which voter may win an election, so they never delay an election. The leader hands over once
 * the reason has held for some election timeouts. If transfers keep failing, the pauses between them grow.
 */
final class PreferredLeader {
  private static final int STABLE_TIMEOUTS = 5;

  /**
   * The number of election timeouts for which another voter must stay nearer to a quorum before the leader hands over. It allows
   * about twenty pings in each direction, and a single fast one corrects an overestimated distance.
   */
  private static final int FAR_TIMEOUTS = 10;

  private static final int PAUSE_TIMEOUTS_MIN = 10;
  private static final int PAUSE_TIMEOUTS_MAX = 1_000;

  private final CoreState state;

  /** A reason to transfer the leadership, which is valid for one term. */
  private sealed interface Reason {}

  private record SlowDisk(long term) implements Reason {}

  private record HigherPriority(long term, NodeId voter) implements Reason {}

  private Optional<Reason> reason = Optional.empty();

  /** The time since which the same {@link #reason} for a leadership transfer has held without interruption. */
  private long reasonSince;

  /** The term in which {@link #farSince} was set; {@code NO_TERM} while no voter is clearly nearer to a quorum than this leader. */
  private long farInTerm = CoreState.NO_TERM;

  private long farSince;

  private long pauseNanos;
  private long pausedUntil;

  /** Why the latest leadership transfer was due, as a text for operators, and when. */
  private String explanation = "";

  private long explainedAt;

  PreferredLeader(CoreState state) {
    this.state = state;
    this.pausedUntil = state.now;
  }

  /** Returns the voter that must become the leader now, if there is one. Called at least once per heartbeat interval. */
  Optional<NodeId> takeDue(LeaderState leader) {
    Successors successors = new Successors(state, leader);
    boolean isFar = hasStayedFar(successors);
    Optional<NodeId> due = byDiskOrPriority(leader, successors);
    boolean isByDistance = due.isEmpty();
    if (due.isEmpty() && isFar && mayTransfer(leader)) {
      due = successors.ofFarLeader();
    }
    if (due.isPresent()) {
      extendPause();
      explanation = isByDistance ? "it is nearer to a majority" : explainDiskOrPriority();
      explainedAt = state.now;
    }
    return due;
  }

  /** Returns the reason of the transfer that {@link #takeDue} has just demanded, if any. */
  Optional<String> explanation() {
    return Optional.of(explanation).filter(text -> !text.isEmpty() && explainedAt == state.now);
  }

  private String explainDiskOrPriority() {
    return reason.filter(SlowDisk.class::isInstance).isPresent()
        ? "this node's disk is slow: a write of the log takes up to "
            + state.health.writeNanos(state.now) / 1_000_000
            + " ms"
        : "it has a higher priority";
  }

  private Optional<NodeId> byDiskOrPriority(LeaderState leader, Successors successors) {
    Optional<NodeId> faster = successors.ofSlowLeader();
    Optional<NodeId> preferred = faster.or(() -> successors.byPriority(voter -> true));
    Optional<Reason> current =
        preferred.map(voter ->
            faster.isPresent()
                ? new SlowDisk(state.term())
                : new HigherPriority(state.term(), voter));
    if (!current.equals(reason)) {
      reason = current;
      reasonSince = state.now;
    }

    if (preferred.isEmpty() || state.now - reasonSince < stableNanos() || !mayTransfer(leader)) {
      return Optional.empty();
    }
    // Hands over only after a recent write has confirmed that the disk is still slow. Forces such a
    // write if a transfer to a voter with a higher priority is held up meanwhile.
    if (faster.isPresent()
        && state.writes.times().lastCompletedAt() - reasonSince < stableNanos()) {
      if (state.prefersOtherLeader()) {
        measureAgainIfIdle();
      }
      return Optional.empty();
    }
    if (successors.isSlowerThanLeader(preferred.get())) {
      measureAgainIfIdle();
      return successors.byPriority(voter -> !successors.isSlowerThanLeader(voter));
    }
    return preferred;
  }

  /**
   * Returns whether another voter has been nearer to a quorum for {@link #FAR_TIMEOUTS} election timeouts. Ignores flush times,
   * which are noisy: a slow flush postpones the transfer, but doesn't restart this wait.
   */
  private boolean hasStayedFar(Successors successors) {
    if (!successors.hasNearerVoter()) {
      farInTerm = CoreState.NO_TERM;
      return false;
    }
    if (farInTerm != state.term()) {
      farInTerm = state.term();
      farSince = state.now;
    }
    return state.now - farSince >= FAR_TIMEOUTS * state.config.electionTimeoutNanos();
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
