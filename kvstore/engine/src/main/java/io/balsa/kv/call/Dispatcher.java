package io.balsa.kv.call;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.load.LoadMeter;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.ReadBarrier;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.raft.spi.RaftRuntime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The entrance for the calls of all transports, with all their checks. The first failed check closes the call. Thread-safe;
 * no method blocks.
 *
 * <pre>
 *   headers         memory for headers, readiness (may wait), fitness, leader, cancelled calls and user (may wait)
 *   each request    size, memory for decoding (may wait), user, permission in a stream of requests, rate limit
 *   half-close      user again and permission (may wait), before the handler receives a single request
 *   each response   permission, for reads; in a stream, whether the client is blocked
 *   change of users permission, for long calls
 * </pre>
 *
 * <p>No permission is decided at the headers, because a client can keep a call open for any time (decision 35). A read
 * barrier precedes a denial.
 */
public record Dispatcher(
    Handlers handlers,
    ReadinessGate readiness,
    LeaderRequirement leader,
    CancelledCalls cancelled,
    Authenticator auth,
    LongCalls longCalls,
    RateLimit rateLimit,
    LoadMeter load,
    ClientMemory memory,
    RequestLimit requestLimit,
    List<CallObserver> observers,
    RaftRuntime runtime) {

  /** The rate limits of clients. */
  @FunctionalInterface
  public interface RateLimit {
    /** Throws if the client is blocked, or if a message that counts exceeds its limit. */
    void admit(ClientId client, boolean isCounted);
  }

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

  /** Reserves memory for large headers, which stay in memory until the call ends. Throws if too little is free. */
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
    if (needsUser && call.rpc().isLong()) {
      longCalls.add(call);
    }
    Optional<CompletableFuture<Void>> barrier =
        needsUser ? auth.catchUp(call.credentials()) : Optional.empty();
    if (barrier.isPresent()) {
      call.afterWork(barrier.get(), call::open);
    } else if (needsUser) {
      call.checkLargeInput();
      beforeDenial(call, () -> auth.requireUser(call.credentials()), call::open);
    } else {
      call.open();
    }
  }

  /** Runs a step that may deny the call. If the check predicts a denial, this member catches up first. */
  private void beforeDenial(DispatchedCall call, Runnable check, Runnable step) {
    // Local calls work without a quorum, so they wait only briefly for the barrier. A timeout would
    // hide that the real problem is the caller's credentials.
    boolean isLocal = call.rpc().has(Rpc.Trait.LOCAL);
    ReadBarrier barrier = () -> call.whileOpen(isLocal ? auth.briefBarrier() : auth.readBarrier());
    call.after(barrier.passIfRefused(check), step);
  }

  void checkRequest(DispatchedCall call, Message request) {
    if (identify(call, request) && call.rpc().has(Rpc.Trait.BIDI)) {
      authorize(call, request);
    }
    if (request instanceof WatchRequest watch && watch.hasCreateRequest()) {
      chargeToWatcher(call);
    }
    if (call.rpc().isBlockable()) {
      rateLimit.admit(call.client(), call.rpc().has(Rpc.Trait.LIMITED));
    }
  }

  /** Charges a watch stream to its user. Such a stream has no caller, because each watch is authorized separately. */
  private void chargeToWatcher(DispatchedCall call) {
    AuthState now = auth.state();
    try {
      if (now.enabled()) {
        call.chargeTo(auth.resolve(call.credentials(), now));
      }
    } catch (KvException noUser) {
      // The watch hub refuses this watch, and keeps the stream.
    }
  }

  /** Passes a call's single request to its handler, if the user may send it. */
  void handle(DispatchedCall call, Message request) {
    // Identify the user again, because the client can delay the half-close for any time after its
    // request.
    if (!identify(call, request)) {
      handlers.run(request, call);
      return;
    }
    beforeDenial(
        call,
        () -> call.access().forecast().accept(permissions(call), request),
        () -> {
          call.onAdmitted();
          authorize(call, request);
          handlers.run(request, call);
        });
  }

  /** Identifies the caller by the current users and roles. Returns whether the request needs a user, and throws if it then has none. */
  private boolean identify(DispatchedCall call, Message request) {
    AuthState now = auth.state();
    call.requireProtection(now);
    if (!now.enabled() || !call.access().needsUser(request, call.credentials())) {
      // Name the certificate's user anyway, because another member may have enabled authentication
      // already.
      call.setCaller(auth.certificateUser(call.credentials()));
      return false;
    }
    call.setCaller(auth.resolve(call.credentials(), now));
    var _ = Permissions.of(now, call.caller());
    return true;
  }

  /**
   * Checks a request, or its response. A response is checked after it was read, and therefore against a state that is at least as
   * new as its data. Uses the caller of the request, so that a response doesn't depend on the lifetime of a token.
   */
  void authorize(DispatchedCall call, Message request) {
    call.access().check().accept(permissions(call), request);
  }

  private Permissions permissions(DispatchedCall call) {
    return Permissions.of(auth.state(), call.caller());
  }
}
