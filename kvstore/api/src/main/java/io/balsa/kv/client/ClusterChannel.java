package io.balsa.kv.client;

import io.balsa.kv.api.KvError;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** A channel that sends all calls to one member until this member is unavailable, and then to the next. Thread-safe. */
final class ClusterChannel extends Channel {
  /** The calls that last as long as the caller wants, and therefore have no default deadline. */
  private static final Set<String> UNLIMITED =
      Set.of("Watch", "LeaseKeepAlive", "Snapshot", "Lock", "Campaign", "Observe");

  private final List<MemberConnection> members;
  private final Optional<Duration> timeout;
  private final boolean retries;
  private final Optional<Consumer<String>> onLimit;
  private final AtomicReference<MemberConnection> current;

  ClusterChannel(
      List<MemberConnection> members,
      Optional<Duration> timeout,
      boolean retries,
      Optional<Consumer<String>> onLimit) {
    this.members = members;
    this.timeout = timeout;
    this.retries = retries;
    this.onLimit = onLimit;
    this.current = new AtomicReference<>(members.get(0));
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return new RetryingCall<>(this, method, options, otherMembers());
  }

  /** Starts the default timeout, unless the call has its own deadline or needs none. */
  CallOptions withDeadline(MethodDescriptor<?, ?> method, CallOptions options) {
    boolean needsDeadline =
        options.getDeadline() == null && !UNLIMITED.contains(method.getBareMethodName());
    return needsDeadline ? timeout.map(options::withDeadlineAfter).orElse(options) : options;
  }

  /** Returns how many members a call may try after the first one. */
  private int otherMembers() {
    return retries ? members.size() - 1 : 0;
  }

  @Override
  public String authority() {
    return current().channel().authority();
  }

  Optional<Duration> timeout() {
    return timeout;
  }

  boolean retries() {
    return retries;
  }

  /**
   * Whether the failure is "too many requests", and this client is set to {@linkplain StoreClientBuilder#waitAtLimits wait and
   * retry}.
   */
  boolean waitsAfter(Throwable failure) {
    return onLimit.isPresent() && StoreErrors.is(failure, KvError.TOO_MANY_REQUESTS);
  }

  void reportLimit(MemberConnection member) {
    onLimit.ifPresent(listener -> listener.accept(member.url()));
  }

  MemberConnection current() {
    return Objects.requireNonNull(current.get());
  }

  /** Fails over: returns the member after the failed one. New calls use it too, unless another call has already failed over. */
  MemberConnection leave(MemberConnection failed) {
    failed.resetBackoff();
    MemberConnection next = members.get((members.indexOf(failed) + 1) % members.size());
    current.compareAndSet(failed, next);
    return next;
  }

  /** Logs in at the current member, and fails over to the others. A login is safe to repeat. */
  CompletableFuture<Void> logIn() {
    return logIn(current(), otherMembers());
  }

  private CompletableFuture<Void> logIn(MemberConnection member, int otherMembers) {
    return member
        .token()
        .thenAccept(token -> {})
        .exceptionallyCompose(failure ->
            otherMembers > 0 && StoreErrors.concernsMember(failure)
                ? logIn(leave(member), otherMembers - 1)
                : CompletableFuture.failedFuture(failure));
  }

  /** Connects to the first member that serves clients. Returns each member's failure if none does; see {@link StoreClient#connect}. */
  Map<String, Status> connect(Duration limit) throws InterruptedException {
    if (members.size() == 1 && current().awaitConnection(limit)) {
      return Map.of(); // Without a choice, a probe would only delay the first request.
    }
    Map<String, Status> failures = new LinkedHashMap<>();
    for (MemberConnection member : members) {
      Status status = member.probe(limit);
      if (status.isOk()) {
        current.set(member);
        return Map.of();
      }
      failures.put(member.url(), status);
    }
    return failures;
  }
}
