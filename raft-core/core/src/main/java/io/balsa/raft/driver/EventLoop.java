package io.balsa.raft.driver;

import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the host's event loop on one thread at a time, with as few wake-ups as possible. Thread-safe. */
final class EventLoop {
  /*
   * Waking a thread takes longer than most iterations, so an iteration runs on a thread that is already awake:
   *
   *   event                 thread that runs the iteration
   *   messages              the I/O thread that has read them; it also writes the responses
   *   proposals, reads      an I/O thread, which must wake up anyway to write the appends
   *   durable writes        the log writer
   *   deadlines             the lane "balsa-loop"; also messages, proposals and reads if the transport has no I/O thread
   *
   * No item is missed: adding an item requests a wake-up, unless a wake-up is already pending or the loop is running.
   * The woken thread clears the pending flag before it drains the inbox. After a thread has released the loop, it
   * checks the inbox again and requests a wake-up if there are new items.
   *
   * No deadline is missed: each iteration ensures that a timer expires no later than the next deadline. If the timer
   * finds the loop running, the owner sees its flag after the release. The timer's iteration also drains the inbox, so
   * that a stuck I/O thread can't delay items indefinitely.
   *
   * An iteration never blocks: it doesn't access the disk or call a state machine, a listener or the continuation of a
   * future (NodeFuture).
   */

  /** The maximum number of items per iteration. The limit ensures that deadlines are also checked under high load. */
  private static final int ITEMS_PER_ITERATION_MAX = 10_000;

  private static final long NEVER = Long.MAX_VALUE;

  private final Inbox inbox;
  private final RaftRuntime runtime;
  private final Lane lane;
  private final Handler handler;
  private final Predicate<Runnable> ioExecutor;
  private final Activity activity = new Activity();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** The thread that runs the current iteration. No thread ever waits for this lock. */
  private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();

  /** Whether a thread was asked to run an iteration, but hasn't started yet. */
  private final AtomicBoolean wakeUpPending = new AtomicBoolean();

  /** The items of the current iteration. Preallocated, because growing the list could fail and lose items. */
  private final List<InboxItem> items = new ArrayList<>(ITEMS_PER_ITERATION_MAX);

  // Only the owner accesses the next two fields.
  private RaftRuntime.Timer timer = () -> {};
  private long timerDueAt = NEVER;

  private volatile boolean hasTimerExpired;

  interface Handler {
    /** Handles the items and all expired deadlines. Doesn't throw. */
    void run(List<InboxItem> items);

    /** Returns the time at which {@link #run} must be called even if no item arrives. */
    long nextDeadline();

    /** Stops the host after an error outside {@link #run}, and discards the items. Doesn't throw. */
    void fail(List<InboxItem> items, Throwable cause);
  }

  /** @param ioExecutor schedules a task on an I/O thread, or returns false if the transport has no I/O thread */
  EventLoop(
      long inboxBytesMax,
      Supplier<NodeStoppedException> stopReason,
      RaftRuntime runtime,
      Handler handler,
      Predicate<Runnable> ioExecutor) {
    this.inbox = new Inbox(inboxBytesMax, stopReason, this::requestWakeUp);
    this.runtime = runtime;
    this.lane = runtime.lane("balsa-loop");
    this.handler = handler;
    this.ioExecutor = ioExecutor;
  }

  Inbox inbox() {
    return inbox;
  }

  StallDetector.Worker monitor() {
    return new StallDetector.Worker(activity, owner::get);
  }

  boolean isRunningOnCurrentThread() {
    return Thread.currentThread().equals(owner.get());
  }

  /** Discards all items. The future completes when the last iteration has ended. */
  CompletableFuture<Void> stop() {
    inbox.close();
    lane.shutdown();
    tryRun();
    return ended;
  }

  /** Runs an iteration, unless another thread is running one. That thread then checks the inbox again. */
  void tryRun() {
    if (owner.get() != null || !owner.compareAndSet(null, Thread.currentThread())) {
      return;
    }
    if (inbox.isClosed()) {
      owner.set(null);
      ended.complete(null);
      return;
    }
    activity.begin();
    try {
      inbox.drainTo(items, ITEMS_PER_ITERATION_MAX);
      handler.run(items);
      items.clear();
      setTimer();
    } catch (Throwable t) {
      handler.fail(items, t);
      items.clear();
    } finally {
      activity.end();
      owner.set(null);
    }
    if (inbox.isClosed()) {
      tryRun();
    } else if (hasTimerExpired) {
      lane.execute(this::tryRun);
    } else if (!inbox.isEmpty()) {
      requestWakeUp();
    }
  }

  /**
   * Sets the timer to the next deadline, unless it already fires earlier. Most iterations postpone the deadline, and so needn't
   * reschedule the timer.
   */
  private void setTimer() {
    if (hasTimerExpired) {
      hasTimerExpired = false;
      timerDueAt = NEVER;
    }
    long deadline = handler.nextDeadline();
    if (deadline < timerDueAt) {
      timer.cancel();
      timerDueAt = deadline;
      long now = runtime.nanoTime();
      timer = lane.schedule(Duration.ofNanos(Math.max(deadline, now) - now), this::onTimer);
    }
  }

  private void onTimer() {
    hasTimerExpired = true;
    tryRun();
  }

  private void requestWakeUp() {
    // The plain reads avoid the cost of a compare-and-set under load, when a wake-up is usually
    // pending.
    if (owner.get() != null || wakeUpPending.get() || !wakeUpPending.compareAndSet(false, true)) {
      return;
    }
    if (!ioExecutor.test(this::onWakeUp)) {
      lane.execute(this::onWakeUp);
    }
  }

  private void onWakeUp() {
    wakeUpPending.set(false);
    tryRun();
  }
}
