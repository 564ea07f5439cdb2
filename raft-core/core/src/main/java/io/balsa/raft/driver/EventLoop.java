package io.balsa.raft.driver;

import io.balsa.raft.model.NodeStoppedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the host's event loop on one thread at a time, with as few wake-ups as possible. Thread-safe. */
final class EventLoop implements Runnable {
  /*
   * Waking a thread takes longer than most iterations, so an iteration runs on a thread that is already awake:
   *
   *   event                 thread that runs the iteration
   *   messages              the I/O thread that has read them; it also writes the responses
   *   proposals, reads      an I/O thread, which must wake up anyway to write the appends
   *   durable writes        the log writer
   *   deadlines             "balsa-loop"; also messages, proposals and reads if the transport has no I/O thread
   *
   * No item is missed: adding an item requests a wake-up, unless a wake-up is already pending or the loop is running.
   * The woken thread clears the pending flag before it drains the inbox. After a thread has released the loop, it
   * checks the inbox again and requests a wake-up if there are new items. "balsa-loop" also checks the inbox before it
   * sleeps.
   *
   * No deadline is missed: wakeUpAt is the time at which "balsa-loop" wakes up. If an iteration on another thread sets
   * an earlier deadline, that thread wakes "balsa-loop". Each time "balsa-loop" wakes up, it also drains the inbox, so
   * that a stuck I/O thread can't delay items indefinitely.
   *
   * An iteration never blocks: it doesn't access the disk or call a state machine, a listener or the continuation of a
   * future (NodeFuture).
   */

  /** The maximum number of items per iteration. The limit ensures that deadlines are also checked under high load. */
  private static final int ITEMS_PER_ITERATION_MAX = 10_000;

  private static final long AWAKE = Long.MIN_VALUE;

  private final Inbox inbox;
  private final LongSupplier clock;
  private final Handler handler;
  private final Predicate<Runnable> ioExecutor;
  private final LoopOwnership ownership = new LoopOwnership();

  /** Whether an I/O thread was asked to run an iteration, but hasn't started yet. */
  private final AtomicBoolean wakeUpPending = new AtomicBoolean();

  /** The items of the current iteration. Preallocated, because growing the list could fail and lose items. */
  private final List<InboxItem> items = new ArrayList<>(ITEMS_PER_ITERATION_MAX);

  /** The time at which "balsa-loop" wakes up, or {@link #AWAKE}. Only the owner of the loop accesses this field. */
  private long wakeUpAt = AWAKE;

  private volatile @Nullable Thread thread;

  interface Handler {
    /** Handles the items and all expired deadlines. Returns false if there was nothing to handle. Doesn't throw. */
    boolean run(List<InboxItem> items);

    /** Returns the time at which {@link #run} must be called even if no item arrives. */
    long nextDeadline();

    /** Stops the host after an error outside {@link #run}, and discards the items. Doesn't throw. */
    void fail(List<InboxItem> items, Throwable cause);
  }

  /** @param ioExecutor schedules a task on an I/O thread, or returns false if the transport has no I/O thread */
  EventLoop(
      long inboxBytesMax,
      Supplier<NodeStoppedException> stopReason,
      LongSupplier clock,
      Handler handler,
      Predicate<Runnable> ioExecutor) {
    this.inbox = new Inbox(inboxBytesMax, stopReason, this::requestWakeUp);
    this.clock = clock;
    this.handler = handler;
    this.ioExecutor = ioExecutor;
  }

  Inbox inbox() {
    return inbox;
  }

  StallDetector.Worker monitor() {
    return ownership.monitor();
  }

  boolean isRunningOnCurrentThread() {
    return ownership.isHeldByCurrentThread();
  }

  /** The body of the thread "balsa-loop". After this method has returned, no thread runs another iteration. */
  @Override
  public void run() {
    thread = Thread.currentThread();
    while (!inbox.isClosed()) {
      ownership.acquire();
      boolean wasBusy;
      long sleepUntil;
      try {
        wasBusy = runIteration();
        wakeUpAt = wasBusy ? AWAKE : handler.nextDeadline();
        sleepUntil = wakeUpAt;
      } finally {
        ownership.release();
      }
      if (!wasBusy) {
        inbox.await(sleepUntil - clock.getAsLong());
      }
    }
    ownership.acquire();
  }

  /** Runs an iteration, unless another thread is running one. That thread then checks the inbox again. */
  void tryRun() {
    if (!ownership.tryAcquire()) {
      return;
    }
    boolean isEarlier;
    try {
      runIteration();
      isEarlier = handler.nextDeadline() < wakeUpAt;
      if (isEarlier) {
        wakeUpAt = AWAKE;
      }
    } finally {
      ownership.release();
    }
    if (isEarlier) {
      LockSupport.unpark(thread);
    } else if (!inbox.isEmpty()) {
      requestWakeUp();
    }
  }

  private boolean runIteration() {
    try {
      inbox.drainTo(items, ITEMS_PER_ITERATION_MAX);
      return handler.run(items);
    } catch (Throwable t) {
      handler.fail(items, t);
      return false;
    } finally {
      items.clear();
    }
  }

  private void requestWakeUp() {
    // The plain reads avoid the cost of a compare-and-set under load, when a wake-up is usually
    // pending.
    if (ownership.isHeld() || wakeUpPending.get() || !wakeUpPending.compareAndSet(false, true)) {
      return;
    }
    if (!ioExecutor.test(this::onWakeUp)) {
      wakeUpPending.set(false);
      inbox.wake();
    }
  }

  private void onWakeUp() {
    wakeUpPending.set(false);
    tryRun();
  }
}
