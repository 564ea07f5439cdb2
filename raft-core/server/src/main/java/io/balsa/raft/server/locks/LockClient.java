package io.balsa.raft.server.locks;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.client.GroupClient;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.LocksWire;
import io.balsa.raft.server.wire.LocksWire.Leader;
import io.balsa.raft.server.wire.LocksWire.Request;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** The lock requests, granted locks and leases of one process, on a server or a client. Thread-safe; no method blocks. */
public final class LockClient {
  private static final int HOLDS_MAX = 120_000;

  final LockClock clock;
  private final GroupClient group;
  private final Duration queryTimeout;

  /** All lock requests of this process that aren't released yet, whether they wait, are granted or have ended. */
  private final Set<Hold> holds = Collections.synchronizedSet(new LinkedHashSet<>());

  /** The leases of this process, by their TTL. Used only on the lane of the {@link LockClock}. */
  private final Map<Duration, LockLease> leases = new HashMap<>();

  private final AtomicLong lastNumber = new AtomicLong();
  private volatile boolean isClosed;

  public LockClient(ClusterClient cluster) {
    this.group = cluster.group(GroupNames.LOCKS);
    this.queryTimeout = cluster.timeout();
    this.clock = new LockClock(cluster.runtime());
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Returns the candidate that has won an election, by a linearizable read. */
  public CompletableFuture<Optional<String>> leader(String name) {
    Bytes query = Protobuf.encode(LocksWire.Query.newBuilder().setElection(name));
    return group
        .query(ReadMode.LINEARIZABLE, query, queryTimeout)
        .thenApply(answer ->
            Optional.of(LockMachine.decode(Leader.parser(), answer))
                .filter(Leader::hasCandidate)
                .map(Leader::getCandidate));
  }

  /** Begins a request that names the calling thread. */
  public Request.Builder newRequest() {
    RaftRuntime.Origin origin = clock.origin();
    return Request.newBuilder()
        .setHost(OriginText.encode(origin.host()))
        .setPid(origin.pid())
        .setThread(OriginText.encode(origin.thread()));
  }

  /** Asks for a permit. If the timeout passes, {@link Hold#acquired} is cancelled. */
  public Hold request(Request.Builder request, Duration ttl, Duration timeout) {
    Hold hold =
        new Hold(this, request.setNumber(lastNumber.incrementAndGet()).build(), ttl, timeout);
    holds.add(hold);
    var _ = hold.released.thenRun(() -> holds.remove(hold));
    if (isClosed || holds.size() > HOLDS_MAX) {
      hold.released.complete(null);
      hold.end(
          isClosed
              ? closed()
              : new IllegalStateException(
                  "%s wasn't acquired, because this process already has %s holders and waiters; release some"
                      .formatted(request.getName(), HOLDS_MAX)));
      return hold;
    }
    clock.execute(() -> start(hold));
    var _ =
        hold.acquired.whenComplete((delivered, failure) -> {
          if (delivered != hold) {
            hold.close();
          }
        });
    return hold;
  }

  private void start(Hold hold) {
    if (hold.isEnded()) { // Its release may have come first.
      return;
    }
    leaseOf(hold).request(hold);
    if (!hold.timeout.equals(Hold.NO_TIMEOUT)) {
      long remaining = hold.remainingNanos();
      long answerNanos = LockLease.trustNanos(hold.ttl) / 4;
      if (remaining > 0 && remaining < answerNanos) {
        unless(hold.acquired, remaining, () -> leaseOf(hold).onTimeout(hold));
      }
      unless(
          hold.acquired,
          Math.max(remaining, answerNanos),
          () -> callback(() -> hold.acquired.cancel(false)));
    }
  }

  private LockLease leaseOf(Hold hold) {
    return leases.computeIfAbsent(
        hold.ttl,
        ttl ->
            new LockLease(
                group,
                clock,
                ttl,
                waiters -> {
                  leases.remove(ttl);
                  waiters.forEach(waiter -> leaseOf(waiter).request(waiter));
                }));
  }

  /**
   * Forces the release of a lock after its TTL or a minute, whichever is shorter, in case the application's callback for its loss
   * blocks, or the group doesn't answer.
   */
  void limitRelease(Hold hold) {
    if (isClosed) { // All holds end, so nothing renews the lease for long.
      return;
    }
    unless(
        hold.released,
        LockLease.trustNanos(hold.ttl),
        () -> {
          release(hold);
          callback(() -> hold.released.complete(null));
        });
  }

  void release(Hold hold) {
    clock.execute(() -> leaseOf(hold).release(hold));
  }

  /** Runs the task after the delay, unless the future completes first. */
  private void unless(CompletableFuture<?> future, long nanos, Runnable task) {
    RaftRuntime.Timer timer = clock.after(nanos, task);
    var _ = future.whenComplete((result, failure) -> timer.cancel());
  }

  private void callback(Runnable task) {
    clock.callbacks.execute(task);
  }

  /** Gives up all locks and lock requests, and refuses new ones. The future completes when all are released. */
  public CompletableFuture<Void> close() {
    isClosed = true;
    List<Hold> all = List.copyOf(holds);
    SessionException cause = closed();
    all.forEach(hold -> hold.end(cause));
    return CompletableFuture.allOf(
        all.stream().map(hold -> hold.released).toArray(CompletableFuture<?>[]::new));
  }

  /** Like {@link #close}, but leaves the leases to expire, and ends the timers. */
  public void abandon() {
    var _ = close();
    clock.stop();
    List.copyOf(holds).forEach(hold -> hold.released.complete(null));
  }

  private static SessionException closed() {
    return new SessionException(SessionException.Reason.CLOSED, false);
  }
}
