package io.balsa.kv.lease;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.NoResponseException;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.request.Replica;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.request.TryAgainException;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.ConcurrencyLimit;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs idempotent calls on the leader: locally if this member leads, otherwise over the peer connection. Retries while
 * no leader is available, until the request times out. As in etcd, the error is then NO_LEADER if this member knows no
 * leader. Thread-safe; never blocks.
 */
final class LeaderForwarder {
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);

  private final PeerCalls peers;
  private final Replica replica;
  private final RequestRouter router;
  private final LongSupplier servedMax;

  /** The forwarded calls in flight, with the members that they were sent to. */
  private final Map<CompletableFuture<?>, NodeId> inFlight =
      Collections.synchronizedMap(new LinkedHashMap<>());

  /** @param servedMax the number of forwarded calls of each method in progress, beyond which the other members must retry */
  LeaderForwarder(PeerCalls peers, RequestRouter router, LongSupplier servedMax) {
    this.servedMax = servedMax;
    this.peers = peers;
    this.replica = router.replica();
    this.router = router;
  }

  /** Answers forwarded calls. They aren't forwarded again, because members may disagree about the leader. */
  <Q extends Message, R extends Message> void serve(
      PeerMethod<Q, R> method, PeerCalls.Handler<Q, R> local, Runnable onRefusal) {
    ConcurrencyLimit served =
        new ConcurrencyLimit(
            servedMax,
            () -> {
              onRefusal.run();
              return new CallException(Code.UNAVAILABLE, "too many forwarded calls");
            });
    peers.serve(
        method,
        (request, caller) ->
            served.admit(() ->
                ifTransient(
                    local.handle(request, caller),
                    () -> failedFuture(KvError.LEADER_CHANGED.exception()))));
  }

  /** @param local runs the call on this member; fails with NOT_LEADER or LEADER_CHANGED if this member doesn't lead */
  <Q extends Message, R extends Message> CompletableFuture<R> call(
      PeerMethod<Q, R> method, PeerCalls.Handler<Q, R> local, Q request, @Nullable Caller caller) {
    Supplier<CompletableFuture<R>> remote =
        () -> forward(leader -> peers.call(leader, method, request, caller, router.timeout()));
    return router.retrying(RETRY_DELAY, () -> ifTransient(local.handle(request, caller), remote));
  }

  private <R> CompletableFuture<R> forward(Function<NodeId, CompletableFuture<R>> send) {
    NodeId leader = replica.leader().orElse(null);
    if (leader == null || leader.equals(replica.status().self())) {
      return failedFuture(new TryAgainException(KvError.NO_LEADER));
    }
    CompletableFuture<R> call = send.apply(leader);
    inFlight.put(call, leader);
    abandonIfDeposed(call, leader); // The leader may have changed before the call was registered.
    var _ = call.whenComplete((value, failure) -> inFlight.remove(call));
    return ifTransient(call, () -> failedFuture(new TryAgainException(KvError.TIMEOUT)));
  }

  /** Repeats the calls that wait for a former leader, which may be unreachable. Must be called after each leader change. */
  void onLeaderChange() {
    Map<CompletableFuture<?>, NodeId> calls;
    synchronized (inFlight) {
      calls = new LinkedHashMap<>(inFlight);
    }
    calls.forEach(this::abandonIfDeposed);
  }

  private void abandonIfDeposed(CompletableFuture<?> call, NodeId receiver) {
    if (!replica.leader().equals(Optional.of(receiver))) {
      call.completeExceptionally(KvError.LEADER_CHANGED.exception());
    }
  }

  private static <R> CompletableFuture<R> ifTransient(
      CompletableFuture<R> call, Supplier<CompletableFuture<R>> fallback) {
    return call.exceptionallyCompose(failure -> isTransient(failure) ? fallback.get() : call);
  }

  private static boolean isTransient(Throwable failure) {
    Throwable cause = KvException.unwrap(failure);
    if (cause instanceof KvException kv) {
      return kv.error() == KvError.NOT_LEADER || kv.error() == KvError.LEADER_CHANGED;
    }
    return cause instanceof NoResponseException
        || (cause instanceof CallException remote && remote.status().code() == Code.UNAVAILABLE);
  }
}
