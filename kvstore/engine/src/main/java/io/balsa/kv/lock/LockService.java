package io.balsa.kv.lock;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.LockResponse;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.proto.lock.UnlockResponse;
import io.balsa.kv.watch.WatchHub;
import java.util.concurrent.CompletableFuture;

/**
 * The Lock service of the etcd v3 API. A lock is held until it is released or its lease expires. A client that was
 * paused for longer than the TTL no longer holds the lock but may still write to the resource that the lock protects.
 * To reject such writes, use the create revision of the client's key as a fencing token. Handlers run on event
 * loops and don't block.
 */
final class LockService {
  private final LocalKvClient kv;
  private final WatchHub hub;

  LockService(LocalKvClient kv, WatchHub hub) {
    this.kv = kv;
    this.hub = hub;
  }

  void serve(Handlers handlers) {
    handlers.unary(Rpc.LOCK, this::lock);
    handlers.unary(Rpc.UNLOCK, this::unlock);
  }

  private CompletableFuture<LockResponse> lock(LockRequest request, Call call) {
    LockQueueCall.Options options =
        new LockQueueCall.Options(request.getLease(), ByteString.EMPTY, false, KvError.LOCK_LOST);
    return new LockQueueCall<>(
            new LockQueue(kv.forCaller(call), request.getName()),
            call,
            hub,
            options,
            grant ->
                LockResponse.newBuilder()
                    .setHeader(grant.grantHeader())
                    .setKey(grant.ticket().key())
                    .build())
        .start();
  }

  /**
   * Deletes the key without checking that it belongs to a lock. Spares a key that is created after the call has ended: the
   * client may have repeated the call on another member, and acquired the lock again.
   */
  private CompletableFuture<UnlockResponse> unlock(UnlockRequest request, Call call) {
    LocalKvClient client = kv.forCaller(call);
    CompletableFuture<TxnResponse> deletion =
        client
            .currentRevision()
            .thenCompose(now -> client.txn(LockQueue.deleteIfCreatedBy(request.getKey(), now)));
    CompletableFuture<UnlockResponse> response =
        LockErrors.withoutCode(
            deletion.thenApply(
                deleted -> UnlockResponse.newBuilder().setHeader(deleted.getHeader()).build()));
    // Pass a cancellation on, so that the transaction doesn't start after the call has ended.
    var _ = response.whenComplete((sent, failure) -> deletion.cancel(false));
    return response;
  }
}
