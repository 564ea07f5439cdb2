package io.balsa.kv.testkit.link;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One direction of the link between two members. All connections between the members share the conditions. Thread-safe.
 */
final class DirectedLink {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /** The current delays and faults of this link. Guarded by the lock. */
  private LinkConditions conditions = LinkConditions.NORMAL;

  /** What happened to a chunk of bytes on the link. */
  enum Outcome {
    DELIVERED,
    CORRUPTED,
    CONNECTION_RESET
  }

  void set(LinkConditions next) {
    lock.lock();
    try {
      conditions = next;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  boolean isNormal() {
    return conditions().equals(LinkConditions.NORMAL);
  }

  /** Delays a chunk according to the current conditions and returns its outcome. */
  Outcome transmit(int bytes) throws InterruptedException {
    LinkConditions now = awaitUncut();
    ThreadLocalRandom chance = ThreadLocalRandom.current();
    if (chance.nextDouble() < now.resetChance()) {
      return Outcome.CONNECTION_RESET;
    }
    long nanos =
        now.delay().isZero() ? 0 : now.delay().toNanos() + chance.nextLong(now.delay().toNanos());
    if (now.bytesPerSecond() > 0) {
      nanos += bytes * SECOND_NANOS / now.bytesPerSecond();
    }
    delay(nanos);
    awaitUncut();
    return chance.nextDouble() < now.flipChance() ? Outcome.CORRUPTED : Outcome.DELIVERED;
  }

  LinkConditions awaitUncut() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (conditions.cut()) {
        changed.await();
      }
      return conditions;
    } finally {
      lock.unlock();
    }
  }

  private LinkConditions conditions() {
    lock.lock();
    try {
      return conditions;
    } finally {
      lock.unlock();
    }
  }

  /** Waits until the time has passed or the conditions change. */
  private void delay(long nanos) throws InterruptedException {
    if (nanos <= 0) {
      return;
    }
    lock.lockInterruptibly();
    try {
      LinkConditions initial = conditions;
      long remaining = nanos;
      while (remaining > 0 && conditions == initial) {
        remaining = changed.awaitNanos(remaining);
      }
    } finally {
      lock.unlock();
    }
  }
}
