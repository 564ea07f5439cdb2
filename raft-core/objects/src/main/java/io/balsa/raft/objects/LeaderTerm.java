package io.balsa.raft.objects;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The leadership of this node in one term, as seen by a {@link LeaderTask}. Thread-safe.
 *
 * <p>A node that was separated from the others notices the end of its leadership only after an election timeout.
 * Meanwhile, another node may already be the leader. {@link #number} distinguishes the two: it is higher for every later
 * leader. Pass it to external systems as a fencing token.
 */
public final class LeaderTerm {
  private final long number;
  private final CountDownLatch ended = new CountDownLatch(1);

  LeaderTerm(long number) {
    this.number = number;
  }

  /** Returns the Raft term, which is unique to this leadership and higher than all earlier ones. */
  public long number() {
    return number;
  }

  /** Returns false as soon as this node knows that its leadership has ended, or that the task is being closed. */
  public boolean isCurrent() {
    return ended.getCount() > 0;
  }

  /**
   * Waits for the given time, or until the leadership ends. Returns {@link #isCurrent}, so that a periodic task is a
   * loop: {@code while (term.pause(interval)) { … }}.
   */
  public boolean pause(Duration time) {
    try {
      return !ended.await(time.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  void end() {
    ended.countDown();
  }

  @Override
  public String toString() {
    return "term " + number;
  }
}
