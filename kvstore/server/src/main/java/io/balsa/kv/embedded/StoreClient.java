package io.balsa.kv.embedded;

import io.balsa.kv.embedded.Requests.Keys;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.raft.model.Bytes;
import io.grpc.Channel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Consumer;

/**
 * A client of a member in the same JVM. Its calls need no network. Thread-safe; no method blocks.
 *
 * <p>Reads are linearizable. Futures and listeners run on threads of the client, so they may block. Futures fail with a
 * {@link io.grpc.StatusRuntimeException} that has etcd's error code and text. If a write fails with
 * {@code UNAVAILABLE}, it may still have been applied.
 *
 * <p>Keys are UTF-8 text. For everything else in the etcd v3 API, use the generated stubs with {@link #channel}, for
 * example {@code KVGrpc.newBlockingStub(client.channel())}.
 */
public final class StoreClient {
  private final Channel channel;
  private final KVGrpc.KVStub kv;

  /** Renews the leases. Its thread starts with the first lease. */
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory("balsa-lease", true));

  /** The leases that haven't ended. */
  private final Set<Lease> leases = ConcurrentHashMap.newKeySet();

  StoreClient(Channel channel) {
    this.channel = channel;
    this.kv = KVGrpc.newStub(channel);
  }

  /** Returns the channel for generated stubs. It is closed with the member. */
  public Channel channel() {
    return channel;
  }

  /** Writes a key and returns the revision of the write. */
  public CompletableFuture<Long> put(String key, String value) {
    return put(key, Bytes.utf8(value), 0);
  }

  /** Writes a key and returns the revision of the write. */
  public CompletableFuture<Long> put(String key, Bytes value) {
    return put(key, value, 0);
  }

  /** Writes a key that is deleted when the lease ends, and returns the revision of the write. */
  public CompletableFuture<Long> put(String key, String value, Lease lease) {
    return put(key, Bytes.utf8(value), lease.id());
  }

  private CompletableFuture<Long> put(String key, Bytes value, long lease) {
    UnaryResponseFuture<PutResponse> response = new UnaryResponseFuture<>();
    kv.put(Requests.put(key, value, lease), response);
    return response.future().thenApply(done -> done.getHeader().getRevision());
  }

  public CompletableFuture<Optional<KeyValue>> get(String key) {
    return range(Keys.one(key)).thenApply(found -> found.stream().findFirst());
  }

  /** Returns all keys with the prefix, in order. The empty prefix returns the whole store. */
  public CompletableFuture<List<KeyValue>> getPrefix(String prefix) {
    return range(Keys.withPrefix(prefix));
  }

  private CompletableFuture<List<KeyValue>> range(Keys keys) {
    UnaryResponseFuture<RangeResponse> response = new UnaryResponseFuture<>();
    kv.range(Requests.range(keys), response);
    return response
        .future()
        .thenApply(found -> found.getKvsList().stream().map(KeyValue::of).toList());
  }

  /** Deletes a key and returns whether it existed. */
  public CompletableFuture<Boolean> delete(String key) {
    return delete(Keys.one(key)).thenApply(deleted -> deleted > 0);
  }

  /** Deletes all keys with the prefix, and returns their number. The empty prefix deletes all keys of the store. */
  public CompletableFuture<Long> deletePrefix(String prefix) {
    return delete(Keys.withPrefix(prefix));
  }

  private CompletableFuture<Long> delete(Keys keys) {
    UnaryResponseFuture<DeleteRangeResponse> response = new UnaryResponseFuture<>();
    kv.deleteRange(Requests.delete(keys), response);
    return response.future().thenApply(DeleteRangeResponse::getDeleted);
  }

  /** Creates a transaction, which has no effect until {@link Txn#commit}. */
  public Txn txn() {
    return new Txn(
        request -> {
          UnaryResponseFuture<io.balsa.kv.proto.TxnResponse> response = new UnaryResponseFuture<>();
          kv.txn(request, response);
          return response.future();
        });
  }

  /**
   * Watches a key. See {@link #watchPrefix}.
   *
   * @param fromRevision the first revision of interest, or 0 for all changes after this call has completed
   */
  public CompletableFuture<Watch> watch(
      String key, long fromRevision, Consumer<WatchEvent> listener) {
    return watch(Keys.one(key), fromRevision, listener);
  }

  /**
   * Watches all keys with the prefix. The listener receives every change once, in the order of the revisions, also
   * during changes of the leader. To miss nothing after a read, pass the next revision.
   *
   * <p>If {@code fromRevision} has been compacted, {@link Watch#ended} fails with {@code OUT_OF_RANGE}.
   *
   * @param fromRevision the first revision of interest, or 0 for all changes after this call has completed
   * @param listener called by one thread at a time. While it blocks, later events wait in the store
   */
  public CompletableFuture<Watch> watchPrefix(
      String prefix, long fromRevision, Consumer<WatchEvent> listener) {
    return watch(Keys.withPrefix(prefix), fromRevision, listener);
  }

  private CompletableFuture<Watch> watch(
      Keys keys, long fromRevision, Consumer<WatchEvent> listener) {
    WatchCreateRequest create =
        WatchCreateRequest.newBuilder()
            .setKey(keys.from())
            .setRangeEnd(keys.end())
            .setStartRevision(fromRevision)
            .setPrevKv(true)
            .build();
    return Watch.open(channel, create, listener);
  }

  /** Grants a lease, which is renewed until it is closed. A TTL is rounded up to seconds. */
  public CompletableFuture<Lease> grantLease(Duration ttl) {
    long seconds = Math.max(1, ttl.plusSeconds(1).minusNanos(1).toSeconds());
    long requestedAt = System.nanoTime();
    UnaryResponseFuture<LeaseGrantResponse> response = new UnaryResponseFuture<>();
    LeaseGrpc.newStub(channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).build(), response);
    return response
        .future()
        .thenApply(
            granted -> {
              Lease lease = new Lease(channel, timer, leases, granted, requestedAt);
              lease.start();
              return lease;
            });
  }

  /** Stops the renewal of leases. Called after the channel was closed. */
  void close() {
    timer.shutdownNow();
    List.copyOf(leases).forEach(Lease::lose);
  }
}
