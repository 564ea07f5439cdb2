package io.balsa.kv.request;

import io.balsa.kv.rpc.DeferredCall;
import io.balsa.raft.NodeStatus;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Keeps client calls away from the state until this process has caught up with a leader for the first time. Before
 * that, the state can be older than what clients have seen, and can lack the users and roles. The gate holds a call
 * briefly, and then refuses it with UNAVAILABLE. Thread-safe; doesn't block.
 */
public final class ReadinessGate implements ServerInterceptor {
  /** The prefix of the health and reflection services, which don't read the state. */
  private static final String GRPC_SERVICES = "grpc.";

  /** Long enough for an election, so that a client may call a member as soon as its port is open. */
  private static final long HOLD_MILLIS = 2_000;

  /** A header that etcd's Go client sends with every call. */
  private static final Metadata.Key<String> GO_CLIENT =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  /** The Go client repeats a refused call up to 100 times, on all of its endpoints in turn. */
  private static final long GO_CLIENT_HOLD_MILLIS = 250;

  /** The Go client repeats a write only after this text, which means that the call had no effect. */
  private static final String GO_CLIENT_RETRY = "there is no connection available";

  /** Reads that operators use for a diagnosis. The Go client repeats reads after any text. */
  private static final Set<String> DIAGNOSTIC_READS =
      Set.of("etcdserverpb.KV/Range", "etcdserverpb.Maintenance/Status");

  private final Supplier<NodeStatus> status;
  private final Set<CompletableFuture<Void>> held = ConcurrentHashMap.newKeySet();
  private volatile boolean isOpen;

  public ReadinessGate(Supplier<NodeStatus> status) {
    this.status = status;
  }

  /** Starts the held calls, and admits all later ones. */
  public void open() {
    isOpen = true;
    held.forEach(call -> call.complete(null));
  }

  public boolean isOpen() {
    return isOpen;
  }

  /** Returns why the member refuses client calls; empty if it serves them. */
  public Optional<String> refusal() {
    if (isOpen) {
      return Optional.empty();
    }
    NodeStatus node = status.get();
    return Optional.of(
        "this member isn't ready: it %s (term %d, applied index %d, last index %d)"
            .formatted(
                node.leader().isPresent()
                    ? "is catching up with the leader"
                    : "waits for a leader, which needs a majority of the members",
                node.term(),
                node.appliedIndex(),
                node.lastIndex()));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (isOpen || call.getMethodDescriptor().getFullMethodName().startsWith(GRPC_SERVICES)) {
      return next.startCall(call, headers);
    }
    long millis = headers.containsKey(GO_CLIENT) ? GO_CLIENT_HOLD_MILLIS : HOLD_MILLIS;
    return new DeferredCall<Q>()
        .startAfter(
            hold(millis).thenRun(() -> requireOpen(call, headers)),
            () -> next.startCall(call, headers),
            call);
  }

  /** Returns a future that completes when the gate opens or the time has passed. */
  private CompletableFuture<Void> hold(long millis) {
    CompletableFuture<Void> released = new CompletableFuture<>();
    held.add(released);
    if (isOpen) {
      released.complete(null);
    }
    return released
        .completeOnTimeout(null, millis, TimeUnit.MILLISECONDS)
        .thenRun(() -> held.remove(released));
  }

  private void requireOpen(ServerCall<?, ?> call, Metadata headers) {
    Optional<String> refusal = refusal();
    if (refusal.isEmpty()) {
      return;
    }
    boolean needsRetryText =
        headers.containsKey(GO_CLIENT)
            && !DIAGNOSTIC_READS.contains(call.getMethodDescriptor().getFullMethodName());
    String reason = "balsa: " + refusal.get() + ". The call had no effect; use another member";
    throw Status.UNAVAILABLE
        .withDescription(needsRetryText ? GO_CLIENT_RETRY : reason)
        .asRuntimeException();
  }
}
