package io.balsa.kv.call;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.rpc.CallException;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Keeps client calls away from the state until this process has caught up with a leader for the first time. Before
 * that, the state can be older than what clients have seen, and can lack the users and roles. The gate holds a call
 * briefly, and then refuses it with UNAVAILABLE. Thread-safe; doesn't block.
 */
public final class ReadinessGate {

  /** Long enough for an election, so that a client may call a member as soon as its port is open. */
  private static final long HOLD_MILLIS = 2_000;

  /** The Go client repeats a refused call up to 100 times, on all of its endpoints in turn. */
  private static final long GO_CLIENT_HOLD_MILLIS = 250;

  /** The Go client repeats a write only after this text, which means "no effect". It repeats reads after any text. */
  private static final String GO_CLIENT_RETRY = "there is no connection available";

  private static final String LOST_MAJORITY =
      ". If the majority is lost permanently, stop this member and save its data with 'balsactl snapshot export'";

  private final Supplier<NodeStatus> status;
  private final Lane timer;
  private final Set<CompletableFuture<Void>> held =
      Collections.synchronizedSet(new LinkedHashSet<>());
  private volatile boolean isOpen;

  public ReadinessGate(Supplier<NodeStatus> status, Lane timer) {
    this.status = status;
    this.timer = timer;
  }

  /** Starts the held calls, and admits all later ones. */
  public void open() {
    isOpen = true;
    List.copyOf(held).forEach(call -> call.complete(null));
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
        "this member isn't ready: it %s (term %d, applied index %d, last index %d)%s"
            .formatted(
                node.leader().isPresent()
                    ? "is catching up with the leader"
                    : "waits for a leader, which needs a majority of the members",
                node.term(),
                node.appliedIndex(),
                node.lastIndex(),
                node.leader().isPresent() ? "" : LOST_MAJORITY));
  }

  /** Returns a future that completes when the gate opens, and fails if this takes too long. */
  CompletableFuture<Void> hold(DispatchedCall call, CallTransport transport) {
    boolean isGoClient = transport.header(CallTransport.CLIENT_VERSION) != null;
    CompletableFuture<Void> released = new CompletableFuture<>();
    held.add(released);
    if (isOpen) {
      released.complete(null);
    }
    var timeout =
        timer.schedule(
            Duration.ofMillis(isGoClient ? GO_CLIENT_HOLD_MILLIS : HOLD_MILLIS),
            () -> released.complete(null));
    call.onEnd(
        () -> {
          timeout.cancel();
          held.remove(released);
        });
    return released
        .thenRun(() -> held.remove(released))
        .thenRun(() -> requireOpen(isGoClient && !call.rpc().has(Rpc.Trait.DIAGNOSTIC)));
  }

  private void requireOpen(boolean needsRetryText) {
    Optional<String> refusal = refusal();
    if (refusal.isEmpty()) {
      return;
    }
    String reason = "balsa: " + refusal.get() + ". The call had no effect; use another member";
    throw new CallException(Code.UNAVAILABLE, needsRetryText ? GO_CLIENT_RETRY : reason);
  }
}
