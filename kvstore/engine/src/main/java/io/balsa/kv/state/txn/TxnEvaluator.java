package io.balsa.kv.state.txn;

import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.state.mvcc.MvccReader;

/** Executes transactions: selects and validates the branches first, then runs their operations. Not thread-safe. */
public final class TxnEvaluator {

  /** The operations of a transaction. Each operation sees the effects of the operations before it. */
  public interface Ops {
    RangeResponse range(RangeRequest request);

    PutResponse put(PutRequest request);

    DeleteRangeResponse deleteRange(DeleteRangeRequest request);

    /** The current revision, after the operations that have been executed so far. */
    long revision();
  }

  private final Ops ops;

  public TxnEvaluator(Ops ops) {
    this.ops = ops;
  }

  /** @throws io.balsa.kv.api.KvException if the transaction is rejected, before any operation is executed */
  public TxnResponse evaluate(TxnRequest txn, MvccReader before) {
    TxnResponse.Builder response = run(TxnPath.choose(txn, before));
    response.setHeader(ResponseHeader.newBuilder().setRevision(ops.revision()));
    return response.build();
  }

  /** Executes one level of the transaction. As in etcd, the header of a nested response is present but empty. */
  private TxnResponse.Builder run(TxnPath path) {
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(path.succeeded());
    response.setHeader(ResponseHeader.getDefaultInstance());
    int paths = 0;
    for (RequestOp op : path.ops()) {
      ResponseOp.Builder done = ResponseOp.newBuilder();
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> done.setResponseRange(ops.range(op.getRequestRange()));
        case REQUEST_PUT -> done.setResponsePut(ops.put(op.getRequestPut()));
        case REQUEST_DELETE_RANGE ->
            done.setResponseDeleteRange(ops.deleteRange(op.getRequestDeleteRange()));
        case REQUEST_TXN -> done.setResponseTxn(run(path.nested().get(paths++)));
        case REQUEST_NOT_SET ->
            throw new IllegalStateException("an empty operation passed validation");
      }
      response.addResponses(done);
    }
    return response;
  }
}
