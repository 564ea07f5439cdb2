package io.balsa.raft.recipes;

import io.balsa.raft.recipes.LockOperations.Request;
import io.balsa.raft.session.SessionException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Fair locks, semaphores and elections, which share one space of names; see {@link ReplicatedObjects#addLocks}. A name
 * needs no declaration, and occupies memory only while it is in use. Thread-safe; no method blocks.
 *
 * <pre>{@code
 * try (LockHold hold = locks.acquire("order-17").join()) {
 *   ship(17, hold.token());
 * }
 * }</pre>
 *
 * <p>Holds are delivered on a pool of threads that doesn't renew the leases. The futures fail like those of
 * {@link ReplicatedObject}, but outlast elections and expired sessions. To give up waiting, cancel the future.
 */
public final class ReplicatedLocks {
  private static final int TICKS_PER_TTL = 16;

  private final ReplicatedObject<LockOperations> object;
  private final LockState state;
  private final Duration ttl;
  private final Set<LockHold> holds = Collections.synchronizedSet(new LinkedHashSet<>());
  private final Map<FencedLock.Owner, FencedLock.Entry> entries = new ConcurrentHashMap<>();

  /** The releases in flight, by name. A new request waits for them, or it could find the lock still taken. */
  private final Map<String, CompletableFuture<?>> releases = new ConcurrentHashMap<>();

  private volatile boolean isClosed;

  ReplicatedLocks(ReplicatedObject<LockOperations> object, LockState state, Duration ttl) {
    this.object = object;
    this.state = state;
    this.ttl = ttl;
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
   * and has a quarter of the TTL to answer even if the timeout is shorter.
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
    return request(name, permits, "", TimeLimit.NONE).acquired;
  }

  /** Like {@link #acquirePermit}, with a timeout like that of {@link #tryAcquire}. */
  public CompletableFuture<Optional<LockHold>> tryAcquirePermit(
      String name, int permits, Duration timeout) {
    Duration limited = timeout.compareTo(TimeLimit.NONE) < 0 ? timeout : TimeLimit.NONE;
    CompletableFuture<LockHold> acquired =
        request(name, permits, "", timeout.isNegative() ? Duration.ZERO : limited).acquired;
    CompletableFuture<Optional<LockHold>> result = new CompletableFuture<>();
    var unused = result.whenComplete((hold, failure) -> acquired.cancel(false));
    var unusedResult =
        acquired.whenComplete(
            (hold, failure) -> {
              if (failure != null && !acquired.isCancelled()) {
                result.completeExceptionally(failure);
              } else if (!result.complete(Optional.ofNullable(hold)) && hold != null) {
                hold.close();
              }
            });
    return result;
  }

  /**
   * Campaigns for a leadership until the election or the objects are closed.
   *
   * @param candidate what {@link #leader} returns while this process leads, such as its address
   * @param onElected receives each leadership, which lasts until it is {@link LockHold#lost} or released. May block. If it
   *     throws an exception, the leadership is lost
   */
  public LeaderElection elect(String name, String candidate, Consumer<LockHold> onElected) {
    LeaderElection election =
        new LeaderElection(
            name,
            object.connection(),
            () -> request(name, 1, candidate, TimeLimit.NONE),
            onElected);
    election.campaign();
    return election;
  }

  /** Returns the candidate that has won an election. Linearizable, but a crashed leader remains until its lease expires. */
  public CompletableFuture<Optional<String>> leader(String name) {
    return object.async(on -> on.leader(name));
  }

  private LockHold request(String name, int permits, String candidate, Duration timeout) {
    if (permits < 1) {
      throw new IllegalArgumentException("permits must be at least 1, but was " + permits);
    }
    object.requireOutsideOfObjects("the lock " + Objects.requireNonNull(name));
    RandomGenerator random = object.connection().runtime().secureRandom();
    UUID id = new UUID(random.nextLong(), random.nextLong());
    LockHold hold = new LockHold(object, new Request(id, name, permits, ttl, candidate), timeout);
    var unused = hold.ended.thenRun(() -> onEnded(name, hold));
    holds.add(hold);
    if (isClosed) {
      hold.end(new SessionException(SessionException.Reason.CLOSED, false));
    }
    hold.start(releases.getOrDefault(name, CompletableFuture.completedFuture(null)));
    return hold;
  }

  private void onEnded(String name, LockHold hold) {
    CompletableFuture<?> all = releases.merge(name, hold.released, CompletableFuture::allOf);
    var unused = all.thenRun(() -> releases.remove(name, all));
    var unusedRemoval = hold.released.thenRun(() -> holds.remove(hold));
  }

  void onConnected(Connection connection) {
    var unused = connection.stopped().whenComplete((done, failure) -> close());
    if (connection instanceof MemberConnection member) {
      LockExpiry expiry = new LockExpiry(object, state);
      Duration tick = ttl.dividedBy(TICKS_PER_TTL);
      member.clock().repeat(tick, () -> expiry.onTick(tick, member.node().status().isLeader()));
    }
  }

  /** Ends all holds, and refuses new ones. */
  void close() {
    isClosed = true;
    List.copyOf(holds)
        .forEach(hold -> hold.end(new SessionException(SessionException.Reason.CLOSED, false)));
  }

  /** Returns a future that completes when the current holds are released. */
  CompletableFuture<Void> released() {
    return CompletableFuture.allOf(
        List.copyOf(holds).stream()
            .map(hold -> hold.released)
            .toArray(CompletableFuture<?>[]::new));
  }
}
