package io.balsa.raft.archive;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.SnapshotMeta;

/**
 * Identifies an entry. The time distinguishes entries of unrelated logs, whose terms and indexes often agree.
 *
 * @param term 0 if it is unknown. An unknown time is 0, too
 */
record Position(long term, LogPoint point) {
  static Position of(Entry entry) {
    return new Position(entry.term(), LogPoint.of(entry));
  }

  static Position of(SnapshotMeta meta) {
    return new Position(meta.last().term(), new LogPoint(meta.index(), meta.timeMillis()));
  }

  /** Returns the entry before the first one in the log. Its time is unknown. */
  static Position baseOf(NodeStatus status) {
    return new Position(status.baseTerm(), new LogPoint(status.firstIndex() - 1, 0));
  }

  /** Returns whether this and another position of the same index can't be the same entry. */
  boolean contradicts(Position other) {
    long millis = point.timeMillis();
    long otherMillis = other.point.timeMillis();
    return (term != 0 && other.term != 0 && term != other.term)
        || (millis != 0 && otherMillis != 0 && millis != otherMillis);
  }

  long index() {
    return point.index();
  }
}
