package io.balsa.raft.archive;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.SnapshotMeta;

/**
 * Identifies an entry. The time distinguishes entries of unrelated logs, whose terms and indexes often agree.
 *
 * @param term may be {@link #UNKNOWN}, as may the time of the point
 */
record Position(long term, LogPoint point) {
  static final long UNKNOWN = 0;

  static Position of(Entry entry) {
    return new Position(entry.term(), LogPoint.of(entry));
  }

  static Position of(SnapshotMeta meta) {
    return new Position(meta.last().term(), new LogPoint(meta.index(), meta.timeMillis()));
  }

  /** Returns the entry before the first one in the log. Its time is unknown. */
  static Position baseOf(NodeStatus status) {
    return new Position(status.baseTerm(), new LogPoint(status.firstIndex() - 1, UNKNOWN));
  }

  /** Returns whether this and another position of the same index can't be the same entry. */
  boolean contradicts(Position other) {
    return (hasTerm() && other.hasTerm() && term != other.term)
        || (hasTime() && other.hasTime() && point.timeMillis() != other.point.timeMillis());
  }

  boolean hasTerm() {
    return term != UNKNOWN;
  }

  boolean hasTime() {
    return point.timeMillis() != UNKNOWN;
  }

  long index() {
    return point.index();
  }
}
