package io.balsa.raft.testkit.world;

import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Runs the events of a world, and lets them block like coroutines. */
final class Scheduler {
  /*
   * Only the thread that holds the baton runs. An event that blocks keeps its thread, and passes the baton to an idle
   * carrier thread, which continues with the next event. To resume the blocked event, that carrier passes the baton back
   * and becomes idle. Each pass is a happens-before edge, so the world's state needs no locks.
   *
   * The world's creator runs no events, because an event that blocks on its stack would keep it from returning. While it
   * waits, it checks that the carriers make progress.
   */

  private static final Executor CARRIERS = Executors.newCachedThreadPool(Carrier::new);
  private static final int EVENTS_PER_SECOND_MAX = 1_000_000;

  /** The real time after which an event counts as hung if its thread is waiting. */
  private static final int WAITING_SECONDS_MAX = 10;

  /** The real time after which an event counts as hung if its thread is computing. */
  private static final int RUNNING_SECONDS_MAX = 60;

  /** The pool whose task is running. */
  @Nullable SimPool current;

  Runnable afterEachEvent = () -> {};

  private final EventQueue queue;
  private final EventTrace trace;
  private final List<Waiter> blocked = new ArrayList<>();
  private final Semaphore creatorsTurn = new Semaphore(0);
  private final AtomicLong events = new AtomicLong();
  private volatile Thread running = Thread.currentThread();
  private volatile boolean isHung;
  private @Nullable Semaphore nextTurn;
  private @Nullable Throwable failure;
  private boolean isFailureThrown;
  private boolean isClosed;
  private long lastLivelockCheckAt;

  private static final class Carrier extends Thread {
    @Nullable Scheduler scheduler;

    Carrier(Runnable work) {
      super(work, "balsa-simulation");
      setDaemon(true);
    }
  }

  /** A blocked call. As an event, it resumes the call. */
  private final class Waiter implements Runnable {
    final @Nullable SimPool pool = current;
    final Semaphore turn = isInEvent() ? new Semaphore(0) : creatorsTurn;
    boolean isResumed;

    @Override
    public void run() {
      if (!isResumed && (pool == null || !pool.defers(this))) {
        isResumed = true;
        nextTurn = turn;
      }
    }
  }

  Scheduler(EventQueue queue, EventTrace trace) {
    this.queue = queue;
    this.trace = trace;
  }

  static Optional<SimProcess> processOfThread() {
    return Thread.currentThread() instanceof Carrier carrier && carrier.scheduler != null
        ? Optional.ofNullable(carrier.scheduler.current).map(pool -> pool.process)
        : Optional.empty();
  }

  boolean isInEvent() {
    return Thread.currentThread() instanceof Carrier carrier && carrier.scheduler == this;
  }

  long events() {
    return events.getOpaque();
  }

  boolean isClosed() {
    return isClosed;
  }

  void fail(Throwable cause) {
    if (failure == null && !isClosed) {
      failure = cause;
      trace.freeze();
    }
  }

  void runGuarded(Runnable action) {
    try {
      action.run();
    } catch (ProcessKilled e) {
      // Not a failure: the action's simulated process has crashed.
    } catch (Throwable t) {
      fail(t);
    }
  }

  boolean await(CompletableFuture<?> future, long timeoutNanos) {
    checkCallerMayContinue();
    if (future.isDone()) {
      return true;
    }
    Waiter waiter = new Waiter();
    queue.after(timeoutNanos, waiter);
    var _ =
        future.handle((result, error) -> {
          queue.after(waiter.pool == null ? 0 : waiter.pool.process.wakeUpNanos(), waiter);
          return true;
        });
    block(waiter);
    checkCallerMayContinue();
    return future.isDone();
  }

  private void block(Waiter waiter) {
    current = null;
    if (isInEvent()) {
      blocked.add(waiter);
      CARRIERS.execute(this::runEvents);
      waiter.turn.acquireUninterruptibly();
      running = Thread.currentThread();
      blocked.remove(waiter);
    } else {
      CARRIERS.execute(this::runEvents);
      superviseCarriers();
    }
    current = waiter.pool;
  }

  private void checkCallerMayContinue() {
    if (isClosed || (current != null && !current.process.isAlive())) {
      throw new ProcessKilled();
    }
    if (failure != null && !isInEvent()) {
      throwFailure(failure);
    }
  }

  private void throwFailure(Throwable cause) {
    isFailureThrown = true;
    if (cause instanceof Error error) {
      throw error;
    }
    throw cause instanceof RuntimeException e ? e : new IllegalStateException(cause);
  }

  /**
   * Runs events on this thread until another thread must continue, or the run ends. The queue is never empty here, because it
   * contains the timeout of the blocking call that the world's creator has made.
   */
  private void runEvents() {
    Carrier carrier = (Carrier) Thread.currentThread();
    carrier.scheduler = this;
    running = carrier;
    while (nextTurn == null && failure == null && !isClosed && !isHung) {
      Runnable event = queue.next();
      countEvent();
      runGuarded(event);
      runGuarded(afterEachEvent);
    }
    Semaphore turn = nextTurn == null ? creatorsTurn : nextTurn;
    nextTurn = null;
    carrier.scheduler = null;
    turn.release();
  }

  private void countEvent() {
    trace.mix(queue.now());
    events.setOpaque(events() + 1);
    if (events() % EVENTS_PER_SECOND_MAX == 0) {
      if (queue.now() - lastLivelockCheckAt < World.SECOND) {
        fail(new PropertyViolation("Termination", "livelock: a million events within a second"));
      }
      lastLivelockCheckAt = queue.now();
    }
  }

  /**
   * Blocks the world's creator until it may run again, and detects hung events meanwhile. Counts its checks instead of reading a
   * clock, so that a suspended JVM doesn't look hung.
   */
  private void superviseCarriers() {
    boolean isInterrupted = false;
    long seen = -1;
    int stuckSeconds = 0;
    int waitingSeconds = 0;
    while (!isHung) {
      try {
        if (creatorsTurn.tryAcquire(1, TimeUnit.SECONDS)) {
          break;
        }
      } catch (InterruptedException e) {
        isInterrupted = true;
      }
      stuckSeconds = events() == seen ? stuckSeconds + 1 : 0;
      boolean isWaiting = stuckSeconds > 0 && running.getState() != Thread.State.RUNNABLE;
      waitingSeconds = isWaiting ? waitingSeconds + 1 : 0;
      seen = events();
      if (waitingSeconds >= WAITING_SECONDS_MAX || stuckSeconds >= RUNNING_SECONDS_MAX) {
        abandonHungEvent();
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void abandonHungEvent() {
    isHung = true;
    var hang =
        new PropertyViolation(
            "Termination", "an event doesn't return; its thread is " + running.getState());
    hang.setStackTrace(running.getStackTrace());
    fail(hang);
  }

  /** Resumes the blocked tasks of a crashed process, whose calls then throw {@link ProcessKilled}. */
  void unwind(SimProcess process) {
    for (Waiter waiter : blocked) {
      if (waiter.pool != null && waiter.pool.process == process) {
        queue.after(0, waiter);
      }
    }
  }

  void close() {
    isClosed = true;
    trace.freeze();
    while (!isHung && !blocked.isEmpty()) {
      blocked.get(0).turn.release();
      superviseCarriers();
    }
    if (failure != null && !isFailureThrown) {
      throwFailure(failure);
    }
  }
}
