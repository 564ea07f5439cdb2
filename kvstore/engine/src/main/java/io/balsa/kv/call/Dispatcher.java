package io.balsa.kv.call;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.raft.spi.RaftRuntime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The entrance for the calls of all transports, with all their checks. The first failed check closes the call. Thread-safe;
 * no method blocks.
 *
 * <pre>
 *   headers         memory for headers, readiness (may wait), fitness, leader, cancelled calls and user (may wait)
 *   each request    size, memory for decoding (may wait), user, permission in a stream of requests, rate limit
 *   half-close      user again and permission (may wait), before the handler receives a single request
 *   each response   permission, for reads
 * </pre>
 *
 * <p>No permission is decided at the headers, because a client can keep a call open for any time (decision 35). A read
 * barrier precedes a denial, except for calls with {@link Rpc.Trait#LOCAL}.
 *
 * @param rateLimit counts a call of a client, and throws if the client exceeds its limit
 */
public record Dispatcher(
    Handlers handlers,
    ReadinessGate readiness,
    LeaderRequirement leader,
    CancelledCalls cancelled,
    Authenticator auth,
    Consumer<ClientId> rateLimit,
    ClientMemory memory,
    RequestLimit requestLimit,
    List<CallObserver> observers,
    RaftRuntime runtime) {

  /** Starts a call whose headers have arrived. The transport must report its events to the result. */
  public CallTransport.Listener start(Rpc rpc, CallTransport transport) {
    DispatchedCall call = new DispatchedCall(this, rpc, transport);
    try {
      reserveHeaders(call, transport.headerBytes());
      if (readiness.isOpen() || rpc.has(Rpc.Trait.STATELESS)) {
        admit(call, transport);
      } else {
        call.after(readiness.hold(call, transport), () -> admit(call, transport));
      }
    } catch (RuntimeException refusal) {
      call.fail(refusal);
    }
    return call;
  }

  /** Headers stay in memory until the call ends. */
  private void reserveHeaders(DispatchedCall call, long bytes) {
    if (bytes > EncodedRequest.UNCOUNTED_BYTES && call.acceptsLargeInput()) {
      if (!call.openReservation(memory.headers()).tryExtend(bytes)) {
        memory
            .rejections()
            .add(Reason.TOO_MANY_LARGE_REQUESTS, () -> "refused the headers of " + call.client());
        throw new CallException(
            Code.UNAVAILABLE,
            "etcdserver: this member has no memory for %d bytes of headers".formatted(bytes));
      }
    }
  }

  private void admit(DispatchedCall call, CallTransport transport) {
    Rpc rpc = call.rpc();
    readiness.requireFit(call, transport);
    if ("true".equals(transport.header("hasleader"))) {
      leader.require(rpc, call);
    }
    cancelled.admit(call, () -> open(call));
  }

  private void open(DispatchedCall call) {
    boolean needsUser = call.access().kind() != Access.Kind.OPEN;
    Optional<CompletableFuture<Void>> barrier =
        needsUser ? auth.catchUp(call.credentials()) : Optional.empty();
    if (barrier.isPresent()) {
      call.afterWork(barrier.get(), call::open);
    } else if (needsUser && isDeniedWithoutToken(call)) {
      // Another member may have disabled authentication, or added the certificate's user.
      call.checkLargeInput();
      call.after(cancelled.anonymousBarrier(), call::open);
    } else {
      call.open();
    }
  }

  private boolean isDeniedWithoutToken(DispatchedCall call) {
    try {
      if (call.credentials().token() == null && !call.rpc().has(Rpc.Trait.LOCAL)) {
        auth.requireUser(call.credentials());
      }
      return false;
    } catch (KvException denial) {
      return true;
    }
  }

  void checkRequest(DispatchedCall call, Message request) {
    Optional<Permissions> user = identify(call, request);
    if (call.rpc().has(Rpc.Trait.BIDI)) {
      authorize(call, user, request);
    }
    if (call.rpc().has(Rpc.Trait.LIMITED)) {
      rateLimit.accept(call.client());
    }
  }

  /** Passes a call's single request to its handler, if the user may send it. */
  void handle(DispatchedCall call, Message request) {
    // Again, because the client can delay the half-close at will.
    Optional<Permissions> user = identify(call, request);
    try {
      authorize(call, user, request);
    } catch (KvException denial) {
      if (call.rpc().has(Rpc.Trait.LOCAL)) {
        throw denial;
      }
      call.afterWork(
          auth.readBarrier(call.loop()),
          () -> {
            authorize(call, Optional.of(Permissions.of(auth.state(), call.caller())), request);
            handlers.run(request, call);
          });
      return;
    }
    handlers.run(request, call);
  }

  /** Identifies the caller by the current users and roles. Returns empty if the request needs no user. */
  private Optional<Permissions> identify(DispatchedCall call, Message request) {
    AuthState now = auth.state();
    boolean needsUser = now.enabled() && call.access().needsUser(request, call.credentials());
    Caller caller = needsUser ? auth.resolve(call.credentials(), now) : null;
    call.setCaller(caller);
    return needsUser ? Optional.of(Permissions.of(now, caller)) : Optional.empty();
  }

  private static void authorize(DispatchedCall call, Optional<Permissions> user, Message request) {
    user.ifPresent(permissions -> call.access().check().accept(permissions, request));
  }

  /**
   * Checks a response after it was read, and therefore against a state that is at least as new as its data. Uses the
   * caller of the request, so that a response doesn't depend on the lifetime of a token.
   */
  void checkResponse(DispatchedCall call, Message request) {
    call.access().check().accept(Permissions.of(auth.state(), call.caller()), request);
  }
}
