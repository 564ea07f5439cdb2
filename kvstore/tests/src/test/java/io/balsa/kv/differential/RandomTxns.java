package io.balsa.kv.differential;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.keys.RequestValidator;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;

/**
 * Generates random reads and writes, alone and in transactions. Not thread-safe.
 *
 * <p>Transactions that write only read the newest revision and only delete bounded ranges.
 */
final class RandomTxns {
  private static final int OPS_MAX = 128;
  private static final int DEPTH_MAX = 3;

  private final RandomFields random;

  RandomTxns(RandomFields random) {
    this.random = random;
  }

  PutRequest put() {
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(random.key())
            .setPrevKv(random.oneIn(3))
            .setIgnoreValue(random.oneIn(12))
            .setIgnoreLease(random.oneIn(12));
    if (!put.getIgnoreValue() || random.oneIn(5)) {
      put.setValue(random.value());
    }
    if (random.oneIn(put.getIgnoreLease() ? 5 : 3)) {
      put.setLease(random.lease());
    }
    return put.build();
  }

  RangeRequest range() {
    RangeRequest.Builder range = plainRange();
    if (random.oneIn(40)) {
      range.setSortOrderValue(random.of(7, -1));
    }
    return range.build();
  }

  /** Returns a range with valid sort options. */
  private RangeRequest.Builder plainRange() {
    RangeRequest.Builder range =
        RangeRequest.newBuilder()
            .setKey(random.key())
            .setRangeEnd(random.rangeEnd())
            .setRevision(random.revision())
            .setSerializable(random.oneIn(4))
            .setKeysOnly(random.oneIn(6))
            .setCountOnly(random.oneIn(8));
    if (random.oneIn(3)) {
      range.setLimit(random.of(1, 2, 3, 5, -1, Long.MAX_VALUE, Long.MIN_VALUE));
    }
    if (random.oneIn(3)) {
      range.setSortOrderValue(random.below(3)).setSortTargetValue(random.below(5));
    }
    if (random.oneIn(5)) {
      range.setMinModRevision(random.revision()).setMaxModRevision(random.revision());
    }
    if (random.oneIn(5)) {
      range.setMinCreateRevision(random.revision()).setMaxCreateRevision(random.revision());
    }
    return range;
  }

  DeleteRangeRequest deleteRange() {
    return DeleteRangeRequest.newBuilder()
        .setKey(random.key())
        .setRangeEnd(random.rangeEnd())
        .setPrevKv(random.oneIn(2))
        .build();
  }

  /** Returns a transaction that puts 24 adjacent keys. */
  TxnRequest manyPuts() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 24; i++) {
      PutRequest.Builder put =
          PutRequest.newBuilder().setKey(RandomFields.numberedKey(i)).setValue(random.value());
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }
    return txn.build();
  }

  /** Returns a sorted range over all keys. */
  RangeRequest sortedRange() {
    ByteString all = ByteString.copyFrom(new byte[1]);
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(all).setRangeEnd(all);
    range.setSortOrderValue(1 + random.below(2)).setSortTargetValue(random.below(5));
    return random.oneIn(3) ? range.setLimit(5 + random.below(15)).build() : range.build();
  }

  /**
   * Returns a random transaction within Balsa's documented limit for overlapping ranges: if only etcd applied a transaction, the
   * stores would diverge.
   */
  TxnRequest txn() {
    TxnRequest txn = txn(1);
    try {
      new RequestValidator(OPS_MAX, () -> Long.MAX_VALUE).txn(txn);
      return txn;
    } catch (KvException refusal) {
      return refusal.error() == KvError.TOO_MANY_SCANS ? txn() : txn;
    }
  }

  private TxnRequest txn(int depth) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = count(); i > 0; i--) {
      txn.addCompare(compare());
    }
    boolean readOnly = random.oneIn(5);
    for (int i = count(); i > 0; i--) {
      txn.addSuccess(op(depth, readOnly));
    }
    for (int i = count(); i > 0; i--) {
      txn.addFailure(op(depth, readOnly));
    }
    return txn.build();
  }

  /** Returns mostly a small number, rarely one close to the limit. */
  private int count() {
    return random.oneIn(150) ? OPS_MAX - 1 + random.below(3) : random.below(4);
  }

  private RequestOp op(int depth, boolean readOnly) {
    RequestOp.Builder op = RequestOp.newBuilder();
    int kind = random.below(40);
    if (kind == 0) {
      return op.build();
    } else if (readOnly && depth == 1) {
      return op.setRequestRange(plainRange()).build();
    } else if (readOnly || kind < 12) {
      return op.setRequestRange(plainRange().clearRevision()).build();
    } else if (kind < 25) {
      return op.setRequestPut(put()).build();
    } else if (kind < 33 || depth == DEPTH_MAX) {
      return op.setRequestDeleteRange(deleteRange().toBuilder().setRangeEnd(random.boundedEnd()))
          .build();
    }
    return op.setRequestTxn(txn(depth + 1)).build();
  }

  private Compare compare() {
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(random.key())
            .setResultValue(random.oneIn(30) ? random.of(9, -1) : random.below(4))
            .setTargetValue(random.oneIn(30) ? random.of(9, -1) : random.below(5));
    if (random.oneIn(3)) {
      compare.setRangeEnd(random.rangeEnd());
    }
    // Usually set the value field that matches the comparison's target; sometimes set another
    // field, or none.
    int valueKind = random.oneIn(10) ? random.below(6) : compare.getTargetValue();
    switch (valueKind) {
      case 0 -> compare.setVersion(random.of(0, 1, 2, 3, -1));
      case 1 -> compare.setCreateRevision(random.revision());
      case 2 -> compare.setModRevision(random.revision());
      case 3 -> compare.setValue(random.value());
      case 4 -> compare.setLease(random.oneIn(2) ? 0 : random.lease());
      default -> {}
    }
    return compare.build();
  }
}
