package io.balsa.raft.testkit.world;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import io.balsa.raft.spi.RaftRuntime.Pool;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * A process, from its start to its crash. The tasks of its lanes and pools are events of the world. Each starts after a
 * short random delay, so the seed decides how the lanes interleave. An exception of a task fails the run.
 *
 * <p>A process can crash in the middle of a task. That task may catch {@link ProcessKilled} and continue, but it can't
 * use the disk, send, block or start tasks. It can still complete futures and call listeners, so an observer that doesn't
 * use the network must check {@link #isAlive}.
 */
public final class SimProcess implements RaftRuntime {
  public static final long EPOCH_MILLIS = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

  /** The release of the software that this process runs, for simulations of upgrades; 0 if it doesn't matter. */
  public int release;

  final SimClock clock = new SimClock();

  private final World world;
  private final String host;
  private final SplittableRandom random;
  private final SplittableRandom scheduling;
  private final long wakeUpNanosMax;
  private final boolean isPreempted;
  private final SortedSet<String> laneNames = new TreeSet<>();
  final SimPool io;
  private final Pool main;
  private final Set<Runnable> crashListeners = new LinkedHashSet<>();
  private final Map<String, Long> stalledUntil = new HashMap<>();

  /** The events that wait for the end of a pause or a stall. */
  private final List<Runnable> deferred = new ArrayList<>();

  private long pausedUntil;
  private long wallClockOffsetMillis;
  private boolean hasCrashed;

  SimProcess(World world, String host) {
    this.world = world;
    this.host = host;
    this.random = world.random("process " + host);
    this.scheduling = random.split();
    this.wakeUpNanosMax = (4 * World.MICRO) << scheduling.nextInt(7);
    this.isPreempted = world.isEnabled("preemption", 0.5);
    this.io = (SimPool) lane("io");
    this.main = pool("main", Integer.MAX_VALUE);
    clock.jump(-world.now());
  }

  public World world() {
    return world;
  }

  /** Returns the name of the host, which is the process's address in the network. */
  public String host() {
    return host;
  }

  /** Returns the single-threaded executor "io", on which the network delivers messages. */
  public Lane io() {
    return io;
  }

  /** Runs a task that may block, as if on a new thread of this process. */
  public void spawn(Runnable task) {
    main.execute(task);
  }

  // ---- Faults

  public boolean isAlive() {
    return !hasCrashed && !world.scheduler.isClosed();
  }

  /** Throws {@link ProcessKilled} if the process has ended. */
  public void checkAlive() {
    if (!isAlive()) {
      throw new ProcessKilled();
    }
  }

  /** Ends the process like {@code kill -9}. Idempotent. A task that crashes its own process then calls {@link #checkAlive}. */
  public void crash() {
    if (isAlive()) {
      hasCrashed = true;
      deferred.clear();
      world.scheduler.unwind(this);
      List.copyOf(crashListeners).forEach(world::check);
      crashListeners.clear();
    }
  }

  /** Calls the listener within {@link #crash}, possibly in the middle of a task. The listener must not block. */
  public void onCrash(Runnable listener) {
    crashListeners.add(listener);
  }

  void removeCrashListener(Runnable listener) {
    crashListeners.remove(listener);
  }

  /** Runs no task for this long, like a stopped process. The clocks continue. */
  public void pause(long nanos) {
    pausedUntil = Math.max(pausedUntil, world.now() + nanos);
    world.after(nanos, this::retryDeferred);
  }

  public boolean isPaused() {
    return world.now() < pausedUntil;
  }

  /** Like {@link #pause}, but only for the executors with this name. */
  public void stall(String lane, long nanos) {
    stalledUntil.merge(lane, world.now() + nanos, Math::max);
    world.after(nanos, this::retryDeferred);
  }

  /** Returns the sorted names of all executors that this process has created. */
  public List<String> laneNames() {
    return List.copyOf(laneNames);
  }

  /** Returns the name of the executor whose task is running, if it belongs to this process. */
  public Optional<String> currentLane() {
    return Optional.ofNullable(world.scheduler.current)
        .filter(pool -> pool.process == this)
        .map(pool -> pool.name);
  }

  /** Ends the pause and all stalls. */
  public void resume() {
    pausedUntil = 0;
    stalledUntil.clear();
    retryDeferred();
  }

  /** Returns whether the executor with this name is paused or stalled. If so, runs the event again later. */
  boolean defers(String lane, Runnable event) {
    return (isPaused() || stalledUntil.containsKey(lane)) && isAlive() && deferred.add(event);
  }

  private void retryDeferred() {
    stalledUntil.values().removeIf(until -> until <= world.now());
    deferred.forEach(event -> world.after(wakeUpNanos(), event));
    deferred.clear();
  }

  /** Lets the running task take this long without blocking: it has its effects now, but its executor stays busy. */
  public void charge(long nanos) {
    SimPool pool = world.scheduler.current;
    if (pool != null) {
      pool.charge(nanos, 0);
    }
  }

  /** Returns the time until a thread runs: at most 256 µs, or 4 ms if it is preempted. */
  long wakeUpNanos() {
    long bits = scheduling.nextLong();
    long max = isPreempted && (bits & 31) == 0 ? 4 * World.MILLI : wakeUpNanosMax;
    return 1 + (((bits >>> 32) * max) >>> 32);
  }

  /** Lets the monotonic clock run faster than virtual time, or slower if the argument is negative. */
  public void setClockDrift(long partsPerMillion) {
    clock.changeRate(world.now(), partsPerMillion);
    SimPool.rescheduleTimers(this);
  }

  /** Advances the monotonic clock. */
  public void jumpClock(long nanos) {
    clock.jump(nanos);
    SimPool.rescheduleTimers(this);
  }

  /** Returns whether the wall clock shows the world's time. */
  public boolean hasRightWallClock() {
    return wallClockOffsetMillis == 0;
  }

  /** Sets the wall clock ahead, or back if the argument is negative. */
  public void jumpWallClock(long millis) {
    wallClockOffsetMillis += millis;
  }

  // ---- The methods of RaftRuntime

  @Override
  public long nanoTime() {
    return clock.localTime(world.now());
  }

  @Override
  public long currentTimeMillis() {
    return EPOCH_MILLIS + world.now() / World.MILLI + wallClockOffsetMillis;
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
    laneNames.add(name);
    return new SimPool(this, name, 1);
  }

  @Override
  public Pool pool(String name, int parallelism) {
    laneNames.add(name);
    return new SimPool(this, name, parallelism);
  }

  @Override
  @CanIgnoreReturnValue
  public <T> T join(CompletableFuture<T> future) {
    checkAlive();
    return world.join(future);
  }

  @Override
  public boolean await(CompletableFuture<?> future, Duration timeout) {
    checkAlive();
    return world.await(future, clock.virtualTime(deadline(timeout)) - world.now());
  }

  /** Returns the time of the monotonic clock after the delay. */
  long deadline(Duration delay) {
    return nanoTime() + Math.max(0, Math.min(TimeUnit.NANOSECONDS.convert(delay), World.FOREVER));
  }

  @Override
  public String toString() {
    return host;
  }
}
