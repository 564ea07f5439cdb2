package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Measures the CPU time and memory that a workload's operations cost. */
public final class Meter {
  /** The help text for the columns that this class adds to the results of all workloads. */
  public static final String COSTS =
      """
        CPU/OP     CPU microseconds of all members per operation; depends least on other processes
        GEN/OP     CPU microseconds of the load generator per operation; it competes with the members for the CPU
        RSS MB     resident memory of all members
        ERR        failed calls
        ×OPS, ×CPU, ×P50, ×P99 Balsa divided by etcd; higher is better for OPS, lower for the others
      """;

  private static final long ANSWER_SECONDS_MAX = 60;
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double MIB = 1 << 20;

  private Meter() {}

  /**
   * Measures running clients for the given span, stops them, and returns the figures. Fails if a client doesn't stop
   * within a minute, or if all operations fail.
   *
   * <p>Then waits until the members are idle, for at most twice the span. Their CPU time therefore includes the work that
   * they have deferred, such as compactions, and this work doesn't slow down the next system.
   */
  public static Row measure(Subject subject, Tally tally, Span span) {
    Optional<Usage> before = subject.usage();
    tally.pass(span.rampUp());
    long ownBefore = Usage.ownCpuMicros();
    long start = System.nanoTime();
    tally.measure();
    tally.passAtLeastOne(span.measured());
    tally.stop();
    double seconds = (System.nanoTime() - start) / NANOS_PER_SECOND;
    long ownCpuMicros = Usage.ownCpuMicros() - ownBefore;
    tally.awaitIdle(ANSWER_SECONDS_MAX, TimeUnit.SECONDS);
    if (tally.latency().count() == 0 && tally.errors() > 0) {
      throw new HarnessException(subject.name() + ": no call succeeded; " + tally.firstError());
    }
    Optional<Usage> after = Usage.whenIdle(subject::usage, span.measured().multipliedBy(2));
    Row row =
        tally.row(seconds).with("generatorMicros", (double) ownCpuMicros / tally.latency().count());
    if (before.isPresent() && after.isPresent()) {
      row.with(costs(before.get().cpuMicros(), after.get(), tally.allDone()));
    }
    return row;
  }

  /** Measures a load that ends by itself. Doesn't wait for work that the servers have deferred. */
  public static Row during(Supplier<Optional<Usage>> servers, Supplier<Tally> load) {
    long before = servers.get().map(Usage::cpuMicros).orElse(0L);
    long ownBefore = Usage.ownCpuMicros();
    long start = System.nanoTime();
    Tally tally = load.get();
    Row row = tally.row((System.nanoTime() - start) / NANOS_PER_SECOND);
    row.with("generatorMicros", (double) (Usage.ownCpuMicros() - ownBefore) / tally.allDone());
    servers.get().ifPresent(after -> row.with(costs(before, after, tally.allDone())));
    return row.with("calls", tally.allDone());
  }

  static Row costs(long cpuMicrosBefore, Usage after, long operations) {
    return new Row()
        .with("serverMicros", (double) (after.cpuMicros() - cpuMicrosBefore) / operations)
        .with("residentMebibytes", after.residentBytes() / MIB);
  }
}
