package io.balsa.raft.server.host;

import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.HistoryRecord;

/** Identifies the entries of a log through an index, so that two hosts can compare their logs without sending them. */
record History(Lineage lineage, long index) {
  static final History NONE = new History(Lineage.EMPTY, 0);

  /** How two histories compare, as far as the shorter one reaches. */
  enum Match {
    SAME,
    DIFFERENT,
    /** The longer one has had so many elections since that it no longer knows that term. */
    UNKNOWN
  }

  History {
    lineage = lineage.through(index);
  }

  static History of(SnapshotMeta end) {
    return new History(Lineage.decode(end.lineage()), end.index());
  }

  static History of(HistoryRecord record) {
    return new History(Lineage.decode(Protobuf.unwrap(record.getLineage())), record.getIndex());
  }

  HistoryRecord.Builder toRecord() {
    return HistoryRecord.newBuilder().setLineage(Protobuf.wrap(lineage.encode())).setIndex(index);
  }

  History through(long last) {
    return new History(lineage, Math.min(index, last));
  }

  Match compare(History other) {
    long common = Math.min(index, other.index);
    if (common == 0) {
      return Match.SAME;
    } else if (hasForgotten(common) || other.hasForgotten(common)) {
      return Match.UNKNOWN;
    }
    return lineage.nonceAt(common) == other.lineage.nonceAt(common)
            && isRecovery(common) == other.isRecovery(common)
        ? Match.SAME
        : Match.DIFFERENT;
  }

  /** Returns whether it is certain that this history has all entries of the other. */
  boolean contains(History other) {
    return other.index <= index && compare(other) == Match.SAME;
  }

  private boolean hasForgotten(long entry) {
    return lineage.isFull() && entry < lineage.earliestStart().index();
  }

  /**
   * Returns whether a recovery may have written this entry. It has no nonce of its own, and so looks like an entry of the term
   * before, which another replica may have in its place.
   */
  private boolean isRecovery(long entry) {
    var before = lineage.through(entry).latestStart();
    var next = lineage.startAfter(entry);
    return before.index() > 0
        && next.index() - entry <= next.epoch() - before.epoch()
        && next.index() > 0;
  }
}
