package io.balsa.kv.state.rows;

/** The position of an event in the history: the {@code sub}-th change of a revision, counted from 0. */
public record HistoryPosition(long revision, int sub) implements Comparable<HistoryPosition> {
  /** The position before all events. */
  public static final HistoryPosition NONE = new HistoryPosition(0, 0);

  /** Returns the position of a revision's first event. */
  public static HistoryPosition startOf(long revision) {
    return new HistoryPosition(revision, 0);
  }

  /** Returns whether events of the same revision precede this position. */
  public boolean isInsideRevision() {
    return sub > 0;
  }

  public boolean isNone() {
    return revision == 0;
  }

  @Override
  public int compareTo(HistoryPosition other) {
    int byRevision = Long.compare(revision, other.revision);
    return byRevision == 0 ? Integer.compare(sub, other.sub) : byRevision;
  }
}
