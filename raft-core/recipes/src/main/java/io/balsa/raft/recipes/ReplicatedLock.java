package io.balsa.raft.recipes;

import io.balsa.raft.recipes.LockState.Ticket;
import io.balsa.raft.session.SessionException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A fair lock that one process of the group can hold at a time; see {@link ReplicatedObjects#addLock}. Thread-safe; no
 * method blocks. The lock isn't reentrant.
 *
 * <pre>{@code
 * try (ReplicatedLock.Hold hold = lock.acquire().join()) {
 *   importFile(hold.token());
 * }
 * }</pre>
 *
 * <p>If a process crashes, its session expires after its TTL, and the next process gets the lock. A process that was
 * suspended or disconnected for that long may not know yet that it has lost the lock. To protect external systems against
 * such a process, pass them the {@link Hold#token} and let them reject lower tokens than the highest one so far.
 */
public final class ReplicatedLock {
  /*
   * The replicated queue is the only source of truth; the results of commands can be lost. After
   * each change, `update` compares the queue with the holds of this process. It ends the holds
   * without a ticket, and releases the tickets of this process without a hold. A failed, cancelled
   * or closed hold therefore only has to remove itself, even if its ticket appears later.
   */
  private final ReplicatedObject<LockOperations> lock;
  private final LockState state;
  private final AtomicLong lastRequest = new AtomicLong();

  /** The holds of this process by their request, from before their ticket is proposed. */
  private final Map<Long, Hold> holds = new ConcurrentHashMap<>();

  /** The tokens of the tickets whose release is in flight or waits for a retry. */
  private final Set<Long> releasing = ConcurrentHashMap.newKeySet();

  /** Whether this process has ever used the lock, so that it must follow the queue. */
  private final AtomicBoolean isInUse = new AtomicBoolean();

  /** The possession of the lock. Thread-safe. */
  public final class Hold implements AutoCloseable {
    private final long request = lastRequest.incrementAndGet();
    private final CompletableFuture<Hold> acquired = new CompletableFuture<>();
    private final CompletableFuture<Void> lost = new CompletableFuture<>();

    /** Whether this node has applied the command that adds the ticket. */
    private volatile boolean isEnqueued;

    private volatile long token;

    private Hold() {}

    /** Returns the fencing token, which is higher than that of every earlier holder. */
    public long token() {
      return token;
    }

    /**
     * Returns a future that completes when the lock is lost before {@link #close}: this node has learned that its session
     * has ended or that it was removed from the group, or the node or its objects are stopping.
     */
    public CompletableFuture<Void> lost() {
      return lost.copy();
    }

    /** Releases the lock without waiting for the result. The release is repeated until it succeeds. Idempotent. */
    @Override
    public void close() {
      if (holds.remove(request) != null) {
        releaseUnowned();
      }
    }

    /** Reads the session and the queue after {@link #isEnqueued}, because older ones could lack the ticket. */
    private void update() {
      if (!isEnqueued) {
        return;
      }
      long session = lock.connection().sessionId();
      List<Ticket> queue = state.queue();
      for (Ticket ticket : queue) {
        if (ticket.session() == session && ticket.request() == request) {
          token = ticket.token();
          if (ticket.equals(queue.get(0))) {
            acquired.complete(this);
          }
          return;
        }
      }
      if (holds.remove(request) != null) {
        acquired.completeExceptionally(
            new IllegalStateException("the session has ended while waiting for the lock"));
        lost.complete(null);
      }
    }
  }

  ReplicatedLock(ReplicatedObject<LockOperations> lock, LockState state) {
    this.lock = lock;
    this.state = state;
  }

  /**
   * Waits for the lock, in the order of the calls and without a time limit. To give up, cancel the future. The future
   * fails like those of {@link ReplicatedObject}, or with an {@link IllegalStateException} if the session ends while
   * waiting. A call that has failed or was cancelled doesn't keep the lock or its place in the queue.
   */
  public CompletableFuture<Hold> acquire() {
    Connection connection = lock.connection();
    if (isInUse.compareAndSet(false, true)) {
      lock.addListener(this::update);
      connection.addSessionListener(this::update);
    }
    Hold hold = new Hold();
    holds.put(hold.request, hold);
    var unused =
        hold.acquired.whenComplete(
            (acquired, failure) -> {
              if (acquired != hold) { // The call has failed, or the caller has given up.
                hold.close();
              }
            });
    var unusedOutcome =
        lock.runAsync(on -> on.enqueue(Caller.SELF, hold.request), TimeLimit.NONE)
            .whenComplete(
                (done, failure) -> {
                  if (failure == null || isAppliedWithoutResult(failure)) {
                    hold.isEnqueued = true;
                    hold.update();
                  } else {
                    hold.acquired.completeExceptionally(failure);
                  }
                });
    return hold.acquired;
  }

  private static boolean isAppliedWithoutResult(Throwable failure) {
    return TimeLimit.unwrap(failure) instanceof SessionException session
        && session.reason() == SessionException.Reason.RESULT_EVICTED;
  }

  private void update() {
    releaseUnowned();
    holds.values().forEach(Hold::update);
  }

  private void releaseUnowned() {
    long session = lock.connection().sessionId();
    for (Ticket ticket : state.queue()) {
      if (ticket.session() == session
          && !holds.containsKey(ticket.request())
          && releasing.add(ticket.token())) {
        var unused =
            lock.runAsync(on -> on.release(ticket.token()), TimeLimit.NONE)
                .whenCompleteAsync(
                    (done, failure) -> {
                      releasing.remove(ticket.token());
                      releaseUnowned();
                    },
                    lock.connection().clock()::retry);
      }
    }
  }
}
