package io.balsa.kv.state.txn;

import io.balsa.kv.model.ResultMemory;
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

  /** The limit for the values that a transaction copies, which no quota sees in advance. It must be equal on all members. */
  private static final long COPIED_BYTES_MAX = 16 << 20;

  private final Ops ops;
  private final ResultMemory scans;
  private final long copiedBytesMax;

  private TxnEvaluator(Ops ops, ResultMemory scans, long copiedBytesMax) {
    this.ops = ops;
    this.scans = scans;
    this.copiedBytesMax = copiedBytesMax;
  }

  /** @param scans is told of each row that a compare visits, and may end the read */
  public static TxnEvaluator ofRead(Ops ops, ResultMemory scans) {
    return new TxnEvaluator(ops, scans, 0);
  }

  /** @param isFromEtcd whether etcd has accepted the command, so that only etcd's rules may refuse it */
  public static TxnEvaluator ofCommand(Ops ops, boolean isFromEtcd) {
    return new TxnEvaluator(
        ops, ResultMemory.UNLIMITED, isFromEtcd ? Long.MAX_VALUE : COPIED_BYTES_MAX);
  }

  /** @throws io.balsa.kv.api.KvException if the transaction is rejected, before any operation is executed */
  public TxnResponse evaluate(TxnRequest txn, MvccReader before) {
    TxnPath path = TxnPath.choose(txn, before, scans);
    path.checkCopies(before, copiedBytesMax);
    TxnResponse.Builder response = run(path);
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
