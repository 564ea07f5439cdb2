package io.balsa.kv.state.txn;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.range.RangeQuery;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The selected branches of a transaction and of its nested transactions. All branches are selected and validated
 * against the state before the transaction, so the transaction's own writes can't influence the selection. Immutable.
 *
 * @param succeeded whether all compares hold
 * @param nested the paths of the nested transactions among {@code ops}, in order
 */
record TxnPath(boolean succeeded, List<RequestOp> ops, List<TxnPath> nested) {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

  /**
   * @throws io.balsa.kv.api.KvException if a compare or an operation of a selected branch is invalid; the transaction
   *     then has no effect
   */
  static TxnPath choose(TxnRequest txn, MvccReader before, ResultMemory scans) {
    TxnPath path = compare(txn, before, scans);
    NavigableSet<ByteString> required = new TreeSet<>(ORDER);
    path.forEachOp(op -> check(op, before, required));
    if (!required.isEmpty()) {
      path.forEachOp(op -> checkNotDeleted(op, required));
    }
    return path;
  }

  private static TxnPath compare(TxnRequest txn, MvccReader before, ResultMemory scans) {
    boolean succeeded = true;
    for (Compare compare : txn.getCompareList()) {
      if (!CompareEvaluator.holds(compare, before, scans)) {
        succeeded = false;
        break;
      }
    }
    List<RequestOp> ops = succeeded ? txn.getSuccessList() : txn.getFailureList();
    List<TxnPath> nested = new ArrayList<>();
    for (RequestOp op : ops) {
      if (op.hasRequestTxn()) {
        nested.add(compare(op.getRequestTxn(), before, scans));
      }
    }
    return new TxnPath(succeeded, ops, nested);
  }

  /** Rejects a transaction whose puts with {@code ignore_value} copy too many bytes. A single value may have any size. */
  void checkCopies(MvccReader before, long bytesMax) {
    List<ByteString> keys = new ArrayList<>();
    forEachOp(op -> {
      if (op.getRequestPut().getIgnoreValue()) {
        keys.add(op.getRequestPut().getKey());
      }
    });
    if (keys.size() < 2) {
      return;
    }
    long bytes = 0;
    for (ByteString key : keys) {
      bytes += before.value(key, Objects.requireNonNull(before.latest(key))).size();
      if (bytes > bytesMax) {
        throw KvError.TOO_MANY_COPIES.exception();
      }
    }
  }

  /** Passes the operations to an action in the order of their execution, with nested transactions expanded. */
  private void forEachOp(Consumer<RequestOp> action) {
    int paths = 0;
    for (RequestOp op : ops) {
      if (op.hasRequestTxn()) {
        nested.get(paths++).forEachOp(action);
      } else {
        action.accept(op);
      }
    }
  }

  /** @param required receives the key if the operation needs its previous version */
  private static void check(RequestOp op, MvccReader before, Set<ByteString> required) {
    switch (op.getRequestCase()) {
      case REQUEST_RANGE -> {
        RangeQuery.check(op.getRequestRange());
        before.ensureReadableInTxn(op.getRequestRange().getRevision());
      }
      case REQUEST_PUT -> {
        WriteValidator.check(op.getRequestPut(), before);
        if (WriteValidator.needsPrev(op.getRequestPut())) {
          required.add(op.getRequestPut().getKey());
        }
      }
      case REQUEST_DELETE_RANGE -> WriteValidator.check(op.getRequestDeleteRange());
      default -> throw KvError.KEY_NOT_FOUND.exception();
    }
  }

  /**
   * Rejects a put that needs the previous version of a key which an earlier operation deletes.
   *
   * @param existing keys that exist before the operation; updated with its effect
   */
  private static void checkNotDeleted(RequestOp op, NavigableSet<ByteString> existing) {
    if (op.hasRequestPut()) {
      PutRequest put = op.getRequestPut();
      if (existing.add(put.getKey()) && WriteValidator.needsPrev(put)) {
        throw KvError.KEY_NOT_FOUND.exception();
      }
    } else if (op.hasRequestDeleteRange()) {
      ByteString key = op.getRequestDeleteRange().getKey();
      ByteString end = op.getRequestDeleteRange().getRangeEnd();
      if (end.isEmpty()) {
        existing.remove(key);
      } else if (end.equals(UNBOUNDED)) {
        existing.tailSet(key).clear();
      } else if (ORDER.compare(key, end) < 0) {
        existing.subSet(key, end).clear();
      }
    }
  }
}
