package io.balsa.raft.testkit.world;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * One deterministic run: virtual time, the events in it, and the random numbers that decide them.
 *
 * <p>Events run only while the creator of the world is in a blocking method such as {@link #sleep}. Events and the tasks
 * of {@link SimProcess processes} may call blocking methods too, at the cost of two thread switches, but must not hold a
 * lock that another event needs. The first exception of an event ends the run, and the creator's call throws it.
 */
public final class World implements AutoCloseable {
  public static final long MICRO = 1_000;
  public static final long MILLI = 1_000 * MICRO;
  public static final long SECOND = 1_000 * MILLI;

  /** A duration that no run reaches, and that can be added to any time without an overflow. */
  public static final long FOREVER = Long.MAX_VALUE / 8;

  private static final long JOIN_NANOS_MAX = 600 * SECOND;

  /** Whether Logback, an optional dependency, is on the class path. */
  private static final boolean HAS_LOGBACK =
      LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.");

  final EventQueue queue = new EventQueue();
  final Scheduler scheduler;
  Consumer<Throwable> loggedFailureCheck = failure -> {};

  private final long seed;
  private final Runnable restoreLogs;
  private final EventTrace trace = new EventTrace(queue);
  private final FaultSwitches switches;
  private final Map<String, SplittableRandom> streams = new HashMap<>();
  private final Map<String, Long> counters = new HashMap<>();
  private int runningChecks;

  public World(long seed) {
    this(seed, Set.of());
  }

  /** @param without the names of switches that are off even if the seed selects them */
  public World(long seed, Set<String> without) {
    this.seed = seed;
    this.switches = new FaultSwitches(without);
    this.scheduler = new Scheduler(queue, trace);
    this.restoreLogs = HAS_LOGBACK ? ProcessLogs.divert(this) : () -> {};
  }

  // ---- Randomness

  public long seed() {
    return seed;
  }

  /**
   * Returns a new stream of random numbers, which depends only on the seed, the name, and the number of earlier calls
   * with this name. Avoid {@code nextGaussian}, {@code nextExponential} and {@code nextDouble} with bounds: their
   * algorithms differ between JDKs.
   */
  public SplittableRandom random(String name) {
    return streams.computeIfAbsent(name, this::stream).split();
  }

  private SplittableRandom stream(String name) {
    return new SplittableRandom(new SplittableRandom(seed).nextLong() + name.hashCode());
  }

  /**
   * Returns whether this run uses a kind of fault or load, as the given share of all seeds does. Repeated calls agree.
   * The shrinker turns such switches off by name.
   */
  public boolean isEnabled(String name, double share) {
    return switches.isEnabled(name, stream("switch " + name).nextDouble() < share);
  }

  public FaultSwitches switches() {
    return switches;
  }

  // ---- Time

  /** Returns the nanoseconds since the start of the run. */
  public long now() {
    return queue.now();
  }

  /** Schedules an event that belongs to no process. Events with the same time run in the order of these calls. */
  public void after(long delayNanos, Runnable event) {
    queue.after(delayNanos, event);
  }

  /** Blocks while the time passes. */
  public void sleep(long nanos) {
    var _ = await(new CompletableFuture<>(), nanos);
  }

  /** Blocks until the future is complete or the time has passed. Returns whether it is complete, normally or not. */
  public boolean await(CompletableFuture<?> future, long timeoutNanos) {
    return scheduler.await(future, timeoutNanos);
  }

  /** Blocks until the condition holds, which is tested every 10 to 100 ms. Returns false if the time has passed before. */
  public boolean await(BooleanSupplier condition, long timeoutNanos) {
    CompletableFuture<Boolean> holds = new CompletableFuture<>();
    poll(condition, 10 * MILLI, now() + timeoutNanos, holds);
    return await(holds, FOREVER) && holds.join();
  }

  private void poll(
      BooleanSupplier condition,
      long pauseNanos,
      long deadline,
      CompletableFuture<Boolean> result) {
    boolean holds = condition.getAsBoolean();
    if (holds || now() >= deadline) {
      result.complete(holds);
    } else {
      after(
          Math.min(pauseNanos, deadline - now()),
          () -> poll(condition, Math.min(pauseNanos + MILLI, 100 * MILLI), deadline, result));
    }
  }

  /** Like {@link CompletableFuture#join}. The run fails if the future is incomplete after ten virtual minutes. */
  @CanIgnoreReturnValue
  public <T> T join(CompletableFuture<T> future) {
    if (!await(future, JOIN_NANOS_MAX)) {
      throw fail(new PropertyViolation("Termination", "a call has blocked for ten minutes"));
    }
    return future.join();
  }

  // ---- Processes

  /** Starts a process on the host with this name. Each restart is a new process. */
  public SimProcess newProcess(String host) {
    return new SimProcess(this, host);
  }

  /** Returns the process whose task is running on the calling thread, in any world. For loggers. */
  public static Optional<SimProcess> currentProcess() {
    return Scheduler.processOfThread();
  }

  // ---- Results

  /** Ends the run after the current event, unless it has already failed. Returns the argument. */
  @CanIgnoreReturnValue
  public <T extends Throwable> T fail(T failure) {
    scheduler.fail(failure);
    return failure;
  }

  /** Runs a check whose exception must end the run although the caller, such as a future, would swallow it. */
  public void check(Runnable check) {
    runningChecks++;
    scheduler.runGuarded(check);
    runningChecks--;
  }

  /** Returns whether the caller is within a {@link #check}. No faults should be injected into such a caller. */
  public boolean isChecking() {
    return runningChecks > 0;
  }

  /** Sets a check to run after each event. */
  public void afterEachEvent(Runnable check) {
    scheduler.afterEachEvent = check;
  }

  /** Sets a check for the exceptions that running processes catch and log as warnings or errors. Needs Logback. */
  public void onLoggedFailure(Consumer<Throwable> check) {
    loggedFailureCheck = check;
  }

  public EventTrace trace() {
    return trace;
  }

  /** Returns the number of events so far. */
  public long events() {
    return scheduler.events();
  }

  /** Counts a situation, so that tests can tell whether the runs reach it. */
  public void reached(String situation) {
    counters.merge(situation, 1L, Long::sum);
  }

  /** Returns how often each situation was reached. */
  public SortedMap<String, Long> reached() {
    return new TreeMap<>(counters);
  }

  /**
   * Runs the creator's script, and closes the world. Unlike a try-with-resources statement, this allows the script to
   * throw the failure that it has passed to {@link #fail}.
   */
  public void runAndClose(Runnable script) {
    try {
      script.run();
    } finally {
      close();
    }
  }

  /** Ends all processes, and releases the threads of blocked tasks. Throws a failure that no call has thrown yet. */
  @Override
  public void close() {
    try {
      scheduler.close();
    } finally {
      restoreLogs.run();
    }
  }
}
