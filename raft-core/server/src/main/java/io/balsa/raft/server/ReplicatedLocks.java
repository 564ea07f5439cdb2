package io.balsa.raft.server;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.wire.LocksWire;
import io.balsa.raft.server.wire.LocksWire.Leader;
import io.balsa.raft.server.wire.LocksWire.Request;
import io.balsa.raft.session.SessionException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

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
 * <p>Holds are delivered on a pool of threads that doesn't renew the leases. The futures outlast elections and
 * expired sessions. They fail with a {@link SessionException} if the service is closed, and with an
 * {@link IllegalStateException} if this process has 120,000 holders and waiters, or the cluster about twice as many. To give
 * up waiting, cancel the future.
 */
public final class ReplicatedLocks {
  static final String GROUP = "balsa.locks";
  private static final Duration DEFAULT_TTL = Duration.ofSeconds(15);

  final LockClient client;

  private final Duration ttl;

  ReplicatedLocks(RaftGroup group) {
    this(new LockClient(group), DEFAULT_TTL);
  }

  private ReplicatedLocks(LockClient client, Duration ttl) {
    if (ttl.compareTo(LockMachine.TTL_MIN) < 0 || ttl.compareTo(LockMachine.TTL_MAX) > 0) {
      throw new InvalidConfigException("the TTL of locks must be 100 ms to 1 day, but was " + ttl);
    }
    this.client = client;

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
    return new ReplicatedLocks(client, value);
  }

  /** Returns a lock for blocking calls, which belongs to a thread and is reentrant. There is no need to cache it. */
  public FencedLock get(String name) {
    return new FencedLock(this, name, client.entries);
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
    return request(name, permits, "", LockHold.NO_TIMEOUT).acquired;
  }

  /** Like {@link #acquirePermit}, with a timeout like that of {@link #tryAcquire}. */
  public CompletableFuture<Optional<LockHold>> tryAcquirePermit(
      String name, int permits, Duration timeout) {
    Duration limited = timeout.compareTo(LockHold.NO_TIMEOUT) < 0 ? timeout : LockHold.NO_TIMEOUT;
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
   * Campaigns for a leadership until the election or the service is closed.
   *
   * @param candidate what {@link #leader} returns while this process leads, such as its address
   * @param onElected receives each leadership, which lasts until it is {@link LockHold#lost} or released. May block. If it
   *     throws an exception, the leadership is lost
   */
  public LeaderElection elect(String name, String candidate, Consumer<LockHold> onElected) {
    LeaderElection election =
        new LeaderElection(
            name, client, () -> request(name, 1, candidate, LockHold.NO_TIMEOUT), onElected);
    election.campaign();
    return election;
  }

  /** Returns the candidate that has won an election. Linearizable, but a crashed leader remains until its lease expires. */
  public CompletableFuture<Optional<String>> leader(String name) {
    var query = LocksWire.Query.newBuilder().setElection(name);
    return client
        .group
        .query(ReadMode.LINEARIZABLE, Protobuf.encode(query))
        .thenApply(
            answer ->
                Optional.of(LockMachine.decode(Leader.parser(), answer))
                    .filter(Leader::hasCandidate)
                    .map(Leader::getCandidate));
  }

  private LockHold request(String name, int permits, String candidate, Duration timeout) {
    if (permits < 1) {
      throw new IllegalArgumentException("permits must be at least 1, but was " + permits);
    }
    int chars = Math.max(name.length(), candidate.length());
    if (chars > LockMachine.TEXT_CHARS_MAX) {
      throw new IllegalArgumentException(
          "a name or candidate has %s characters, but at most %s are allowed"
              .formatted(chars, LockMachine.TEXT_CHARS_MAX));
    }

    return client.request(
        Request.newBuilder().setName(name).setPermits(permits).setCandidate(candidate),
        ttl,
        timeout);
  }
}
