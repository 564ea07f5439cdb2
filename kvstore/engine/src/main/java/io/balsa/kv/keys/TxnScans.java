package io.balsa.kv.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts how often a transaction may scan the same key. Its duration is at most that of as many scans of the store, whatever the
 * store contains.
 */
final class TxnScans {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

  /** The number of ranges that start at a key, minus the number that end there. */
  private final Map<ByteString, Integer> boundaries = new TreeMap<>(ORDER);

  private TxnScans() {}

  /** Returns the largest number of ranges that have a key in common, in all compares and branches. Single keys don't count. */
  static int deepestOverlap(TxnRequest txn) {
    TxnScans scans = new TxnScans();
    scans.add(txn);
    int open = 0;
    int deepest = 0;
    for (int change : scans.boundaries.values()) {
      open += change;
      deepest = Math.max(deepest, open);
    }
    return deepest;
  }

  private void add(TxnRequest txn) {
    for (Compare compare : txn.getCompareList()) {
      add(compare.getKey(), compare.getRangeEnd());
    }
    add(txn.getSuccessList());
    add(txn.getFailureList());
  }

  private void add(List<RequestOp> branch) {
    for (RequestOp op : branch) {
      switch (op.getRequestCase()) {
        case REQUEST_RANGE ->
            add(op.getRequestRange().getKey(), op.getRequestRange().getRangeEnd());
        case REQUEST_DELETE_RANGE ->
            add(op.getRequestDeleteRange().getKey(), op.getRequestDeleteRange().getRangeEnd());
        case REQUEST_TXN -> add(op.getRequestTxn());
        case REQUEST_PUT, REQUEST_NOT_SET -> {}
      }
    }
  }

  private void add(ByteString key, ByteString end) {
    if (end.equals(UNBOUNDED)) {
      boundaries.merge(key, 1, Integer::sum);
    } else if (!end.isEmpty() && ORDER.compare(key, end) < 0) {
      boundaries.merge(key, 1, Integer::sum);
      boundaries.merge(end, -1, Integer::sum);
    }
  }
}
