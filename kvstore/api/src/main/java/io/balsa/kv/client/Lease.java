package io.balsa.kv.client;

import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.grpc.Status;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lease that is renewed until it is closed. Keys that were written with the lease are deleted when it ends, for
 * example because this process has crashed. Thread-safe; no method blocks.
 */
public final class Lease implements AutoCloseable {
  private static final int RENEWALS_PER_TTL = 3;

  private final StoreClient client;
  private final ClusterChannel channel;
  private final ScheduledExecutorService timer;
  private final long id;
  private final Duration ttl;

  /** The client's leases that haven't ended. */
  private final Set<Lease> open;

  private final CompletableFuture<Void> lost = new CompletableFuture<>();

  /** When the latest successful renewal was sent. The store's deadline is at least the TTL later. */
  private volatile long renewedAt;

  private volatile boolean isClosed;

  /** Receives the reason of each failed renewal; null unless {@link #renewUntilClosed} was called. */
  private volatile @Nullable Consumer<Status> onFailure;

  /** @param requestedAt a reading of {@link System#nanoTime} before the lease was requested */
  Lease(
      StoreClient client,
      ClusterChannel channel,
      ScheduledExecutorService timer,
      Set<Lease> open,
      LeaseGrantResponse granted,
      long requestedAt) {
    this.client = client;
    this.channel = channel;
    this.timer = timer;
    this.open = open;
    this.id = granted.getID();
    this.ttl = Duration.ofSeconds(granted.getTTL());
    this.renewedAt = requestedAt;
  }

  /** Starts to renew the lease. */
  void start() {
    open.add(this);
    scheduleRenewal(this::renew);
    scheduleExpiry();
  }

  public long id() {
    return id;
  }

  /** Returns the TTL that the store has granted, which may be longer than requested. */
  public Duration ttl() {
    return ttl;
  }

  /**
   * Returns a future that completes as soon as the lease may have expired, because it was revoked or couldn't be renewed
   * in time. Until then, the keys of the lease exist unless they were deleted explicitly. After {@link #close}, the
   * future never completes.
   */
  public CompletableFuture<Void> lost() {
    return lost.copy();
  }

  /** Returns whether the latest successful renewal was sent more than the TTL ago. */
  public boolean isOverdue() {
    return System.nanoTime() - renewedAt >= ttl.toNanos();
  }

  /**
   * Continues the renewals after {@link #lost}, for a holder that can't stop its work. They may succeed again, because a
   * new leader extends all leases.
   *
   * @param listener receives the reason of each failed renewal, on a thread of the client
   */
  public void renewUntilClosed(Consumer<Status> listener) {
    onFailure = listener;
  }

  /** Stops the renewals and revokes the lease, which deletes its keys. If the future fails, the lease expires after its TTL. */
  public CompletableFuture<Void> revoke() {
    isClosed = true;
    open.remove(this);
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(id).build();
    return UnaryResponseFuture.call(LeaseGrpc.newStub(client.channel())::leaseRevoke, request)
        .thenAccept(revoked -> {});
  }

  /** Like {@link #revoke}, without the result. Idempotent. */
  @Override
  public void close() {
    if (!isClosed) {
      var _ = revoke();
    }
  }

  private void scheduleRenewal(Runnable renewal) {
    schedule(renewal, ttl.toNanos() / RENEWALS_PER_TTL);
  }

  private void scheduleExpiry() {
    schedule(this::loseIfExpired, ttl.toNanos() - (System.nanoTime() - renewedAt));
  }

  private void schedule(Runnable task, long nanos) {
    try {
      var _ = timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      lose(); // The client is closed.
    }
  }

  private void renew() {
    if (isClosed || (lost.isDone() && onFailure == null)) {
      return;
    }
    long sentAt = System.nanoTime();
    MemberConnection member = channel.current();
    CompletableFuture<?> answered =
        client
            .renewLease(id)
            .whenComplete((renewal, failure) -> onRenewal(renewal, failure, sentAt));
    scheduleRenewal(() -> {
      if (!answered.isDone()) {
        var _ = channel.leave(member); // The call's timeout may be longer than the TTL.
      }
      renew();
    });
  }

  /** @param renewal null if the renewal has failed; the next one may still be in time */
  private void onRenewal(@Nullable LeaseKeepAliveResponse renewal, Throwable failure, long sentAt) {
    if (renewal == null) {
      Consumer<Status> listener = onFailure;
      if (listener != null && !isClosed) {
        listener.accept(Status.fromThrowable(failure));
      }
    } else if (renewal.getTTL() <= 0) {
      lose();
    } else if (sentAt - renewedAt > 0) {
      renewedAt = sentAt;
      scheduleExpiry();
    }
  }

  private void loseIfExpired() {
    if (isOverdue()) {
      lose();
    }
  }

  /** Completes {@link #lost} on a shared thread of the JDK, so that callbacks don't delay the timer. */
  void lose() {
    open.remove(this);
    if (!isClosed) {
      var _ = lost.completeAsync(() -> null);
    }
  }
}
