package io.balsa.kv.state.rows;

/**
 * The replicated data of a lease. Immutable.
 *
 * @param remainingTtlSeconds the remaining TTL at the last checkpoint; 0 if there was none
 * @param grantIndex the index of the entry that granted or restarted the lease, which distinguishes the incarnations of
 *     an id; 0 for an imported lease
 */
public record LeaseRecord(
    long id, long grantedTtlSeconds, long remainingTtlSeconds, long grantIndex) {

  /** The TTL with which a new leader restarts the lease. */
  public long effectiveTtlSeconds() {
    return remainingTtlSeconds > 0 ? remainingTtlSeconds : grantedTtlSeconds;
  }
}
