package io.balsa.kv.daemon;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * Suggests the optimizing compiler, once, when a member has been busy for long enough to repay its work
 * (docs/decisions/0052). A running JVM can't switch it on. Runs once in each period, on one thread.
 */
final class CompilerAdvice implements Runnable {
  /** The system property that {@code bin/balsa} sets if the operator hasn't chosen a compiler. */
  static final String PROPERTY = "balsa.compilerAdvice";

  static final Duration PERIOD = Duration.ofMinutes(1);
  private static final int BUSY_PERIODS_MIN = 5;

  private final Supplier<Duration> cpuTime;
  private final Consumer<String> log;
  private Duration cpuTimeBefore = Duration.ZERO;
  private int busyPeriods;

  /** @param cpuTime returns the CPU time that the process has used since its start */
  CompilerAdvice(Supplier<Duration> cpuTime, Consumer<String> log) {
    this.cpuTime = cpuTime;
    this.log = log;
  }

  static CompilerAdvice ofProcess() {
    return new CompilerAdvice(
        () -> ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO),
        advice -> LoggerFactory.getLogger(CompilerAdvice.class).info(advice));
  }

  @Override
  public void run() {
    if (busyPeriods == BUSY_PERIODS_MIN) {
      return;
    }
    Duration now = cpuTime.get();
    boolean isBusy = now.minus(cpuTimeBefore).compareTo(PERIOD.dividedBy(3)) > 0;
    cpuTimeBefore = now;
    busyPeriods = isBusy ? busyPeriods + 1 : 0;
    if (busyPeriods == BUSY_PERIODS_MIN) {
      log.accept(
          "this member has used more than a third of a processor for "
              + BUSY_PERIODS_MIN
              + " minutes. If this load is usual, restart it with the environment variable"
              + " BALSA_JIT=full: it is then slower for some minutes, and faster afterwards");
    }
  }
}
