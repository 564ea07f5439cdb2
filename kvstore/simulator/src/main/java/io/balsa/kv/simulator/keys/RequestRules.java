package io.balsa.kv.simulator.keys;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeRequest.SortOrder;
import io.balsa.kv.proto.RangeRequest.SortTarget;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.state.RequestModel;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** etcd's rules for the form of requests, written independently of the store's validator. Stateless. */
final class RequestRules {

  static final int TXN_OPS_MAX = 128;

  private RequestRules() {}

  /** Returns an error for each rule that a request breaks. The store must respond with one of them. */
  static Set<KvError> errors(Message request) {
    Set<KvError> errors = EnumSet.noneOf(KvError.class);
    check(
        request,
        TXN_OPS_MAX,
        (isBroken, error) -> {
          if (isBroken) {
            errors.add(error);
          }
        });
    return errors;
  }

  private static void check(Message request, int opsMax, BiConsumer<Boolean, KvError> rule) {
    if (request instanceof RangeRequest range) {
      rule.accept(range.getKey().isEmpty(), KvError.EMPTY_KEY);
      rule.accept(range.getSortOrder() == SortOrder.UNRECOGNIZED, KvError.INVALID_SORT_OPTION);
      rule.accept(range.getSortTarget() == SortTarget.UNRECOGNIZED, KvError.INVALID_SORT_OPTION);
    } else if (request instanceof PutRequest put) {
      rule.accept(put.getKey().isEmpty(), KvError.EMPTY_KEY);
      rule.accept(put.getIgnoreValue() && !put.getValue().isEmpty(), KvError.VALUE_PROVIDED);
      rule.accept(put.getIgnoreLease() && put.getLease() != 0, KvError.LEASE_PROVIDED);
    } else if (request instanceof DeleteRangeRequest delete) {
      rule.accept(delete.getKey().isEmpty(), KvError.EMPTY_KEY);
    } else if (request instanceof TxnRequest txn) {
      int ops =
          Math.max(txn.getCompareCount(), Math.max(txn.getSuccessCount(), txn.getFailureCount()));
      rule.accept(ops > opsMax, KvError.TOO_MANY_OPS);
      txn.getCompareList()
          .forEach(compare -> rule.accept(compare.getKey().isEmpty(), KvError.EMPTY_KEY));
      rule.accept(
          changesKeyTwice(txn.getSuccessList()) || changesKeyTwice(txn.getFailureList()),
          KvError.DUPLICATE_KEY);
      operations(txn).forEach(op -> check(op, opsMax - ops, rule));
    } else {
      rule.accept(request instanceof RequestOp, KvError.KEY_NOT_FOUND);
    }
  }

  private static boolean changesKeyTwice(List<RequestOp> branch) {
    List<List<Message>> leaves = branch.stream().map(op -> leaves(body(op))).toList();
    for (int i = 0; i < branch.size(); i++) {
      for (int j = 0; j < branch.size(); j++) {
        // A nested transaction may delete what an earlier one has put.
        boolean mayDelete = i < j && branch.get(i).hasRequestTxn() && branch.get(j).hasRequestTxn();
        for (Message leaf : leaves.get(i)) {
          if (i != j
              && leaf instanceof PutRequest put
              && changes(leaves.get(j), put.getKey(), mayDelete)) {
            return true;
          }
        }
      }
    }
    return false;
  }

  private static boolean changes(List<Message> ops, ByteString key, boolean mayDelete) {
    for (Message op : ops) {
      if (op instanceof PutRequest put
          ? put.getKey().equals(key)
          : !mayDelete && op instanceof DeleteRangeRequest delete && covers(delete, key)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a deletion conflicts with a put of this key. Like etcd's check, it ignores ranges without an end. */
  private static boolean covers(DeleteRangeRequest delete, ByteString key) {
    return !delete.getRangeEnd().equals(KeySpan.ZERO)
        && RequestModel.contains(key, delete.getKey(), delete.getRangeEnd());
  }

  /** Returns whether a request may be answered from an outdated state. */
  static boolean isSerializable(Message request) {
    List<Message> ops = request instanceof TxnRequest txn ? operations(txn) : List.of(request);
    return ops.stream().allMatch(op -> op instanceof RangeRequest range && range.getSerializable());
  }

  private static List<Message> leaves(Message request) {
    return request instanceof TxnRequest txn
        ? operations(txn).stream().flatMap(op -> leaves(op).stream()).toList()
        : List.of(request);
  }

  private static List<Message> operations(TxnRequest txn) {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
        .map(RequestRules::body)
        .toList();
  }

  private static Message body(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_RANGE -> op.getRequestRange();
      case REQUEST_PUT -> op.getRequestPut();
      case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange();
      case REQUEST_TXN -> op.getRequestTxn();
      case REQUEST_NOT_SET -> op;
    };
  }
}
