package io.balsa.kv.state;

import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnResponse;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts operations on keys, including those in transactions, by expired leases and in replayed log entries. Every member
 * counts a write; only the member that serves a read counts it. Thread-safe.
 */
public final class OperationCounts {
  private final LongAdder puts = new LongAdder();
  private final LongAdder deletes = new LongAdder();
  private final LongAdder ranges = new LongAdder();
  private final LongAdder txns = new LongAdder();

  void onWrites(long writtenKeys, long deletedKeys) {
    puts.add(writtenKeys);
    deletes.add(deletedKeys);
  }

  public void onRange() {
    ranges.increment();
  }

  /** Counts a transaction, and the ranges in the branches that it has taken. */
  public void onTxn(TxnResponse response) {
    txns.increment();
    countRanges(response);
  }

  private void countRanges(TxnResponse response) {
    for (ResponseOp op : response.getResponsesList()) {
      if (op.hasResponseRange()) {
        onRange();
      } else if (op.hasResponseTxn()) {
        countRanges(op.getResponseTxn());
      }
    }
  }

  void add(OperationCounts batch) {
    onWrites(batch.puts(), batch.deletes());
    ranges.add(batch.ranges());
    txns.add(batch.txns());
  }

  /** The number of written keys. */
  public long puts() {
    return puts.sum();
  }

  /** The number of deleted keys. */
  public long deletes() {
    return deletes.sum();
  }

  public long ranges() {
    return ranges.sum();
  }

  public long txns() {
    return txns.sum();
  }
}
