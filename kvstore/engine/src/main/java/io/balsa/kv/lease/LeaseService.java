package io.balsa.kv.lease;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.BidiCall;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseLeasesResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseRevokeResponse;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.request.UnappliedCommands;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.LeaseView;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The Lease service of the etcd v3 API. Grants and revocations are replicated through the Raft log. The leader's
 * {@link Lessor} answers renewals and TTL queries. Handlers run on event loops and don't block.
 */
public final class LeaseService {
  /** The TTL by which etcd's API reports that a lease has ended or never existed. */
  private static final long TTL_OF_UNKNOWN_LEASE = -1;

  /** The estimated heap size of a lease while a list of leases is read, sorted and sent. */
  private static final int LISTED_LEASE_BYTES = 200;

  private final RequestRouter router;
  private final Lessor lessor;
  private final LeaseView leases;
  private final LeaseConfig config;
  private final LongSupplier currentRevision;
  private final Scheduler reads;
  private final Function<Runnable, CompletableFuture<Void>> checks;
  private final LeaseLimit limit;
  private final UnappliedCommands grants;
  private final Supplier<AuthState> auth;
  private final LeaderForwarder forwarder;
  private final RandomGenerator random;
  private final Set<StreamCall<?>> streams = Collections.synchronizedSet(new LinkedHashSet<>());
  private volatile boolean stopping;

  public record Parts(
      RequestRouter router,
      Lessor lessor,
      LeaseView leases,
      LongSupplier currentRevision,
      PeerCalls peers,
      RandomGenerator random,
      Scheduler reads,
      Function<Runnable, CompletableFuture<Void>> checks,
      LeaseLimit limit,
      Supplier<AuthState> auth) {}

  public LeaseService(Parts parts, LeaseConfig config) {
    this.router = parts.router();
    this.lessor = parts.lessor();
    this.leases = parts.leases();
    this.currentRevision = parts.currentRevision();
    this.config = config;
    this.reads = parts.reads();
    this.checks = parts.checks();
    this.limit = parts.limit();
    this.auth = parts.auth();
    this.forwarder = new LeaderForwarder(parts.peers(), router, limit::forwardedCallsMax);
    this.grants = new UnappliedCommands(router::readBarrier, KvError.TOO_MANY_REQUESTS::exception);
    this.random = parts.random();
  }

  void serve(Handlers handlers) {
    handlers.unary(Rpc.LEASE_GRANT, this::leaseGrant);
    handlers.unary(Rpc.LEASE_REVOKE, this::leaseRevoke);
    handlers.unary(Rpc.LEASE_TIME_TO_LIVE, this::leaseTimeToLive);
    handlers.unary(Rpc.LEASE_LEASES, this::leaseLeases);
    handlers.bidi(Rpc.LEASE_KEEP_ALIVE, this::leaseKeepAlive);
  }

  /** Answers the calls that other members forward to this one. The node must be open. */
  void servePeers() {
    forwarder.serve(PeerMethod.RENEW_LEASE, this::renewLocally, lessor::onRenewalRefused);
    forwarder.serve(PeerMethod.TIME_TO_LIVE, this::timeToLiveLocally, () -> {});
  }

  /** Must be called after each leader change. */
  void onLeaderChange() {
    forwarder.onLeaderChange();
  }

  private CompletableFuture<LeaseGrantResponse> leaseGrant(LeaseGrantRequest request, Call call) {
    return grant(request, call.command().build());
  }

  /** Grants a lease on behalf of the user in {@code origin}, a command without a body. Also used by other services of this member. */
  public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request, KvCommand origin) {
    if (request.getTTL() > LeaseConfig.TTL_SECONDS_MAX) {
      return CompletableFuture.failedFuture(KvError.LEASE_TTL_TOO_LARGE.exception());
    }
    if (!limit.allowsAnother()) {
      return CompletableFuture.failedFuture(KvError.TOO_MANY_LEASES.exception());
    }
    boolean isIdGenerated = request.getID() == 0;
    LeaseGrantRequest.Builder grant =
        request.toBuilder().setTTL(Math.max(request.getTTL(), config.ttlSecondsMin()));
    if (isIdGenerated) {
      grant.setID(random.nextLong(1, Long.MAX_VALUE));
    }
    return grants
        .tryPropose(
            1,
            limit.grantsMax(),
            () -> router.propose(origin.toBuilder().setLeaseGrant(grant), this::granted))
        .exceptionallyCompose(failure ->
            isIdGenerated && isLeaseExists(failure)
                ? grant(request, origin)
                : CompletableFuture.failedFuture(failure));
  }

  private LeaseGrantResponse granted(KvResult result) {
    LeaseGrantResponse response = CommandResults.of(result, LeaseGrantResponse.class);
    return response.toBuilder().setHeader(withMember(response.getHeader())).build();
  }

  private static boolean isLeaseExists(Throwable failure) {
    return KvException.unwrap(failure) instanceof KvException kv
        && kv.error() == KvError.LEASE_EXISTS;
  }

  private CompletableFuture<LeaseRevokeResponse> leaseRevoke(
      LeaseRevokeRequest request, Call call) {
    return router.propose(
        call.command().setLeaseRevoke(request),
        result -> {
          LeaseRevokeResponse response = CommandResults.of(result, LeaseRevokeResponse.class);
          return response.toBuilder().setHeader(withMember(response.getHeader())).build();
        });
  }

  private void leaseKeepAlive(BidiCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call) {
    streams.add(call);
    call.onEnd(() -> streams.remove(call));
    if (stopping) {
      throw KvError.SERVER_STOPPED.exception();
    }
    KeepAliveStream.start(call, request -> keepAlive(request, call));
  }

  /** Ends all current and future keep-alive streams with a "server stopped" error. */
  public void endStreams() {
    stopping = true; // Set first: a concurrent call adds its stream and then checks this flag.
    List.copyOf(streams).forEach(call -> call.fail(KvError.SERVER_STOPPED.exception()));
  }

  private CompletableFuture<LeaseKeepAliveResponse> keepAlive(
      LeaseKeepAliveRequest request, Call call) {
    ResponseHeader header = header();
    return forwarder
        .call(PeerMethod.RENEW_LEASE, this::renewLocally, request, call.caller())
        .thenApply(response -> response.toBuilder().setHeader(header).build());
  }

  private CompletableFuture<LeaseKeepAliveResponse> renewLocally(
      LeaseKeepAliveRequest request, @Nullable Caller caller) {
    long id = request.getID();
    return lessor
        .renew(id, caller == null ? "" : caller.getUser(), () -> authorizeRenewal(id, caller))
        .thenApply(ttl -> LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(ttl).build());
  }

  /** Checks that the caller may renew a lease. Like a revocation, this requires write access to all keys of the lease. */
  private CompletableFuture<Void> authorizeRenewal(long lease, @Nullable Caller caller) {
    Optional<KvError> refusal = leases.renewalRefusal();
    if (refusal.isPresent()) {
      return CompletableFuture.failedFuture(refusal.get().exception());
    }
    Permissions access = Permissions.of(auth.get(), caller);
    if (access.isRoot()) {
      return CompletableFuture.completedFuture(null);
    }
    return checks.apply(() -> leases.checkKeys(lease, access::writeKeys));
  }

  private CompletableFuture<LeaseTimeToLiveResponse> leaseTimeToLive(
      LeaseTimeToLiveRequest request, Call call) {
    Caller caller = call.caller();
    return forwarder
        .call(PeerMethod.TIME_TO_LIVE, this::timeToLiveLocally, request, caller)
        .thenCompose(ttl ->
            request.getKeys() && ttl.getTTL() >= 0
                ? withKeys(ttl, call)
                : CompletableFuture.completedFuture(ttl))
        .thenApply(response -> response.toBuilder().setHeader(header()).build());
  }

  private CompletableFuture<LeaseTimeToLiveResponse> timeToLiveLocally(
      LeaseTimeToLiveRequest request, @Nullable Caller caller) {
    LeaseTimeToLiveResponse.Builder response =
        LeaseTimeToLiveResponse.newBuilder().setID(request.getID()).setTTL(TTL_OF_UNKNOWN_LEASE);
    return lessor
        .timeToLive(request.getID())
        .thenApply(ttl -> {
          var _ = Permissions.of(auth.get(), caller); // Throws unless the user is valid.
          ttl.ifPresent(
              t -> response.setTTL(t.remainingSeconds()).setGrantedTTL(t.grantedSeconds()));
          return response.build();
        });
  }

  /** Adds the keys from this member's state, so that responses between members stay small. */
  private CompletableFuture<LeaseTimeToLiveResponse> withKeys(
      LeaseTimeToLiveResponse ttl, Call call) {
    Function<ResultMemory, LeaseTimeToLiveResponse> query =
        result ->
            ttl.toBuilder().addAllKeys(readableKeys(ttl.getID(), call.caller(), result)).build();
    return router.readBarrier().thenCompose(passed -> read(call, query));
  }

  private List<ByteString> readableKeys(long lease, @Nullable Caller caller, ResultMemory memory) {
    List<ByteString> keys = leases.keys(lease, memory);
    Permissions access = Permissions.of(auth.get(), caller);
    keys.forEach(key -> access.read(key, ByteString.EMPTY));
    return keys;
  }

  /** Runs a query on a read thread, because reading many leases or keys would block an event loop for too long. */
  private <T> CompletableFuture<T> read(Call call, Function<ResultMemory, T> query) {
    CompletableFuture<T> response = new CompletableFuture<>();
    reads.read(call.client(), call.memory(), response, query);
    return response;
  }

  private CompletableFuture<LeaseLeasesResponse> leaseLeases(
      LeaseLeasesRequest request, Call call) {
    Caller caller = call.caller();
    return read(call, result -> list(caller, result));
  }

  /**
   * Lists all leases, sorted by remaining TTL if this member leads. The user must have permission to read every key attached to a
   * lease.
   */
  private LeaseLeasesResponse list(@Nullable Caller caller, ResultMemory memory) {
    LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder().setHeader(header());
    List<LeaseRecord> all = leases.all(memory, LISTED_LEASE_BYTES);
    Permissions access = Permissions.of(auth.get(), caller); // At least as new as the leases.
    for (LeaseRecord lease : lessor.sortByExpiry(all)) {
      if (!access.isRoot()) {
        leases.checkKeys(lease.id(), access::readKeys);
      }
      response.addLeases(LeaseStatus.newBuilder().setID(lease.id()));
    }
    return response.build();
  }

  private ResponseHeader header() {
    return router.header(currentRevision.getAsLong()).build();
  }

  private ResponseHeader withMember(ResponseHeader revisionOnly) {
    return router.header(revisionOnly.getRevision()).build();
  }
}
