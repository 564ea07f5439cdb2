package io.balsa.kv.client;

import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.CompositeCallCredentials;
import io.grpc.Context;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A call that carries the user's token, and is repeated where that is safe: once with a new token if the member has
 * rejected the old one, and once on each other member if it had no effect or is idempotent. No call is repeated after its
 * first response. A client may also {@linkplain StoreClientBuilder#waitAtLimits wait at limits}. Thread-safe.
 */
final class RetryingCall<Q, R> extends ClientCall<Q, R> {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * The methods that are safe to repeat. Lock and Campaign aren't: the first member may still delete the key of the broken call,
   * after the repeated call has acquired the lock with the same key.
   */
  private static final Set<String> IDEMPOTENT =
      Set.of(
          "Range",
          "RangeStream",
          "Watch",
          "LeaseKeepAlive",
          "LeaseTimeToLive",
          "LeaseLeases",
          "MemberList");

  /**
   * The maximum number of the caller's actions that are kept for a retry. A stream with more before its first response isn't
   * retried.
   */
  private static final int STEPS_MAX = 16;

  /** The methods that aren't retried after "too many requests", because they may already have written their key. */
  private static final Set<String> QUEUEING = Set.of("Lock", "Campaign");

  /**
   * The pause before a retry after "too many requests". There is no backoff, because clients with the same name share a rate
   * limit, and compete for its calls.
   */
  private static final long LIMIT_PAUSE_MILLIS = 50;

  /**
   * The pause before a refused watch is retried. It is long, because only a completely blocked client is refused a watch, and
   * each attempt costs a login.
   */
  private static final long WATCH_PAUSE_MILLIS = 1000;

  private final ClusterChannel cluster;
  private final MethodDescriptor<Q, R> method;
  private final CallOptions givenOptions;
  private final Context context = Context.current();

  /** The caller's actions on this call so far, which a retry replays. Guarded by this, like the fields below. */
  private final List<Consumer<ClientCall<Q, R>>> steps = new ArrayList<>();

  private @Nullable ClientCall<Q, R> call;
  private CallOptions options;
  private boolean isRepeatable = true;
  private boolean hasNewToken;
  private int otherMembers;

  /** @param otherMembers how many members to try after the first one */
  RetryingCall(
      ClusterChannel cluster,
      MethodDescriptor<Q, R> method,
      CallOptions options,
      int otherMembers) {
    this.cluster = cluster;
    this.method = method;
    this.givenOptions = options;
    this.options = cluster.withDeadline(method, options);
    this.otherMembers = otherMembers;
  }

  @Override
  public void start(Listener<R> listener, Metadata headers) {
    start(new Attempt(cluster.current(), listener, headers, 0));
  }

  private synchronized void start(Attempt attempt) {
    if (isWatch()) {
      // Log in again for each watch. A member reports an expired token in a response of the stream,
      // and a call isn't retried after its first response.
      hasNewToken = attempt.member.discardToken();
    }
    CallCredentials own = options.getCredentials();
    CallOptions authenticated =
        options.withCallCredentials(
            own == null ? attempt : new CompositeCallCredentials(own, attempt));
    Metadata headers = new Metadata();
    headers.merge(attempt.headers);
    ClientCall<Q, R> started = attempt.member.channel().newCall(method, authenticated);
    call = started;
    started.start(attempt.responses(), headers);
    List.copyOf(steps).forEach(step -> step.accept(started));
  }

  private boolean isWatch() {
    return "Watch".equals(method.getBareMethodName());
  }

  private synchronized void perform(Consumer<ClientCall<Q, R>> step) {
    isRepeatable &= steps.size() < STEPS_MAX;
    if (isRepeatable) {
      steps.add(step);
    }
    if (call != null) {
      step.accept(call);
    }
  }

  private synchronized void stopRepeating() {
    isRepeatable = false;
    steps.clear();
  }

  @Override
  public void request(int responses) {
    perform(attempt -> attempt.request(responses));
  }

  @Override
  public void sendMessage(Q request) {
    perform(attempt -> attempt.sendMessage(request));
  }

  @Override
  public void halfClose() {
    perform(ClientCall::halfClose);
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    stopRepeating();
    perform(attempt -> attempt.cancel(message, cause));
  }

  @Override
  public synchronized boolean isReady() {
    return call != null && call.isReady();
  }

  /** Starts another attempt if that is safe and can help, and returns whether it did. */
  private synchronized boolean retry(Attempt failed, StatusRuntimeException failure) {
    MemberConnection member = failed.member;
    long pauseMillis = 0;
    if (StoreErrors.needsLogin(failure) && member.discardToken() && !hasNewToken) {
      hasNewToken = true;
    } else if (StoreErrors.concernsMember(failure)) {
      member = cluster.leave(member);
      boolean isSafe =
          IDEMPOTENT.contains(method.getBareMethodName()) || !StoreErrors.isOutcomeUnknown(failure);
      boolean hasTime = failure.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED;
      isRepeatable &= isSafe && hasTime && otherMembers > 0;
      otherMembers--;
      hasNewToken = false;
    } else if (cluster.waitsAfter(failure) && !QUEUEING.contains(method.getBareMethodName())) {
      cluster.reportLimit(member);
      pauseMillis = isWatch() ? WATCH_PAUSE_MILLIS : LIMIT_PAUSE_MILLIS;
      options = cluster.withDeadline(method, givenOptions);
      hasNewToken = false;
    } else {
      return false;
    }
    if (!isRepeatable) {
      return false;
    }
    Attempt next = new Attempt(member, failed.listener, failed.headers, pauseMillis);
    context.run(() -> start(next));
    return true;
  }

  /** The call to one member. gRPC asks for its credentials when it has a connection, and sends nothing before. */
  private final class Attempt extends CallCredentials {
    private final MemberConnection member;
    private final Listener<R> listener;
    private final Metadata headers;
    private final long pauseMillis;
    private volatile boolean wasSent;

    /** Why the login has failed, or null. Kept here because gRPC replaces most status codes of failed credentials with INTERNAL. */
    private volatile @Nullable Status loginFailure;

    Attempt(MemberConnection member, Listener<R> listener, Metadata headers, long pauseMillis) {
      this.member = member;
      this.listener = listener;
      this.headers = headers;
      this.pauseMillis = pauseMillis;
    }

    @Override
    public void applyRequestMetadata(
        RequestInfo request, Executor executor, MetadataApplier applier) {
      if (pauseMillis == 0) {
        authenticate(applier);
      } else {
        // Pause before a retry by delaying its credentials. The call has already started, so a
        // cancellation or a deadline also ends the pause.
        CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS)
            .execute(() -> authenticate(applier));
      }
    }

    private void authenticate(MetadataApplier applier) {
      var _ = member.token().whenComplete((token, failure) -> send(token, failure, applier));
    }

    private void send(@Nullable String token, Throwable failure, MetadataApplier applier) {
      if (token == null) {
        loginFailure = Status.fromThrowable(failure);
        applier.fail(Status.UNAUTHENTICATED);
        return;
      }
      Metadata credentials = new Metadata();
      if (!token.isEmpty()) {
        credentials.put(TOKEN, token);
      }
      wasSent = true;
      applier.apply(credentials);
    }

    Listener<R> responses() {
      return new SimpleForwardingClientCallListener<>(listener) {
        @Override
        public void onMessage(R response) {
          stopRepeating();
          super.onMessage(response);
        }

        @Override
        public void onClose(Status received, Metadata trailers) {
          Status status = Objects.requireNonNullElse(loginFailure, received);
          if (!wasSent) {
            trailers.put(StoreErrors.NOT_SENT, "true");
          }
          if (status.isOk() || !retry(Attempt.this, status.asRuntimeException(trailers))) {
            super.onClose(status, trailers);
          }
        }
      };
    }
  }
}
