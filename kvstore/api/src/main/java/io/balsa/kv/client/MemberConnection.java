package io.balsa.kv.client;

import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.StatusRequest;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The connection to one member, and the token for it. Both are created on first use. Thread-safe. */
final class MemberConnection {
  /** Obtains a token from a member. The token is empty if calls need none. */
  interface Login {
    Login NONE = member -> CompletableFuture.completedFuture("");

    CompletableFuture<String> tokenFrom(Channel member);
  }

  private final String url;
  private final Channel channel;
  private final Login login;
  private final AtomicReference<@Nullable CompletableFuture<String>> token =
      new AtomicReference<>();

  MemberConnection(String url, Channel channel, Login login) {
    this.url = url;
    this.channel = channel;
    this.login = login;
  }

  String url() {
    return url;
  }

  Channel channel() {
    return channel;
  }

  synchronized CompletableFuture<String> token() {
    CompletableFuture<String> known = token.get();
    if (known == null || known.isCompletedExceptionally()) {
      // Log in outside the caller's gRPC context. Calls share the login, so cancelling one call
      // must not cancel it.
      Context previous = Context.ROOT.attach();
      try {
        known = login.tokenFrom(channel);
      } finally {
        Context.ROOT.detach(previous);
      }
      token.set(known);
    }
    return known;
  }

  /** Lets the next call log in again, unless a login is in flight. Returns false if the client has no user. */
  boolean discardToken() {
    var _ = token.updateAndGet(known -> known == null || known.isDone() ? null : known);
    return login != Login.NONE;
  }

  /** Lets the next call connect again. Otherwise, it would fail without an attempt during gRPC's backoff of up to 2 min. */
  void resetBackoff() {
    if (channel instanceof ManagedChannel managed
        && managed.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      managed.enterIdle();
    }
  }

  /** Connects without a request, and returns whether this has succeeded in time. */
  boolean awaitConnection(Duration timeout) throws InterruptedException {
    if (!(channel instanceof ManagedChannel managed)) {
      return true;
    }
    long deadline = System.nanoTime() + timeout.toNanos();
    ConnectivityState state = managed.getState(true);
    while (state != ConnectivityState.READY && state != ConnectivityState.TRANSIENT_FAILURE) {
      CountDownLatch changed = new CountDownLatch(1);
      managed.notifyWhenStateChanged(state, changed::countDown);
      if (!changed.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        return false;
      }
      state = managed.getState(true);
    }
    return state == ConnectivityState.READY;
  }

  /** Returns OK if the member serves clients, and otherwise the reason. Blocks. */
  Status probe(Duration timeout) {
    try {
      var _ =
          MaintenanceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(timeout)
              .status(StatusRequest.getDefaultInstance());
      return Status.OK;
    } catch (StatusRuntimeException e) {
      resetBackoff();
      return StoreErrors.isUnavailable(e) ? e.getStatus() : Status.OK;
    }
  }
}
