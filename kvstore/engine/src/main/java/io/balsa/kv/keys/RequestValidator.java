package io.balsa.kv.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Validates requests before they are proposed, without access to the store. Each method throws a
 * {@link io.balsa.kv.api.KvException} for the first violation. Thread-safe.
 */
public final class RequestValidator {
  /** How often any transaction may scan the same key. This many scans of a range take about as long as its deletion. */
  private static final int SCANS_ALWAYS_ALLOWED = 16;

  /** The key size that is allowed regardless of the members' heaps, because every member has room for such keys. */
  private static final int KEY_BYTES_ALWAYS_ALLOWED = 16 << 10;

  private final int txnOpsMax;
  private final LongSupplier keyBytesMax;

  public RequestValidator(int txnOpsMax, LongSupplier keyBytesMax) {
    this.txnOpsMax = txnOpsMax;
    this.keyBytesMax = keyBytesMax;
  }

  public void range(RangeRequest request) {
    requireRange(request.getKey(), request.getRangeEnd());
    require(
        request.getSortOrder() != RangeRequest.SortOrder.UNRECOGNIZED
            && request.getSortTarget() != RangeRequest.SortTarget.UNRECOGNIZED,
        KvError.INVALID_SORT_OPTION);
  }

  public void put(PutRequest request) {
    requireKey(request.getKey());
    requireRoomFor(request.getKey().size());
    require(!request.getIgnoreValue() || request.getValue().isEmpty(), KvError.VALUE_PROVIDED);
    require(!request.getIgnoreLease() || request.getLease() == 0, KvError.LEASE_PROVIDED);
  }

  public void deleteRange(DeleteRangeRequest request) {
    requireRange(request.getKey(), request.getRangeEnd());
  }

  /** Validates each operation, then checks that no branch writes a key twice, and that no key is scanned too often. */
  public void txn(TxnRequest request) {
    txn(request, txnOpsMax);
    TxnWrittenKeys.check(request.getSuccessList());
    TxnWrittenKeys.check(request.getFailureList());
    TxnScans scans = new TxnScans(request);
    require(
        scans.overlapAtMost(SCANS_ALWAYS_ALLOWED) || scans.overlapAtMost(scansMax(request)),
        KvError.TOO_MANY_SCANS);
  }

  /**
   * Returns how often a transaction may scan the same key. The limit is lower if it writes, because it then delays all later
   * commands. A read-only one delays just other long reads, and can be cancelled.
   */
  private long scansMax(TxnRequest request) {
    return isReadOnly(request) ? 3L * txnOpsMax : txnOpsMax / 8;
  }

  /** A nested transaction may use only what remains of its parent's operation limit, which also bounds the depth. */
  private void txn(TxnRequest request, int opsMax) {
    int ops =
        Math.max(
            request.getCompareCount(),
            Math.max(request.getSuccessCount(), request.getFailureCount()));
    require(ops <= opsMax, KvError.TOO_MANY_OPS);
    for (Compare compare : request.getCompareList()) {
      requireRange(compare.getKey(), compare.getRangeEnd());
    }
    ops(request.getSuccessList(), opsMax - ops);
    ops(request.getFailureList(), opsMax - ops);
  }

  private void ops(List<RequestOp> ops, int nestedOpsMax) {
    for (RequestOp op : ops) {
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> range(op.getRequestRange());
        case REQUEST_PUT -> put(op.getRequestPut());
        case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
        case REQUEST_TXN -> txn(op.getRequestTxn(), nestedOpsMax);
        case REQUEST_NOT_SET -> throw KvError.KEY_NOT_FOUND.exception();
      }
    }
  }

  /** Whether neither the transaction nor its nested transactions write. They are then executed outside of the log. */
  public static boolean isReadOnly(TxnRequest request) {
    return allMatch(
        request,
        op -> op.hasRequestRange() || (op.hasRequestTxn() && isReadOnly(op.getRequestTxn())));
  }

  /**
   * Whether all operations of a read-only transaction are serializable ranges, so that stale reads are allowed. Nested
   * transactions may contain compares, which aren't serializable.
   */
  static boolean isSerializable(TxnRequest request) {
    return allMatch(request, op -> op.getRequestRange().getSerializable());
  }

  /**
   * Whether a write returns previous values or lists. Reads of one key don't count, because compare-and-swap and locks
   * need them.
   */
  static boolean asksForData(KvCommandOrBuilder write) {
    return write.getPut().getPrevKv()
        || write.getDeleteRange().getPrevKv()
        || asksForData(write.getTxn());
  }

  private static boolean asksForData(TxnRequest request) {
    return !allMatch(request, op -> !asksForData(op));
  }

  private static boolean asksForData(RequestOp op) {
    RangeRequest range = op.getRequestRange();
    return (!range.getRangeEnd().isEmpty() && range.getLimit() != 1 && !range.getCountOnly())
        || op.getRequestPut().getPrevKv()
        || op.getRequestDeleteRange().getPrevKv()
        || asksForData(op.getRequestTxn());
  }

  /**
   * Returns whether all operations of both branches match. Uses loops, because streams would be slower for the few operations of
   * most transactions.
   */
  private static boolean allMatch(TxnRequest request, Predicate<RequestOp> condition) {
    for (int i = 0; i < request.getSuccessCount(); i++) {
      if (!condition.test(request.getSuccess(i))) {
        return false;
      }
    }
    for (int i = 0; i < request.getFailureCount(); i++) {
      if (!condition.test(request.getFailure(i))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Validates the bounds of a range. They may be one byte longer than the longest key, because a client names a key's successor
   * by appending a byte.
   */
  private void requireRange(ByteString key, ByteString end) {
    requireKey(key);
    requireRoomFor(Math.max(key.size(), end.size()) - 1);
  }

  private void requireRoomFor(int keyBytes) {
    require(
        keyBytes <= KEY_BYTES_ALWAYS_ALLOWED || keyBytes <= keyBytesMax.getAsLong(),
        KvError.KEY_TOO_LONG);
  }

  private static void requireKey(ByteString key) {
    require(!key.isEmpty(), KvError.EMPTY_KEY);
  }

  private static void require(boolean condition, KvError error) {
    if (!condition) {
      throw error.exception();
    }
  }
}
