package io.balsa.kv.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.load.KeyPrefixes;
import io.balsa.kv.load.LoadMeter;
import io.balsa.kv.load.Usage;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.ProclaimRequest;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.rpc.ClientId;

/**
 * Reports the messages of one call to the {@link LoadMeter}. A single request counts when its call closes, because only then is it
 * known whether a limit has refused it. The messages of streams count at once. Thread-safe.
 */
public final class CallUsage {
  private final LoadMeter meter;
  private final Rpc rpc;
  private volatile Request single = Request.NONE;
  private volatile int responseBytes;

  private record Request(ByteString key, boolean isWrite, int bytes) {
    static final Request NONE = new Request(ByteString.EMPTY, false, 0);
  }

  public CallUsage(LoadMeter meter, Rpc rpc) {
    this.meter = meter;
    this.rpc = rpc;
  }

  /** Notes the only request of a call, before it is checked. */
  public void onSingleRequest(Message request, int bytes) {
    // Copy the start of the key, because the key itself may keep a large request in memory.
    single =
        new Request(
            KeyPrefixes.copyOf(keyOf(request), KeyPrefixes.BYTES_MAX), isWrite(request), bytes);
  }

  /** Counts a request that a stream has accepted. */
  void onStreamedRequest(ClientId client, Message request) {
    meter.add(client, keyOf(request), Usage.read(0));
  }

  public void onResponse(ClientId client, Object response, int bytes) {
    if (rpc.isUnary()) {
      responseBytes = bytes;
    } else if (response instanceof WatchResponse watch && watch.getEventsCount() > 0) {
      meter.add(client, watch.getEvents(0).getKv().getKey(), Usage.streamed(bytes));
    } else {
      meter.add(client, single.key, Usage.streamed(bytes));
    }
  }

  public void onClose(ClientId client, boolean isRejected) {
    Request request = single;
    if (isRejected) {
      meter.add(client, request.key, Usage.REJECTION);
    } else if (request.isWrite) {
      meter.add(client, request.key, Usage.write(request.bytes, responseBytes));
    } else {
      meter.add(client, request.key, Usage.read(responseBytes));
    }
  }

  private boolean isWrite(Message request) {
    return switch (rpc) {
      case PUT,
          DELETE_RANGE,
          COMPACT,
          LEASE_GRANT,
          LEASE_REVOKE,
          LOCK,
          UNLOCK,
          CAMPAIGN,
          PROCLAIM,
          RESIGN ->
          true;
      case TXN -> rank(mainOperation((TxnRequest) request)) > 0;
      default -> false;
    };
  }

  private ByteString keyOf(Message request) {
    return switch (rpc) {
      case RANGE, RANGE_STREAM -> ((RangeRequest) request).getKey();
      case PUT -> ((PutRequest) request).getKey();
      case DELETE_RANGE -> ((DeleteRangeRequest) request).getKey();
      case TXN -> mainKey((TxnRequest) request);
      case WATCH -> ((WatchRequest) request).getCreateRequest().getKey();
      case LOCK -> ((LockRequest) request).getName();
      case UNLOCK -> ((UnlockRequest) request).getKey();
      case CAMPAIGN -> ((CampaignRequest) request).getName();
      case PROCLAIM -> ((ProclaimRequest) request).getLeader().getKey();
      case RESIGN -> ((ResignRequest) request).getLeader().getKey();
      case LEADER, OBSERVE -> ((LeaderRequest) request).getName();
      default -> ByteString.EMPTY;
    };
  }

  private static ByteString mainKey(TxnRequest txn) {
    RequestOp main = mainOperation(txn);
    return switch (main.getRequestCase()) {
      case REQUEST_PUT -> main.getRequestPut().getKey();
      case REQUEST_DELETE_RANGE -> main.getRequestDeleteRange().getKey();
      case REQUEST_RANGE -> main.getRequestRange().getKey();
      default -> txn.getCompareCount() > 0 ? txn.getCompare(0).getKey() : ByteString.EMPTY;
    };
  }

  /**
   * Returns the operation that represents a transaction in the load report: the largest put, or else the first deletion, or else
   * the first range.
   */
  private static RequestOp mainOperation(TxnRequest txn) {
    RequestOp main = RequestOp.getDefaultInstance();
    int successes = txn.getSuccessCount();
    for (int i = 0; i < successes + txn.getFailureCount(); i++) {
      RequestOp op = i < successes ? txn.getSuccess(i) : txn.getFailure(i - successes);
      RequestOp leaf = op.hasRequestTxn() ? mainOperation(op.getRequestTxn()) : op;
      main = rank(leaf) > rank(main) ? leaf : main;
    }
    return main;
  }

  private static int rank(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_PUT -> 2 + op.getRequestPut().getValue().size();
      case REQUEST_DELETE_RANGE -> 1;
      case REQUEST_RANGE -> 0;
      default -> -1;
    };
  }
}
