package io.balsa.raft.archive;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.SnapshotMeta;

/**
 * Identifies an entry. The time distinguishes entries of unrelated logs, whose terms and indexes often agree.
 *
 * @param term 0 if only the index is known
 */
record Position(long term, LogPoint point) {
  static Position of(Entry entry) {
    return new Position(entry.term(), LogPoint.of(entry));
  }

  static Position of(SnapshotMeta meta) {
    return new Position(meta.last().term(), new LogPoint(meta.index(), meta.timeMillis()));
  }

  long index() {
    return point.index();
  }
}
