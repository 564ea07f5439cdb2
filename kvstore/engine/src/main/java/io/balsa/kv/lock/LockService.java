package io.balsa.kv.lock;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.lock.LockGrpc;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.LockResponse;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.proto.lock.UnlockResponse;
import io.balsa.kv.rpc.UnaryReply;
import io.balsa.kv.watch.WatchHub;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/**
 * The Lock service of the etcd v3 API. A lock is held until it is released or its lease expires. A client that was
 * paused for longer than the TTL no longer holds the lock but may still write to the resource that the lock protects.
 * To reject such writes, use the create revision of the client's key as a fencing token. Handlers run on gRPC's event
 * loops and don't block.
 */
public final class LockService extends LockGrpc.LockImplBase {
  private final LocalKvClient kv;
  private final WatchHub hub;

  public LockService(LocalKvClient kv, WatchHub hub) {
    this.kv = kv;
    this.hub = hub;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
    LockQueueCall.Options options =
        new LockQueueCall.Options(request.getLease(), ByteString.EMPTY, false, KvError.LOCK_LOST);
    LockQueueCall<LockResponse> call =
        new LockQueueCall<>(
            new LockQueue(kv.forCaller(), request.getName()),
            hub,
            options,
            grant ->
                LockResponse.newBuilder()
                    .setHeader(grant.grantHeader())
                    .setKey(grant.ticket().key())
                    .build());
    UnaryReply.send(observer, call.start());
  }

  /**
   * Deletes the key without checking that it belongs to a lock. Spares a key that is created after the call has ended: the
   * client may have repeated the call on another member, and acquired the lock again.
   */
  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
    LocalKvClient client = kv.forCaller();
    CompletableFuture<TxnResponse> deletion =
        client
            .currentRevision()
            .thenCompose(now -> client.txn(LockQueue.deleteIfCreatedBy(request.getKey(), now)));
    CompletableFuture<UnlockResponse> response =
        LockErrors.withoutCode(
            deletion.thenApply(
                deleted -> UnlockResponse.newBuilder().setHeader(deleted.getHeader()).build()));
    // A cancelled future doesn't start its transaction.
    var unused = response.whenComplete((sent, failure) -> deletion.cancel(false));
    UnaryReply.send(observer, response);
  }
}
