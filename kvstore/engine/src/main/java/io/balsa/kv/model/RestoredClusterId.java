package io.balsa.kv.model;

/**
 * The two halves of a restored cluster's id. Stateless.
 *
 * <p>Each member is restored separately, so a restore can't choose a random id. But a repeated restore returns to a lower term and
 * revision, which clients must never see under one id. A restore therefore determines only the first half, and leaves the second one
 * zero. Members store and compare this <em>partial</em> id. Clients see it completed with the random number on which the members
 * agree at their first start (decision 11).
 */
public final class RestoredClusterId {
  private static final long SECOND_HALF = 0xffff_ffffL;

  private RestoredClusterId() {}

  /** Returns the partial id for a hash that is the same on all members of a restore. */
  public static long partial(long hash) {
    return hash & ~SECOND_HALF;
  }

  /**
   * Returns the id that clients see. The id of a cluster that wasn't restored is already complete.
   *
   * @param stored the id in the member's data directory
   * @param raftCluster the random id from Raft's bootstrap; 0 before it
   */
  public static long complete(long stored, long raftCluster) {
    return stored == partial(stored) ? stored | (raftCluster & SECOND_HALF) : stored;
  }
}
