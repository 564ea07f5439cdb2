package io.balsa.kv.state.history;

import io.balsa.kv.state.rows.HistoryPosition;
import java.util.Iterator;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The positions of superseded versions in a window of the history. If there are too many to keep in memory, the window
 * ends earlier, and the caller continues with a second window. Not thread-safe.
 */
final class SupersededVersions {
  /** About 80 bytes each. */
  static final int POSITIONS_MAX = 1 << 18;

  private final TreeSet<HistoryPosition> positions = new TreeSet<>();
  private final int positionsMax;
  private final long fromRevision;
  private long toRevision;

  private @Nullable Iterator<HistoryPosition> unread;
  private @Nullable HistoryPosition next;

  /** Creates an empty window from {@code fromRevision} (inclusive) to {@code toRevision} (exclusive). */
  SupersededVersions(long fromRevision, long toRevision, int positionsMax) {
    this.fromRevision = fromRevision;
    this.toRevision = toRevision;
    this.positionsMax = positionsMax;
  }

  /** The exclusive end of the window, which decreases while positions are added. */
  long toRevision() {
    return toRevision;
  }

  /** Adds a position, which has no effect if it is outside the window. */
  void add(HistoryPosition position) {
    if (position.revision() < fromRevision || position.revision() >= toRevision) {
      return;
    }
    positions.add(position);
    // A single revision always fits: a transaction contains a limited number of puts.
    if (positions.size() > positionsMax
        && positions.first().revision() < positions.last().revision()) {
      toRevision = positions.last().revision();
      positions.tailSet(new HistoryPosition(toRevision, 0)).clear();
    }
  }

  /**
   * Returns whether the version was superseded. The positions must be passed in ascending order, after the last call of
   * {@link #add}.
   */
  boolean contains(HistoryPosition position) {
    if (unread == null) {
      unread = positions.iterator();
      advance(unread);
    }
    while (next != null && next.compareTo(position) < 0) {
      advance(unread);
    }
    return position.equals(next);
  }

  private void advance(Iterator<HistoryPosition> from) {
    next = from.hasNext() ? from.next() : null;
  }
}
