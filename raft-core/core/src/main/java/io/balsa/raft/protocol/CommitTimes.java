package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.distance.Distances;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** Estimates how long a commit would take under each leader, from round trips and flushes (decision 83). */
final class CommitTimes {
  /** The minimum gain in commit time that justifies a leadership transfer. The zones of one region differ by less. */
  private static final long GAIN_NANOS_MIN = Duration.ofMillis(5).toNanos();

  private final CoreState state;
  private final Predicate<NodeId> isActive;
  private final ToLongFunction<NodeId> writeNanos;

  /** @param isActive whether a follower is in contact with this node, which leads */
  CommitTimes(CoreState state, Predicate<NodeId> isActive, ToLongFunction<NodeId> writeNanos) {
    this.state = state;
    this.isActive = isActive;
    this.writeNanos = writeNanos;
  }

  /** Returns whether this voter is so far from a quorum that another one could be {@linkplain #isClearlyNearer clearly nearer}. */
  boolean isFar(NodeId voter) {
    return isClearlyShorter(0, atLeast(voter, any -> 0));
  }

  /**
   * Returns whether the voter's round trip to a quorum is at most half of its rival's. A smaller difference could be caused by
   * heavy jitter.
   */
  boolean isClearlyNearer(NodeId voter, NodeId rival) {
    long nanos = atMost(voter, any -> 0);
    long rivalNanos = atLeast(rival, any -> 0);
    return nanos <= rivalNanos / 2 && isClearlyShorter(nanos, rivalNanos);
  }

  /** Returns whether commits are known to be clearly faster with this voter as the leader than with its rival, including flushes. */
  boolean commitsSooner(NodeId voter, NodeId rival) {
    return isClearlyShorter(atMost(voter, writeNanos), atLeast(rival, writeNanos));
  }

  private static boolean isClearlyShorter(long nanos, long thanNanos) {
    return thanNanos - nanos >= Math.max(thanNanos / 3, GAIN_NANOS_MIN);
  }

  private long atLeast(NodeId leader, ToLongFunction<NodeId> flushNanos) {
    long nanos = commitNanos(leader, flushNanos, 0);
    return nanos < Distances.UNKNOWN ? nanos : 0;
  }

  private long atMost(NodeId leader, ToLongFunction<NodeId> flushNanos) {
    return commitNanos(leader, flushNanos, Distances.UNKNOWN);
  }

  /**
   * Returns the time until a quorum has acknowledged an entry, and the leader has flushed it too.
   *
   * @param assumedNanos replaces the round trips that aren't known
   */
  private long commitNanos(NodeId leader, ToLongFunction<NodeId> flushNanos, long assumedNanos) {
    ToLongFunction<NodeId> acknowledgedAfter =
        voter -> {
          if (!acknowledgesAtOnce(voter)) {
            return Distances.UNKNOWN;
          }
          long roundTrip = voter.equals(leader) ? 0 : state.distances.roundTripNanos(leader, voter);
          return (roundTrip < Distances.UNKNOWN ? roundTrip : assumedNanos)
              + flushNanos.applyAsLong(voter);
        };
    // Computes the time by which a quorum has responded. highestReached prefers high values, so the
    // times are negated.
    long quorumNanos =
        -state.quorum().highestReached(voter -> -acknowledgedAfter.applyAsLong(voter));
    return Math.max(quorumNanos, flushNanos.applyAsLong(leader));
  }

  /**
   * Returns whether the voter counts for the commit time: it is in contact, and isn't a witness. A witness receives an entry only
   * after the other voters; see {@link WitnessReplication}.
   */
  private boolean acknowledgesAtOnce(NodeId voter) {
    return (voter.equals(state.self()) || isActive.test(voter))
        && !state.membership().isWitness(voter);
  }
}
