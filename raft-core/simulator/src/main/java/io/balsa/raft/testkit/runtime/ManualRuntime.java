package io.balsa.raft.testkit.runtime;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A runtime in virtual time, without threads. Tasks run only while the test calls {@link #advance}, {@link #join} or
 * {@link #await}, in the order of their due times, and their exceptions reach the test. Any thread may submit tasks.
 */
public final class ManualRuntime implements RaftRuntime {
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  private static final Duration JOIN_TIMEOUT = Duration.ofHours(1);

  private final Random random;

  /** In the order of submission. Guarded by the monitor of this object, like the state of the lanes. */
  private final List<Task> tasks = new ArrayList<>();

  private volatile long now;
  private @Nullable ManualLane current;

  private record Task(ManualLane lane, long dueAt, Runnable body, @Nullable Timer timer) {}

  /** Creates a runtime whose random numbers, including the secure ones, depend only on the seed. */
  public ManualRuntime(long seed) {
    this.random = new Random(seed);
  }

  /** Runs tasks until none is due. No time passes. */
  public void runDueTasks() {
    advance(Duration.ZERO);
  }

  /** Lets time pass, and runs each task at its due time. */
  public void advance(Duration time) {
    var _ = runUntil(() -> false, time);
  }

  /** @throws IllegalStateException if the future is still incomplete after an hour of virtual time */
  @Override
  public <T> T join(CompletableFuture<T> future) {
    if (!await(future, JOIN_TIMEOUT)) {
      throw new IllegalStateException("no task completes the future");
    }
    return future.join();
  }

  @Override
  public boolean await(CompletableFuture<?> future, Duration timeout) {
    return runUntil(future::isDone, timeout);
  }

  /** Like {@link #advance}, but returns true as soon as the condition holds. */
  public boolean runUntil(BooleanSupplier condition, Duration timeout) {
    long end = after(timeout);
    while (!condition.getAsBoolean()) {
      Task task = takeNext(end);
      if (task == null) {
        return false;
      }
      ManualLane outer = current;
      current = task.lane();
      try {
        task.body().run();
      } finally {
        current = outer;
        task.lane().running--;
        task.lane().checkEnded();
      }
    }
    return true;
  }

  private long after(Duration delay) {
    return now + Math.max(0, Math.min(TimeUnit.NANOSECONDS.convert(delay), Long.MAX_VALUE - now));
  }

  private synchronized @Nullable Task takeNext(long end) {
    Task next =
        tasks.stream()
            .filter(task -> task.dueAt() <= end && task.lane().running < task.lane().parallelism)
            .min(Comparator.comparingLong(Task::dueAt))
            .orElse(null);
    now = Math.max(now, next == null ? end : next.dueAt());
    if (next != null) {
      tasks.remove(next);
      next.lane().running++;
    }
    return next;
  }

  @Override
  public long nanoTime() {
    return now;
  }

  @Override
  public long currentTimeMillis() {
    return START.plusNanos(now).toEpochMilli();
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public RandomGenerator secureRandom() {
    return random;
  }

  @Override
  public Lane lane(String name) {
    return new ManualLane(1);
  }

  @Override
  public Pool pool(String name, int parallelism) {
    return new ManualLane(parallelism);
  }

  private final class ManualLane implements Lane {
    private final int parallelism;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private int running;
    private volatile boolean isShutDown;

    ManualLane(int parallelism) {
      this.parallelism = parallelism;
    }

    private boolean add(Duration delay, Runnable body, @Nullable Timer timer) {
      synchronized (ManualRuntime.this) {
        return !isShutDown && tasks.add(new Task(this, after(delay), body, timer));
      }
    }

    @Override
    public boolean tryExecute(Runnable task) {
      return add(Duration.ZERO, task, null);
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
      Timer timer = new ManualTimer();
      var _ = add(delay, task, timer);
      return timer;
    }

    @Override
    public Timer repeat(Duration pause, Runnable task) {
      Timer timer = new ManualTimer();
      repeat(pause, task, timer);
      return timer;
    }

    private void repeat(Duration pause, Runnable task, Timer timer) {
      Runnable run =
          () -> {
            repeat(pause, task, timer);
            task.run();
          };
      var _ = add(pause, run, timer);
    }

    @Override
    public int waiting() {
      synchronized (ManualRuntime.this) {
        return (int) tasks.stream().filter(t -> t.lane() == this && t.timer() == null).count();
      }
    }

    @Override
    public boolean isCurrent() {
      return current == this;
    }

    @Override
    public CompletableFuture<Void> shutdown() {
      synchronized (ManualRuntime.this) {
        isShutDown = true;
        tasks.removeIf(task -> task.lane() == this && task.timer() != null);
      }
      checkEnded();
      return ended.copy();
    }

    private void checkEnded() {
      if (isShutDown && running == 0 && waiting() == 0) {
        ended.complete(null);
      }
    }

    @Override
    public void close() {
      CompletableFuture<Void> end = shutdown();
      if (!isCurrent()) {
        join(end);
      }
    }
  }

  private final class ManualTimer implements Timer {
    @Override
    public void cancel() {
      synchronized (ManualRuntime.this) {
        tasks.removeIf(task -> task.timer() == this);
      }
    }
  }
}
