package io.balsa.raft.server;

import io.balsa.raft.server.client.Calls;
import io.balsa.raft.server.locks.Hold;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A reentrant lock of {@link ReplicatedLocks} that belongs to a thread. Thread-safe. The methods of {@link Lock} block, and
 * throw a {@link java.util.concurrent.CompletionException} if {@link ReplicatedLocks#tryAcquire} fails. If the lease was
 * lost, locking again and the last {@link #unlock} throw an {@link IllegalMonitorStateException}.
 */
public final class FencedLock implements Lock {
  record Owner(String name, Thread thread) {}

  record Entry(LockHold hold, int count) {}

  private final ReplicatedLocks locks;
  private final String name;
  private final Map<Owner, Entry> entries;

  FencedLock(ReplicatedLocks locks, String name, Map<Owner, Entry> entries) {
    this.locks = locks;
    this.name = name;
    this.entries = entries;
  }

  /**
   * Returns the current thread's acquisition of this lock. Throws an {@link IllegalMonitorStateException} if the thread doesn't
   * hold the lock.
   */
  public LockHold hold() {
    Entry entry = entries.get(owner());
    if (entry == null) {
      throw new IllegalMonitorStateException("this thread doesn't hold the lock " + name);
    }
    return entry.hold();
  }

  /** Returns the fencing token with which the current thread holds this lock; see {@link #hold}. */
  public long token() {
    return hold().token();
  }

  @Override
  public void lock() {
    count(request(Hold.NO_TIMEOUT).join().orElseThrow(), 1);
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    count(await(Hold.NO_TIMEOUT).orElseThrow(), 1);
  }

  @Override
  public boolean tryLock() {
    return enter(request(Duration.ZERO).join());
  }

  @Override
  public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
    return enter(await(Duration.ofNanos(unit.toNanos(time))));
  }

  @Override
  public void unlock() {
    LockHold hold = hold();
    count(hold, -1);
    if (entries.remove(owner(), new Entry(hold, 0))) {
      requireValid(hold); // A lost hold releases itself.
      hold.release().join();
    }
  }

  /** Throws an {@link UnsupportedOperationException}. */
  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException("a replicated lock has no conditions");
  }

  private Optional<LockHold> await(Duration timeout) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    CompletableFuture<Optional<LockHold>> request = request(timeout);
    try {
      return request.get();
    } catch (ExecutionException e) {
      return request.join();
    } catch (InterruptedException e) {
      request.cancel(false);
      var _ = request.thenAccept(late -> late.ifPresent(LockHold::close));
      throw e;
    }
  }

  private CompletableFuture<Optional<LockHold>> request(Duration timeout) {
    if (!entries.containsKey(owner())) {
      Calls.requireMayBlock();
      return locks.tryAcquire(name, timeout);
    }
    requireValid(hold());
    return CompletableFuture.completedFuture(Optional.of(hold()));
  }

  private boolean enter(Optional<LockHold> hold) {
    hold.ifPresent(held -> count(held, 1));
    return hold.isPresent();
  }

  private void count(LockHold hold, int change) {
    entries.compute(
        owner(), (key, old) -> new Entry(hold, (old == null ? 0 : old.count()) + change));
  }

  private void requireValid(LockHold hold) {
    if (!hold.isValid()) {
      throw new IllegalMonitorStateException(
          "the lock " + name + " was lost, so another process may have held it meanwhile");
    }
  }

  private Owner owner() {
    return new Owner(name, Thread.currentThread());
  }
}
