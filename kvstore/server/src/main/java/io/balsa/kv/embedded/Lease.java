package io.balsa.kv.embedded;

import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseRevokeResponse;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A lease that is renewed until it is closed. Keys that were written with the lease are deleted when it ends, for
 * example because this process has crashed. Thread-safe; no method blocks.
 */
public final class Lease implements AutoCloseable {
  private static final int RENEWALS_PER_TTL = 3;

  private final Channel channel;
  private final ScheduledExecutorService timer;
  private final long id;
  private final Duration ttl;

  /** The client's leases that haven't ended. */
  private final Set<Lease> open;

  private final CompletableFuture<Void> lost = new CompletableFuture<>();

  /** When the latest successful renewal was sent. The store's deadline is at least the TTL later. */
  private volatile long renewedAt;

  private volatile boolean isClosed;

  /** @param requestedAt a reading of {@link System#nanoTime} before the lease was requested */
  Lease(
      Channel channel,
      ScheduledExecutorService timer,
      Set<Lease> open,
      LeaseGrantResponse granted,
      long requestedAt) {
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
    scheduleRenewal();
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

  /**
   * Stops the renewals and revokes the lease, which deletes its keys. If the revocation fails, the lease expires after
   * its TTL.
   */
  @Override
  public void close() {
    if (!isClosed) {
      isClosed = true;
      open.remove(this);
      UnaryResponseFuture<LeaseRevokeResponse> response = new UnaryResponseFuture<>();
      LeaseGrpc.newStub(channel)
          .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build(), response);
    }
  }

  private void scheduleRenewal() {
    schedule(this::renew, ttl.toNanos() / RENEWALS_PER_TTL);
  }

  private void scheduleExpiry() {
    schedule(this::loseIfExpired, ttl.toNanos() - (System.nanoTime() - renewedAt));
  }

  private void schedule(Runnable task, long nanos) {
    try {
      var unused = timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      lose(); // the member is stopping
    }
  }

  private void renew() {
    if (isClosed || lost.isDone()) {
      return;
    }
    long sentAt = System.nanoTime();
    UnaryResponseFuture<LeaseKeepAliveResponse> response = new UnaryResponseFuture<>();
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(channel).withDeadlineAfter(ttl).leaseKeepAlive(response);
    requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    requests.onCompleted();
    var unused = response.future().whenComplete((renewal, failure) -> onRenewal(renewal, sentAt));
    scheduleRenewal();
  }

  /** @param renewal null if the renewal has failed; the next one may still be in time */
  private void onRenewal(@Nullable LeaseKeepAliveResponse renewal, long sentAt) {
    if (renewal == null) {
      return;
    }
    if (renewal.getTTL() <= 0) {
      lose();
    } else if (sentAt - renewedAt > 0) {
      renewedAt = sentAt;
      scheduleExpiry();
    }
  }

  private void loseIfExpired() {
    if (System.nanoTime() - renewedAt >= ttl.toNanos()) {
      lose();
    }
  }

  /** Completes {@link #lost} on a shared thread of the JDK, so that callbacks don't delay the timer. */
  void lose() {
    open.remove(this);
    if (!isClosed) {
      var unused = lost.completeAsync(() -> null);
    }
  }
}
