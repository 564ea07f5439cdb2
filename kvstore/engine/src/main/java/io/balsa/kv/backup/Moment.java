package io.balsa.kv.backup;

/** A point in a cluster's history, which selects a prefix of its log. Each limit is {@link Long#MAX_VALUE} if unset. */
public record Moment(long index, long timeMillis, long revision) {
  private static final long UNSET = Long.MAX_VALUE;

  public static final Moment LATEST = new Moment(UNSET, UNSET, UNSET);

  /** The moment directly after this log entry. */
  public static Moment index(long index) {
    return new Moment(index, UNSET, UNSET);
  }

  /** The moment after all entries through this time, in milliseconds since the epoch. */
  public static Moment time(long timeMillis) {
    return new Moment(UNSET, timeMillis, UNSET);
  }

  /** The moment directly after the command that reached this revision. */
  public static Moment revision(long revision) {
    return new Moment(UNSET, UNSET, revision);
  }

  public boolean isIndex() {
    return index != UNSET;
  }

  public boolean isTime() {
    return timeMillis != UNSET;
  }

  public boolean isRevision() {
    return revision != UNSET;
  }
}
