package io.balsa.raft.driver;

import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A non-reentrant lock for the event loop. Any thread may try to acquire it, but only "balsa-loop" waits for it. */
final class LoopOwnership {
  private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();

  /** The thread "balsa-loop" while it waits for the lock; otherwise null. */
  private volatile @Nullable Thread waiter;

  private final Activity activity = new Activity();

  boolean tryAcquire() {
    boolean acquired = owner.get() == null && owner.compareAndSet(null, Thread.currentThread());
    if (acquired) {
      activity.begin();
    }
    return acquired;
  }

  void acquire() {
    if (tryAcquire()) {
      return;
    }
    // The waiter must be set before the next attempt to acquire the loop. If that attempt fails,
    // the owner unparks this thread when it releases the loop.
    waiter = Thread.currentThread();
    while (!tryAcquire()) {
      LockSupport.park(this);
    }
    waiter = null;
  }

  void release() {
    activity.end();
    owner.set(null);
    Thread waiting = waiter;
    if (waiting != null) {
      LockSupport.unpark(waiting);
    }
  }

  StallDetector.Worker monitor() {
    return new StallDetector.Worker(activity, owner::get);
  }

  boolean isHeld() {
    return owner.get() != null;
  }

  boolean isHeldByCurrentThread() {
    return Thread.currentThread().equals(owner.get());
  }
}
