package io.balsa.kv.lease;

import java.time.Duration;

/**
 * The lease settings. Immutable.
 *
 * @param electionTimeout Raft's election timeout; a lease that outlasts its leader is extended by this time
 * @param tick the interval at which the leader checks for expired leases
 * @param expiryBatchMax the maximum number of expired leases that one log entry revokes
 * @param expiryPause how long the leader waits before it retries a failed revocation of expired leases
 * @param checkpointInterval the time without a renewal after which a lease's deadline is written to the Raft log, and
 *     the longest pause between two writes of the lease clock
 * @param checkpointBatchMax the maximum number of leases whose deadlines are written with one log entry
 */
public record LeaseConfig(
    Duration electionTimeout,
    Duration tick,
    int expiryBatchMax,
    Duration expiryPause,
    Duration checkpointInterval,
    int checkpointBatchMax) {

  /** The maximum TTL, about 285 years, as in etcd. */
  public static final long TTL_SECONDS_MAX = 9_000_000_000L;

  public LeaseConfig {
    positive(electionTimeout, "electionTimeout");
    positive(tick, "tick");
    positive(expiryPause, "expiryPause");
    positive(checkpointInterval, "checkpointInterval");
    if (expiryBatchMax < 1 || checkpointBatchMax < 1) {
      throw new IllegalArgumentException("batch sizes must be at least 1");
    }
  }

  /** Returns the default settings for a cluster with this election timeout. */
  public static LeaseConfig of(Duration electionTimeout) {
    return new LeaseConfig(
        electionTimeout,
        Duration.ofMillis(250),
        500,
        Duration.ofMillis(500),
        Duration.ofMinutes(5),
        1000);
  }

  private static void positive(Duration value, String name) {
    if (value.isZero() || value.isNegative()) {
      throw new IllegalArgumentException(name + " must be positive, not " + value);
    }
  }

  /** The minimum TTL in seconds: 1.5 election timeouts. A request with a shorter TTL is granted the minimum. */
  public long ttlSecondsMin() {
    return ceilSeconds(electionTimeout.toMillis() * 3 / 2);
  }

  private static long ceilSeconds(long millis) {
    return Math.floorDiv(millis + 999, 1000L);
  }
}
