package io.balsa.raft.server;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.locks.Candidate;
import io.balsa.raft.server.locks.Hold;
import io.balsa.raft.server.locks.LockClient;
import io.balsa.raft.server.locks.LockMachine;
import io.balsa.raft.server.wire.LocksWire.Request;
import io.balsa.raft.session.SessionException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fair locks, semaphores and elections, which share one space of names; see {@link RaftService#locks}. A name
 * has at most 1,024 characters, needs no declaration, and occupies memory only while it is in use. Thread-safe; no method blocks.
 *
 * <pre>{@code
 * try (LockHold hold = locks.acquire("order-17").join()) {
 *   ship(17, hold.token());
 * }
 * }</pre>
 *
 * <p>Acquired locks are delivered on a pool of threads that doesn't renew the leases. The futures outlast elections and
 * expired sessions. They fail with a {@link SessionException} if the service is closed, and with an
 * {@link IllegalStateException} if this process has 120,000 holders and waiters, or the cluster about 200,000. To give
 * up waiting, cancel the future.
 */
public final class ReplicatedLocks {

  private static final Duration DEFAULT_TTL = Duration.ofSeconds(15);

  private final LockClient client;
  private final Map<FencedLock.Owner, FencedLock.Entry> entries;
  private final Duration ttl;

  ReplicatedLocks(LockClient client) {
    this(client, new ConcurrentHashMap<>(), DEFAULT_TTL);
  }

  private ReplicatedLocks(
      LockClient client, Map<FencedLock.Owner, FencedLock.Entry> entries, Duration ttl) {
    if (ttl.compareTo(LockMachine.TTL_MIN) < 0 || ttl.compareTo(LockMachine.TTL_MAX) > 0) {
      throw new InvalidConfigException("the TTL of locks must be 100 ms to 1 day, but was " + ttl);
    }
    this.client = client;
    this.entries = entries;
    this.ttl = ttl;
  }

  /**
   * Returns the same locks with another TTL for what is acquired through the result. A thread that enters a
   * {@link FencedLock} again keeps the TTL of its first entry.
   *
   * @param value how long the locks of this process remain taken after it has crashed; by default, 15 seconds. A holder keeps
   *     its lock through an outage of half this time, at most 30 seconds
   * @throws InvalidConfigException unless the TTL is between 100 ms and a day
   */
  public ReplicatedLocks withTtl(Duration value) {
    return new ReplicatedLocks(client, entries, value);
  }

  /** Returns a lock for blocking calls, which belongs to a thread and is reentrant. There is no need to cache it. */
  public FencedLock get(String name) {
    return new FencedLock(this, name, entries);
  }

  /** Waits for a lock without a time limit. Not reentrant: each call is another contender. */
  public CompletableFuture<LockHold> acquire(String name) {
    return acquirePermit(name, 1);
  }

  /**
   * Like {@link #acquire}, but the result is empty after the timeout, which can be zero. The group is asked at least once,
   * and has a quarter of the TTL, at most 15 s, to answer even if the timeout is shorter.
   */
  public CompletableFuture<Optional<LockHold>> tryAcquire(String name, Duration timeout) {
    return tryAcquirePermit(name, 1, timeout);
  }

  /**
   * Waits for one permit of a semaphore.
   *
   * @param permits the maximum number of holders. The future fails with an {@link IllegalArgumentException} while the name
   *     is in use with another number
   */
  public CompletableFuture<LockHold> acquirePermit(String name, int permits) {
    Hold request = client.request(draft(name, permits, ""), ttl, Hold.NO_TIMEOUT);
    return deliver(request, hold -> hold, null);
  }

  /** Like {@link #acquirePermit}, with a timeout like that of {@link #tryAcquire}. */
  public CompletableFuture<Optional<LockHold>> tryAcquirePermit(
      String name, int permits, Duration timeout) {
    Duration limited = timeout.compareTo(Hold.NO_TIMEOUT) < 0 ? timeout : Hold.NO_TIMEOUT;
    Hold hold =
        client.request(
            draft(name, permits, ""), ttl, timeout.isNegative() ? Duration.ZERO : limited);
    return deliver(hold, Optional::of, Optional.empty());
  }

  /**
   * Returns the application's future for a lock request. If the application completes or cancels this future first, the request
   * is withdrawn, or the lock released.
   *
   * @param ifCancelled the result after the timeout; null to pass the cancellation on
   */
  private static <T> CompletableFuture<T> deliver(
      Hold request, Function<LockHold, T> toResult, @Nullable T ifCancelled) {
    CompletableFuture<Hold> acquired = request.acquired();
    CompletableFuture<T> result = new CompletableFuture<>();
    var _ = result.whenComplete((hold, failure) -> acquired.cancel(false));
    var _ =
        acquired.whenComplete((hold, failure) -> {
          if (acquired.isCancelled() && ifCancelled != null) {
            result.complete(ifCancelled);
          } else if (failure != null) {
            result.completeExceptionally(failure);
          } else if (!result.complete(toResult.apply(new LockHold(hold)))) {
            hold.close();
          }
        });
    return result;
  }

  /**
   * Campaigns for a leadership until the election or the service is closed.
   *
   * @param candidate what {@link #leader} returns while this process leads, such as its address
   * @param onElected receives each leadership, which lasts until it is {@link LockHold#lost} or released. May block. If it
   *     throws an exception, the leadership is lost
   */
  public LeaderElection elect(String name, String candidate, Consumer<LockHold> onElected) {
    Request request = draft(name, 1, candidate).build();
    Candidate election =
        new Candidate(
            name,
            client,
            () -> client.request(request.toBuilder(), ttl, Hold.NO_TIMEOUT),
            hold -> onElected.accept(new LockHold(hold)));
    election.campaign();
    return new LeaderElection(election);
  }

  /** Returns the candidate that has won an election. Linearizable, but a crashed leader remains until its lease expires. */
  public CompletableFuture<Optional<String>> leader(String name) {
    return client.leader(name);
  }

  private Request.Builder draft(String name, int permits, String candidate) {
    if (permits < 1) {
      throw new IllegalArgumentException("permits must be at least 1, but was " + permits);
    }
    int chars = Math.max(name.length(), candidate.length());
    if (chars > LockMachine.TEXT_CHARS_MAX) {
      throw new IllegalArgumentException(
          "a name or candidate has %s characters, but at most %s are allowed"
              .formatted(chars, LockMachine.TEXT_CHARS_MAX));
    }
    return client.newRequest().setName(name).setPermits(permits).setCandidate(candidate);
  }
}
