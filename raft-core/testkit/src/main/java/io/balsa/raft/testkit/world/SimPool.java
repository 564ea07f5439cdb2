package io.balsa.raft.testkit.world;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** An executor of a simulated process: a thread pool, or a lane, which runs one task at a time. */
final class SimPool implements RaftRuntime.Lane {
  final SimProcess process;
  final String name;

  private final World world;
  private final int parallelism;
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final List<LongSupplier> lazyCharges = new ArrayList<>();
  private final Runnable step = this::step;

  /** The number of simulated threads that are waking up, running or blocked. */
  private int workers;

  private long busyNanos;
  private long nextWakeUpNanos;
  private boolean isShutDown;

  SimPool(SimProcess process, String name, int parallelism) {
    this.process = process;
    this.world = process.world();
    this.name = name;
    this.parallelism = parallelism;
  }

  @Override
  public boolean tryExecute(Runnable task) {
    if (!isShutDown && process.isAlive()) {
      tasks.add(task);
      if (workers < parallelism) {
        workers++;
        world.after(process.wakeUpNanos() + nextWakeUpNanos, step);
        nextWakeUpNanos = 0;
      }
    }
    return !isShutDown;
  }

  /**
   * Like {@link #execute}, but runs the task at once if the pool is idle, which saves a simulation event. Must not be called from
   * within a task.
   */
  void executeNow(Runnable task) {
    if (workers > 0 || isShutDown || !process.isAlive()) {
      execute(task);
    } else {
      tasks.add(task);
      workers++;
      step();
    }
  }

  /**
   * Simulates slow work: keeps the thread busy for {@code afterNanos} after the running task, and delays the next task that finds
   * the pool idle by {@code beforeNextNanos}.
   */
  void charge(long afterNanos, long beforeNextNanos) {
    busyNanos += afterNanos;
    nextWakeUpNanos = beforeNextNanos;
  }

  /** Keeps the thread busy after the running task and its earlier lazy charges, for a time that is determined only then. */
  void chargeLazily(LongSupplier nanos) {
    lazyCharges.add(nanos);
  }

  boolean defers(Runnable event) {
    return process.defers(name, event);
  }

  private void step() {
    if (!process.isAlive() || defers(step)) {
      return;
    }
    Runnable task = tasks.poll();
    if (task != null) {
      run(task);
    }
    if (busyNanos > 0 || !lazyCharges.isEmpty() || !tasks.isEmpty()) {
      stepAfter(List.copyOf(lazyCharges).iterator(), busyNanos + process.wakeUpNanos() / 4);
      lazyCharges.clear();
      busyNanos = 0;
    } else if (--workers == 0 && isShutDown && process.isAlive()) {
      run(() -> ended.complete(null));
    }
  }

  private void stepAfter(Iterator<LongSupplier> charges, long furtherNanos) {
    long nanos = charges.hasNext() ? charges.next().getAsLong() : 0;
    if (charges.hasNext()) {
      world.after(nanos, () -> stepAfter(charges, furtherNanos));
    } else {
      world.after(nanos + furtherNanos, step);
    }
  }

  private void run(Runnable task) {
    world.scheduler.current = this;
    try {
      task.run();
    } catch (Throwable t) {
      if (process.isAlive()) {
        world.fail(t);
      }
    } finally {
      world.scheduler.current = null;
      var _ = Thread.interrupted();
    }
  }

  @Override
  public int waiting() {
    return tasks.size();
  }

  @Override
  public boolean isCurrent() {
    return world.scheduler.current == this;
  }

  @Override
  public CompletableFuture<Void> shutdown() {
    isShutDown = true;
    if (workers == 0 && process.isAlive()) {
      ended.complete(null);
    }
    return ended.copy();
  }

  @Override
  public void close() {
    CompletableFuture<Void> end = shutdown();
    if (!isCurrent()) {
      process.join(end);
    }
  }

  @Override
  public RaftRuntime.Timer schedule(Duration delay, Runnable task) {
    return new SimTimer(delay, task, false);
  }

  @Override
  public RaftRuntime.Timer repeat(Duration pause, Runnable task) {
    return new SimTimer(pause, task, true);
  }

  /** Moves the timers of a process after its clock has changed. */
  static void rescheduleTimers(SimProcess process) {
    for (Runnable event : process.world().queue.pending()) {
      if (event instanceof SimTimer timer) {
        timer.rescheduleIfOf(process);
      }
    }
  }

  /** A timer in virtual time. If it is cancelled or rescheduled, its old event stays in the queue and is ignored. */
  private final class SimTimer implements RaftRuntime.Timer, Runnable {
    private static final long UNSCHEDULED = -1;

    private final Duration delay;
    private final boolean repeats;
    private @Nullable Runnable task;
    private long localDeadline;
    private long eventAt = UNSCHEDULED;

    SimTimer(Duration delay, Runnable task, boolean repeats) {
      this.delay = delay;
      this.task = task;
      this.repeats = repeats;
      start();
    }

    private void start() {
      localDeadline = process.deadline(delay);
      scheduleEvent();
    }

    private void scheduleEvent() {
      long at = Math.max(world.now(), process.clock.virtualTime(localDeadline));
      if (at != eventAt && task != null) {
        eventAt = at;
        world.after(at - world.now(), this);
      }
    }

    void rescheduleIfOf(SimProcess changed) {
      if (changed == process && eventAt != UNSCHEDULED) {
        scheduleEvent();
      }
    }

    @Override
    public void run() {
      if (task != null && eventAt == world.now()) {
        eventAt = UNSCHEDULED;
        executeNow(this::expire);
      }
    }

    private void expire() {
      if (task != null && !isShutDown) {
        task.run();
        if (repeats) {
          start();
        }
      }
    }

    @Override
    public void cancel() {
      task = null;
    }
  }
}
