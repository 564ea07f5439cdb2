package io.balsa.kv.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/** The keys that a branch of a transaction may put or delete, including nested transactions. */
final class TxnWrittenKeys {
  /*
   * A transaction may change each key at most once, because all its events have the same revision. Therefore a branch
   * that puts a key may neither put it again nor delete it, in any order and at any depth. Only one branch of a nested
   * transaction runs, so its two branches never conflict:
   *
   *   put a,  txn{ then: put b   else: put b },  delete [c, d)      valid
   *   put a,  txn{ then: delete [a, z) }                            rejected
   *
   * There is one exception, for compatibility with etcd: a nested transaction may delete a key that an earlier nested
   * transaction puts. Operations are applied in order, so the put comes first.
   *
   *   txn{ then: put a },  txn{ then: delete a }                    valid
   *   txn{ then: delete a },  txn{ then: put a }                    rejected
   *
   * Requests can contain thousands of operations. Therefore overlapping ranges are merged, so that each check is a
   * single tree lookup.
   */
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private final TreeSet<ByteString> puts = new TreeSet<>(ORDER);

  /** Deleted ranges, from the first key to the exclusive end. Invariant: they don't overlap. */
  private final TreeMap<ByteString, ByteString> deletes = new TreeMap<>(ORDER);

  private TxnWrittenKeys() {}

  /** @throws io.balsa.kv.api.KvException if the branch might change a key twice */
  static void check(List<RequestOp> branch) {
    boolean isSimple = branch.isEmpty() || (branch.size() == 1 && !branch.get(0).hasRequestTxn());
    if (!isSimple) {
      var _ = of(branch);
    }
  }

  private static TxnWrittenKeys of(List<RequestOp> branch) {
    TxnWrittenKeys written = new TxnWrittenKeys();
    for (RequestOp op : branch) {
      if (op.hasRequestDeleteRange()) {
        written.delete(op.getRequestDeleteRange());
      }
    }
    for (RequestOp op : branch) {
      if (op.hasRequestTxn()) {
        written.nest(op.getRequestTxn());
      }
    }
    for (RequestOp op : branch) {
      if (op.hasRequestPut()) {
        written.put(op.getRequestPut().getKey());
      }
    }
    return written;
  }

  private void put(ByteString key) {
    rejectIf(deletes(key) || !puts.add(key));
  }

  private void delete(DeleteRangeRequest request) {
    ByteString from = request.getKey();
    // Like etcd, this doesn't treat the end "\0" as "all following keys".
    ByteString to = request.getRangeEnd().isEmpty() ? from.concat(ZERO) : request.getRangeEnd();
    if (ORDER.compare(from, to) < 0) {
      merge(from, to);
    }
  }

  private void nest(TxnRequest txn) {
    TxnWrittenKeys then = of(txn.getSuccessList());
    TxnWrittenKeys otherwise = of(txn.getFailureList());
    rejectIf(conflictsWith(then) || conflictsWith(otherwise));
    add(then);
    add(otherwise);
  }

  /** Whether this branch of the transaction puts or deletes a key that {@code other} puts. */
  private boolean conflictsWith(TxnWrittenKeys other) {
    return other.puts.stream().anyMatch(key -> puts.contains(key) || deletes(key));
  }

  private void add(TxnWrittenKeys other) {
    puts.addAll(other.puts);
    other.deletes.forEach(this::merge);
  }

  private boolean deletes(ByteString key) {
    Map.Entry<ByteString, ByteString> range = deletes.floorEntry(key);
    return range != null && ORDER.compare(key, range.getValue()) < 0;
  }

  private void merge(ByteString from, ByteString to) {
    ByteString start = from;
    ByteString end = to;
    Map.Entry<ByteString, ByteString> neighbor = deletes.lowerEntry(end);
    while (neighbor != null && ORDER.compare(neighbor.getValue(), start) >= 0) {
      start = ORDER.compare(neighbor.getKey(), start) < 0 ? neighbor.getKey() : start;
      end = ORDER.compare(neighbor.getValue(), end) > 0 ? neighbor.getValue() : end;
      deletes.remove(neighbor.getKey());
      neighbor = deletes.lowerEntry(end);
    }
    deletes.put(start, end);
  }

  private static void rejectIf(boolean changesTwice) {
    if (changesTwice) {
      throw KvError.DUPLICATE_KEY.exception();
    }
  }
}
