package io.balsa.kv.client;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.raft.model.Bytes;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Consumer;

/**
 * A client of a cluster of Balsa or etcd, or of a member in the same JVM. Thread-safe. Methods that return a future don't
 * block.
 *
 * <pre>{@code
 * try (StoreClient client = StoreClient.builder(List.of("http://n1:2379", "http://n2:2379")).build()) {
 *   client.put("greeting", "hello").join();
 * }
 * }</pre>
 *
 * <p>The client uses one member until it is unavailable, and then the next. It repeats a call on the other members only if
 * the call had no effect or is idempotent. Calls fail with a {@link io.grpc.StatusRuntimeException} that has etcd's error
 * code and text. {@link StoreErrors#isOutcomeUnknown} tells whether a failed write may have been applied.
 *
 * <p>Reads are linearizable. Futures and listeners run on threads of the client, so they may block. Keys are UTF-8 text.
 * For everything else in the etcd v3 API, use the blocking stubs such as {@link #kv}, or {@link #channel}.
 */
public final class StoreClient implements AutoCloseable {
  /**
   * The deadline of a lease renewal if the client has no timeout. A member in this process responds earlier, with an error if
   * necessary.
   */
  private static final Duration RENEWAL_TIMEOUT = Duration.ofMinutes(1);

  private final ClusterChannel channel;
  private final List<ManagedChannel> connections;

  /** Renews the leases. Its thread starts with the first lease. */
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, StoreClient::timerThread);

  // The leases and watches that haven't ended.
  private final Set<Lease> leases = ConcurrentHashMap.newKeySet();
  private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

  /** @param connections the channels to close with the client */
  StoreClient(ClusterChannel channel, List<ManagedChannel> connections) {
    this.channel = channel;
    this.connections = connections;
  }

  private static Thread timerThread(Runnable task) {
    Thread thread = new Thread(task, "balsa-lease");
    thread.setDaemon(true);
    return thread;
  }

  /** @param endpoints client URLs or {@code host:port}, in the order in which they are tried */
  public static StoreClientBuilder builder(List<String> endpoints) {
    return new StoreClientBuilder(endpoints);
  }

  /** Returns a client of one member, without retries and timeouts. The caller closes the channel. */
  public static StoreClient of(Channel member) {
    var only = new MemberConnection(member.authority(), member, MemberConnection.Login.NONE);
    return new StoreClient(
        new ClusterChannel(List.of(only), Optional.empty(), false, Optional.empty()), List.of());
  }

  /**
   * Connects now, to the first member that serves clients, so that the first call needn't. Blocks.
   *
   * @param limit the time for each attempt
   * @return the failure of each endpoint if none responds, and otherwise nothing
   */
  public Map<String, Status> connect(Duration limit) throws InterruptedException {
    return channel.connect(limit);
  }

  /** Logs in now if the client has a user, so that the first call needn't. */
  public CompletableFuture<Void> logIn() {
    return channel.logIn();
  }

  /** Returns the channel for generated stubs. Its calls have the client's token, timeout and retries. */
  public Channel channel() {
    return channel;
  }

  public KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel);
  }

  public LeaseGrpc.LeaseBlockingStub leases() {
    return LeaseGrpc.newBlockingStub(channel);
  }

  public ClusterGrpc.ClusterBlockingStub cluster() {
    return ClusterGrpc.newBlockingStub(channel);
  }

  public MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return MaintenanceGrpc.newBlockingStub(channel);
  }

  public AuthGrpc.AuthBlockingStub auth() {
    return AuthGrpc.newBlockingStub(channel);
  }

  public AdminGrpc.AdminBlockingStub admin() {
    return AdminGrpc.newBlockingStub(channel);
  }

  /** Returns the current members of the cluster. Blocks. */
  public List<Member> members() {
    MemberListRequest request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return cluster().memberList(request).getMembersList();
  }

  /** Returns the status of the member in use. Blocks. */
  public StatusResponse status() {
    return maintenance().status(StatusRequest.getDefaultInstance());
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
    return UnaryResponseFuture.call(KVGrpc.newStub(channel)::put, putRequest(key, value, lease))
        .thenApply(done -> done.getHeader().getRevision());
  }

  static PutRequest putRequest(String key, Bytes value, long lease) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(value.asByteBuffer()))
        .setLease(lease)
        .build();
  }

  public CompletableFuture<Optional<KeyValue>> get(String key) {
    return range(KeySpan.of(key)).thenApply(found -> found.stream().findFirst());
  }

  /** Returns all keys with the prefix, in order. The empty prefix returns the whole store. */
  public CompletableFuture<List<KeyValue>> getPrefix(String prefix) {
    return range(KeySpan.ofPrefix(prefix));
  }

  private CompletableFuture<List<KeyValue>> range(KeySpan keys) {
    return UnaryResponseFuture.call(KVGrpc.newStub(channel)::range, keys.range().build())
        .thenApply(found -> found.getKvsList().stream().map(KeyValue::of).toList());
  }

  /**
   * Reads a range in the order of its keys, and blocks for the first page. The limit of the request is the size of this
   * page. Later pages grow to 1,000 keys or a few megabytes, which saves round trips.
   */
  public RangeScan scan(RangeRequest request) {
    return new RangeScan(kv(), request);
  }

  /** Deletes a key and returns whether it existed. */
  public CompletableFuture<Boolean> delete(String key) {
    return delete(KeySpan.of(key)).thenApply(deleted -> deleted > 0);
  }

  /** Deletes all keys with the prefix, and returns their number. The empty prefix deletes all keys of the store. */
  public CompletableFuture<Long> deletePrefix(String prefix) {
    return delete(KeySpan.ofPrefix(prefix));
  }

  private CompletableFuture<Long> delete(KeySpan keys) {
    return UnaryResponseFuture.call(KVGrpc.newStub(channel)::deleteRange, keys.delete().build())
        .thenApply(DeleteRangeResponse::getDeleted);
  }

  /** Creates a transaction, which has no effect until {@link Txn#commit}. */
  public Txn txn() {
    return new Txn(request -> UnaryResponseFuture.call(KVGrpc.newStub(channel)::txn, request));
  }

  /**
   * Watches a key. See {@link #watchPrefix}.
   *
   * @param fromRevision the first revision of interest, or 0 for all changes after this call has completed
   */
  public CompletableFuture<Watch> watch(
      String key, long fromRevision, Consumer<WatchEvent> listener) {
    return watch(KeySpan.of(key), fromRevision, listener);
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
    return watch(KeySpan.ofPrefix(prefix), fromRevision, listener);
  }

  private CompletableFuture<Watch> watch(
      KeySpan keys, long fromRevision, Consumer<WatchEvent> listener) {
    WatchCreateRequest create =
        keys.watch().setStartRevision(fromRevision).setPrevKv(true).setFragment(true).build();
    return start(
        new Watch(channel, create, (watch, response) -> deliver(watch, response, listener)));
  }

  private static void deliver(Watch watch, WatchResponse response, Consumer<WatchEvent> listener) {
    for (int i = 0; i < response.getEventsCount() && !watch.hasEnded(); i++) {
      listener.accept(WatchEvent.of(response.getEvents(i)));
    }
  }

  /**
   * Starts a watch with any options of the API. Blocks until a member has created it or it has failed; the queue reports a
   * failure. Set {@code fragment} to receive revisions of any size.
   */
  public WatchQueue watchQueue(WatchCreateRequest create) {
    WatchQueue queue = new WatchQueue(channel, create);
    var _ = start(queue.watch()).exceptionally(failure -> queue.watch()).join();
    return queue;
  }

  private CompletableFuture<Watch> start(Watch watch) {
    watches.add(watch);
    var _ = watch.ended().whenComplete((closed, failure) -> watches.remove(watch));
    return watch.start();
  }

  /** Grants a lease, which is renewed until it is closed. A TTL is rounded up to seconds. */
  public CompletableFuture<Lease> grantLease(Duration ttl) {
    long seconds = Math.max(1, ttl.plusSeconds(1).minusNanos(1).toSeconds());
    long requestedAt = System.nanoTime();
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(seconds).build();
    return UnaryResponseFuture.call(LeaseGrpc.newStub(channel)::leaseGrant, request)
        .thenApply(granted -> {
          Lease lease = new Lease(this, channel, timer, leases, granted, requestedAt);
          lease.start();
          return lease;
        });
  }

  /** Renews a lease once. If it doesn't exist, the TTL in the response is 0. */
  public CompletableFuture<LeaseKeepAliveResponse> renewLease(long id) {
    UnaryResponseFuture<LeaseKeepAliveResponse> response = new UnaryResponseFuture<>();
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(channel)
            .withDeadlineAfter(channel.timeout().orElse(RENEWAL_TIMEOUT))
            .leaseKeepAlive(response);
    requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    requests.onCompleted();
    return response.future();
  }

  /** Ends all watches and connections. Leases are lost, and expire after their TTL. Idempotent. */
  @Override
  public void close() {
    Status closed = Status.UNAVAILABLE.withDescription("the client is closed");
    List.copyOf(watches).forEach(watch -> watch.fail(closed.asRuntimeException()));
    connections.forEach(ManagedChannel::shutdownNow);
    timer.shutdownNow();
    List.copyOf(leases).forEach(Lease::lose);
  }
}
