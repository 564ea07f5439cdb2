package io.balsa.examples.chaos.model;

import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.KVGrpc.KVBlockingStub;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import java.util.List;
import java.util.stream.Stream;

/**
 * A request of the KV service. The checkers see each request and response as a transaction. Immutable.
 *
 * @param isSingle whether the only operation is sent as a Put, DeleteRange or Range, instead of a Txn
 */
public record KvRequest(TxnRequest txn, boolean isSingle) {
  public static KvRequest of(RequestOp op) {
    return new KvRequest(TxnRequest.newBuilder().addSuccess(op).build(), true);
  }

  public static KvRequest txn(
      List<Compare> compares, List<RequestOp> then, List<RequestOp> otherwise) {
    var txn = TxnRequest.newBuilder().addAllCompare(compares);
    return new KvRequest(txn.addAllSuccess(then).addAllFailure(otherwise).build(), false);
  }

  /** Makes the call without retries. */
  public TxnResponse send(KVBlockingStub kv) {
    if (!isSingle) {
      return kv.txn(txn);
    }
    RequestOp op = txn.getSuccess(0);
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(true);
    ResponseOp.Builder result = response.addResponsesBuilder();
    ResponseHeader header =
        switch (op.getRequestCase()) {
          case REQUEST_PUT ->
              result.setResponsePut(kv.put(op.getRequestPut())).getResponsePut().getHeader();
          case REQUEST_RANGE ->
              result
                  .setResponseRange(kv.range(op.getRequestRange()))
                  .getResponseRange()
                  .getHeader();
          default ->
              result
                  .setResponseDeleteRange(kv.deleteRange(op.getRequestDeleteRange()))
                  .getResponseDeleteRange()
                  .getHeader();
        };
    return response.setHeader(header).build();
  }

  /** Returns whether the request can't change anything. */
  public boolean isReadOnly() {
    return operations().allMatch(RequestOp::hasRequestRange);
  }

  /** Returns whether this is a read of the member's own, possibly stale, data. */
  public boolean isSerializable() {
    return isSingle && txn.getSuccess(0).getRequestRange().getSerializable();
  }

  /** Returns all values that the request may put. */
  public List<String> values() {
    return operations()
        .filter(RequestOp::hasRequestPut)
        .map(op -> op.getRequestPut().getValue().toStringUtf8())
        .toList();
  }

  private Stream<RequestOp> operations() {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream());
  }
}
