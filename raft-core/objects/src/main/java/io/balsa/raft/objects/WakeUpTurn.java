package io.balsa.raft.objects;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lets the idle workers of an object check for work one after the other. A change wakes all of them. If they checked at the
 * same time, all would call a command to take the same job. Instead, a worker's turn lasts until its first command has been
 * applied, so the next worker sees whether there is still work. Thread-safe.
 */
final class WakeUpTurn {
  /** The next worker doesn't wait longer, because a task can work for a long time before its first command. */
  private static final long WAIT_MILLIS_MAX = 200;

  private final Semaphore semaphore;
  private final AtomicBoolean isHeld = new AtomicBoolean();

  /** @param semaphore has one permit, which all workers of an object share */
  WakeUpTurn(Semaphore semaphore) {
    this.semaphore = semaphore;
  }

  /** Waits for the turn, but only for a short time. */
  void begin() throws InterruptedException {
    if (semaphore.tryAcquire(WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
      isHeld.set(true);
    }
  }

  /** Ends the turn if this worker has it. */
  void end() {
    if (isHeld.compareAndSet(true, false)) {
      semaphore.release();
    }
  }
}
