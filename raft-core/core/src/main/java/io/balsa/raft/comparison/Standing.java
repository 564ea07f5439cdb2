package io.balsa.raft.comparison;

/**
 * A ranking of how likely a replica's state is the one that clients have seen. A replica that applies commands again, perhaps
 * with other code, may compute another state. The state that has gone longest without such a replay therefore ranks best.
 *
 * @param rank lower is better. It is stored
 */
public record Standing(long rank) implements Comparable<Standing> {
  /*
   * The rank puts all standings on one scale, from the best to the worst:
   *
   *   0           1, 2, ...             AGREED_RANK_LIMIT   ..., MAX - 4    MAX - 3   MAX - 2    MAX - 1   MAX
   *   CONFIRMED   agreedSince(round)                        loadedWith(n)   LOADED    REPLAYED   SUSPECT   CONTRADICTED
   */
  private static final long AGREED_RANK_LIMIT = Long.MAX_VALUE / 2;

  /** The most trusted: the state descends, without a replay of the log, from one that a comparison has finally declared correct. */
  public static final Standing CONFIRMED = agreedSince(0);

  /** The replica has just loaded its state, and may have replayed the log with other code. */
  public static final Standing LOADED = new Standing(Long.MAX_VALUE - 3);

  /** Like {@link #LOADED}, but the replica has also replayed commands on which the replicas differ. */
  public static final Standing REPLAYED = new Standing(Long.MAX_VALUE - 2);

  /** The replica has diverged before, but its results match those that the last comparison declared correct. */
  public static final Standing SUSPECT = new Standing(Long.MAX_VALUE - 1);

  /** The least trusted: the replica's results differ from those that the last comparison declared correct. */
  public static final Standing CONTRADICTED = new Standing(Long.MAX_VALUE);

  /**
   * Returns the ranking of a state that replicas agreed on in this comparison round, and have continued since without a replay of
   * the log. An earlier round ranks better.
   */
  public static Standing agreedSince(long round) {
    return new Standing(round);
  }

  /**
   * Returns the ranking of a state that was just loaded. It is better than {@link #LOADED} by one for each command result that
   * the saved state already included, because the replica hasn't computed these results again.
   */
  public static Standing loadedWith(long savedResults) {
    return new Standing(LOADED.rank - savedResults);
  }

  /** Returns whether a comparison has found the state correct, that is, whether this ranking comes from {@link #agreedSince}. */
  public boolean hasAgreed() {
    return rank < AGREED_RANK_LIMIT;
  }

  /**
   * Returns the standing of a running replica that has restored a snapshot. {@link #hasAgreed} must be true for this standing and
   * for the snapshot's. The restored state ranks below the snapshot's source, because the application's {@code restore} may be
   * faulty.
   */
  public Standing afterRestoring(Standing snapshot) {
    return new Standing(Math.max(rank, snapshot.rank + 1));
  }

  public Standing orBetter(Standing other) {
    return isAtLeast(other) ? this : other;
  }

  public boolean isAtLeast(Standing other) {
    return rank <= other.rank;
  }

  /** Sorts the most trusted state first. */
  @Override
  public int compareTo(Standing other) {
    return Long.compare(rank, other.rank);
  }
}
