package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.replication.Progress;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Decides which voters can replace a leader. All leadership transfers without a given target use these rules. */
final class Successors {
  /** The maximum lag of the next leader, in entries. While it receives these entries, the group accepts no proposals. */
  private static final int LAG_MAX = 1_000;

  /** How long a JVM under load needs to reach its full speed. */
  private static final long WARM_UP_NANOS = Duration.ofMinutes(1).toNanos();

  private Successors() {}

  /** Returns whether the node is another voter that stores data and isn't being demoted. */
  static boolean isEligible(CoreState state, LeaderState leader, NodeId node) {
    return state.membership().voters().contains(node)
        && !state.membership().isWitness(node)
        && leader.progress.containsKey(node);
  }

  /** Returns whether the node could lead and answer requests at once: it has the log, and has applied it (trap T9). */
  static boolean canServe(CoreState state, LeaderState leader, NodeId node) {
    Progress progress = leader.progress.get(node);
    return progress != null
        && isEligible(state, leader, node)
        && isActive(state, leader, progress)
        && keepsUp(state, progress);
  }

  /** Returns whether the follower has just responded and keeps up, and hasn't restarted recently as far as this leader knows. */
  static boolean isWarm(CoreState state, LeaderState leader, Progress progress) {
    return (leader.quiescence.isQuiescent
            || state.now - progress.lastContactAt() <= 2 * state.config.heartbeatIntervalNanos())
        && keepsUp(state, progress)
        && !progress.wasUnreachableAfter(state.now - WARM_UP_NANOS);
  }

  private static boolean keepsUp(CoreState state, Progress progress) {
    return progress.mode() == Progress.Mode.REPLICATE
        && progress.matchIndex() + LAG_MAX >= state.log.lastIndex()
        && !progress.isLagging();
  }

  /** Returns whether the follower has been in contact within an election timeout, or needn't be. */
  static boolean isActive(CoreState state, LeaderState leader, Progress progress) {
    return leader.quiescence.isQuiescent
        || state.now - progress.lastContactAt() < state.config.electionTimeoutNanos();
  }

  /**
   * Returns the voter with the longest log, and then the highest priority, among those that meet the condition. A
   * lagging voter is considered only if no voter can serve, because it is still better than a group without a leader.
   */
  static Optional<NodeId> best(CoreState state, LeaderState leader, Predicate<Progress> condition) {
    boolean hasChoice =
        leader.progress.keySet().stream().anyMatch(node -> canServe(state, leader, node));
    return leader.progress.entrySet().stream()
        .filter(entry -> isEligible(state, leader, entry.getKey()))
        .filter(entry -> !(hasChoice && entry.getValue().isLagging()))
        .filter(entry -> condition.test(entry.getValue()))
        .max(
            Comparator.<Map.Entry<NodeId, Progress>>comparingLong(
                    entry -> entry.getValue().matchIndex())
                .thenComparingInt(entry -> state.membership().priority(entry.getKey())))
        .map(Map.Entry::getKey);
  }
}
