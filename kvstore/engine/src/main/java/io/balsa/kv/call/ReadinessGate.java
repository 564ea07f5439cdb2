package io.balsa.kv.call;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Fitness.State;
import io.balsa.kv.rpc.CallException;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Applies the member's {@link Fitness} to calls. A member that starts holds a call briefly, and then refuses it. An unfit
 * member refuses calls at once, and ends those that are open. Thread-safe; doesn't block.
 */
public final class ReadinessGate {

  /**
   * How long a starting member holds a call before refusing it. It suffices for an election, so that a client may call a member
   * as soon as its port is open.
   */
  private static final long HOLD_MILLIS = 2_000;

  /**
   * How long a starting member holds a call of etcd's Go client. It is short, because that client retries a refused call up to
   * 100 times, on all of its endpoints in turn.
   */
  private static final long GO_CLIENT_HOLD_MILLIS = 250;

  /**
   * The only error text after which etcd's Go client retries a write, because it means "no effect". The client retries reads
   * after any text.
   */
  private static final String GO_CLIENT_RETRY = "there is no connection available";

  /** The time within which every gRPC client reconnects: it backs off for at most 120 s, plus a fifth of jitter. */
  private static final Duration RECONNECT_MAX = Duration.ofSeconds(150);

  private final Fitness fitness;
  private final Lane timer;
  private final Set<CompletableFuture<Void>> held =
      Collections.synchronizedSet(new LinkedHashSet<>());

  /** The open calls whose clients could use another member. */
  private final Set<DispatchedCall> movable = Collections.synchronizedSet(new LinkedHashSet<>());

  /** Cancels the timer of {@link #endRenewalsLater}. Guarded by {@link #fitness}. */
  private Runnable keepRenewals = () -> {};

  public ReadinessGate(Fitness fitness, Lane timer) {
    this.fitness = fitness;
    this.timer = timer;
    fitness.addListener(this::onChange);
  }

  /** Whether calls may read the state, because this process has caught up with a leader of the right cluster once. */
  boolean isOpen() {
    State state = fitness.state();
    return state != State.STARTING && state != State.DISPLACED;
  }

  /** Delays a call while the member starts. The future completes when the member has caught up, and fails if that takes too long. */
  CompletableFuture<Void> hold(DispatchedCall call, CallTransport transport) {
    if (fitness.state() == State.DISPLACED) {
      throw refusal(State.DISPLACED, call.rpc(), transport);
    }
    CompletableFuture<Void> released = new CompletableFuture<>();
    held.add(released);
    if (isOpen()) {
      released.complete(null);
    }
    var timeout =
        timer.schedule(
            Duration.ofMillis(isGoClient(transport) ? GO_CLIENT_HOLD_MILLIS : HOLD_MILLIS),
            () -> released.complete(null));
    call.onEnd(() -> {
      timeout.cancel();
      held.remove(released);
    });
    return released.thenRun(() -> {
      held.remove(released);
      State state = fitness.state();
      if (state == State.STARTING || state == State.DISPLACED) {
        throw refusal(state, call.rpc(), transport);
      }
    });
  }

  /** Throws if the client should use another member. A client in this process has none, and is never sent away. */
  void requireFit(DispatchedCall call, CallTransport transport) {
    Rpc rpc = call.rpc();
    if (rpc.has(Rpc.Trait.STATELESS)
        || rpc.has(Rpc.Trait.MAINTENANCE)
        || transport.connection().equals(Connection.IN_PROCESS)) {
      return;
    }
    // Added before the check, so that the call also ends if the state changes after the check.
    movable.add(call);
    call.onEnd(() -> movable.remove(call));
    State state = fitness.state();
    if (refuses(state, rpc)) {
      throw refusal(state, rpc, transport);
    }
  }

  /**
   * Returns whether a member in this state refuses the RPC. A lease renewal needs only the leader, so only a member that is cut
   * off refuses it. Forwarding it saves the leases of clients that know no other member.
   */
  private static boolean refuses(State state, Rpc rpc) {
    return rpc.has(Rpc.Trait.RENEWAL)
        ? state == State.CUT_OFF || state == State.DISPLACED
        : state.isUnfit();
  }

  /**
   * Returns whether an open call may continue when the member becomes unfit, instead of being ended so that its client moves to
   * another member.
   */
  private static boolean mayFinish(State state, Rpc rpc) {
    return switch (rpc) {
      // They read a fixed revision, and can't be resumed.
      case SNAPSHOT, RANGE_STREAM -> state != State.DISPLACED;
      case RANGE, LOCK, CAMPAIGN -> false;
      // Let a write continue, because no client would retry it. It can still find a leader, or else
      // fails without an effect.
      default -> rpc.isUnary() && state == State.CUT_OFF;
    };
  }

  private void onChange(State state) {
    keepRenewals.run();
    if (state == State.FIT) {
      endRenewalsLater();
      List.copyOf(held).forEach(call -> call.complete(null));
    } else if (state.isUnfit()) {
      CallException ended =
          new CallException(
              KvError.CALL_ABANDONED,
              fitness.reason(state) + ". The outcome of a write is unknown; use another member");
      for (DispatchedCall call : List.copyOf(movable)) {
        if (refuses(state, call.rpc()) && !mayFinish(state, call.rpc())) {
          call.fail(ended);
        }
      }
    }
  }

  /**
   * Schedules the end of the keep-alive streams that stayed open while the member was unfit, for when their clients have
   * reconnected. Each stream keeps a connection open that has received GOAWAY, so its client would count twice towards the limit
   * of connections.
   */
  private void endRenewalsLater() {
    List<DispatchedCall> renewals =
        List.copyOf(movable).stream().filter(call -> call.rpc().has(Rpc.Trait.RENEWAL)).toList();
    if (!renewals.isEmpty()) {
      var ended =
          new CallException(KvError.CALL_ABANDONED, "its connection is closing; open a new stream");
      keepRenewals =
          timer.schedule(RECONNECT_MAX, () -> renewals.forEach(call -> call.fail(ended)))::cancel;
    }
  }

  private CallException refusal(State state, Rpc rpc, CallTransport transport) {
    return isGoClient(transport) && !rpc.has(Rpc.Trait.DIAGNOSTIC)
        ? new CallException(Code.UNAVAILABLE, GO_CLIENT_RETRY)
        : new CallException(
            KvError.NOT_READY,
            fitness.reason(state) + ". The call had no effect; use another member");
  }

  private static boolean isGoClient(CallTransport transport) {
    return transport.header(CallTransport.CLIENT_VERSION) != null;
  }
}
