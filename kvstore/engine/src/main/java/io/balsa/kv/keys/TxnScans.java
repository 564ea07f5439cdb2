package io.balsa.kv.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts how often a transaction may scan the same key. With a count of n, the transaction takes at most as long as n scans of
 * the whole store, whatever the store contains.
 */
final class TxnScans {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** A single zero byte. As the end of a range, it includes all later keys. Appended to a key, it forms the next key. */
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final List<Scan> scans = new ArrayList<>();

  /** The keys of a compare or an operation, in etcd's notation. */
  private record Scan(ByteString key, ByteString end) {}

  /** Collects the scans of all compares and branches. */
  TxnScans(TxnRequest txn) {
    add(txn);
  }

  /** Returns whether no key is a part of more scans than this. */
  boolean overlapAtMost(long scansMax) {
    if (scans.size() <= scansMax) {
      return true;
    }
    // The number of scans that start at a key, minus the number that end there.
    Map<ByteString, Integer> boundaries = new TreeMap<>(ORDER);
    for (Scan scan : scans) {
      ByteString end = scan.end().isEmpty() ? scan.key().concat(ZERO) : scan.end();
      if (scan.end().equals(ZERO)) {
        boundaries.merge(scan.key(), 1, Integer::sum);
      } else if (ORDER.compare(scan.key(), end) < 0) {
        boundaries.merge(scan.key(), 1, Integer::sum);
        boundaries.merge(end, -1, Integer::sum);
      }
    }
    int open = 0;
    for (int change : boundaries.values()) {
      open += change;
      if (open > scansMax) {
        return false;
      }
    }
    return true;
  }

  private void add(TxnRequest txn) {
    for (Compare compare : txn.getCompareList()) {
      scans.add(new Scan(compare.getKey(), compare.getRangeEnd()));
    }
    add(txn.getSuccessList());
    add(txn.getFailureList());
  }

  private void add(List<RequestOp> branch) {
    for (RequestOp op : branch) {
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> add(op.getRequestRange());
        case REQUEST_DELETE_RANGE -> add(op.getRequestDeleteRange());
        case REQUEST_TXN -> add(op.getRequestTxn());
        case REQUEST_PUT, REQUEST_NOT_SET -> {}
      }
    }
  }

  /**
   * Counts a range as a scan, unless it is a plain get of one key. Such a get returns all that it reads, so the memory of the
   * response limits it.
   */
  private void add(RangeRequest range) {
    boolean isFiltered =
        (range.getMinModRevision()
                | range.getMaxModRevision()
                | range.getMinCreateRevision()
                | range.getMaxCreateRevision())
            != 0;
    if (!range.getRangeEnd().isEmpty()
        || range.getRevision() > 0
        || range.getKeysOnly()
        || range.getCountOnly()
        || isFiltered) {
      scans.add(new Scan(range.getKey(), range.getRangeEnd()));
    }
  }

  /**
   * Counts the deletion of a range as a scan. The deletion of a single key doesn't count, because only the first one reads a
   * value.
   */
  private void add(DeleteRangeRequest deletion) {
    if (!deletion.getRangeEnd().isEmpty()) {
      scans.add(new Scan(deletion.getKey(), deletion.getRangeEnd()));
    }
  }
}
