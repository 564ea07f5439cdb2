package io.balsa.kv.state.rows;

/**
 * The replicated data of a lease. Immutable.
 *
 * @param deadlineMillis the end of the TTL on the {@linkplain LeaseTable#clockMillis lease clock}; 0 without a checkpoint
 * @param grantIndex the index of the entry that granted or restarted the lease, which distinguishes the incarnations of
 *     an id; 0 for an imported lease
 */
public record LeaseRecord(long id, long grantedTtlSeconds, long deadlineMillis, long grantIndex) {

  /** Whether a new leader continues the TTL instead of restarting it. */
  public boolean isCheckpointed() {
    return deadlineMillis != 0;
  }
}
