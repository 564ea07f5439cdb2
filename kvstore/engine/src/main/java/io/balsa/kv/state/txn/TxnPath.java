package io.balsa.kv.state.txn;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.range.RangeQuery;
import java.util.ArrayList;
import java.util.List;

/**
 * The selected branches of a transaction and of its nested transactions. All branches are selected and validated
 * against the state before the transaction, so the transaction's own writes can't influence the selection. Immutable.
 *
 * @param succeeded whether all compares hold
 * @param nested the paths of the nested transactions among {@code ops}, in order
 */
record TxnPath(boolean succeeded, List<RequestOp> ops, List<TxnPath> nested) {

  /**
   * @throws io.balsa.kv.api.KvException if a compare or an operation of a selected branch is invalid; the transaction
   *     then has no effect
   */
  static TxnPath choose(TxnRequest txn, MvccReader before) {
    TxnPath path = compare(txn, before);
    path.check(before);
    return path;
  }

  private static TxnPath compare(TxnRequest txn, MvccReader before) {
    boolean succeeded = true;
    for (Compare compare : txn.getCompareList()) {
      if (!CompareEvaluator.holds(compare, before)) {
        succeeded = false;
        break;
      }
    }
    List<RequestOp> ops = succeeded ? txn.getSuccessList() : txn.getFailureList();
    List<TxnPath> nested = new ArrayList<>();
    for (RequestOp op : ops) {
      if (op.hasRequestTxn()) {
        nested.add(compare(op.getRequestTxn(), before));
      }
    }
    return new TxnPath(succeeded, ops, nested);
  }

  private void check(MvccReader before) {
    int paths = 0;
    for (RequestOp op : ops) {
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> {
          RangeQuery.check(op.getRequestRange());
          before.ensureReadableInTxn(op.getRequestRange().getRevision());
        }
        case REQUEST_PUT -> WriteValidator.check(op.getRequestPut(), before);
        case REQUEST_DELETE_RANGE -> WriteValidator.check(op.getRequestDeleteRange());
        case REQUEST_TXN -> nested.get(paths++).check(before);
        case REQUEST_NOT_SET -> throw KvError.KEY_NOT_FOUND.exception();
      }
    }
  }
}
