package io.balsa.examples.bench.raft.trial;

import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.Row;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.HdrHistogram.Histogram;

/** Measures the cases of a plan on one system, and prints a row for each round. */
final class Cases {
  private static final int WARM_UP_IN_FLIGHT = 256;
  private static final int SUBSCRIBERS_PER_CLIENT = 10;
  private static final Duration EVENT_PERIOD = Duration.ofMillis(20);
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double MIB = 1 << 20;

  private final Trio trio;
  private final ForceEvents forces;
  private final Plan plan;
  private final PrintStream out;
  private final List<Trio.Client> clients = new ArrayList<>();

  Cases(Trio trio, ForceEvents forces, Plan plan, PrintStream out) {
    this.trio = trio;
    this.forces = forces;
    this.plan = plan;
    this.out = out;
  }

  void run() throws Exception {
    out.println("# warming up");
    Proposers warmUp =
        new Proposers(
            clients(Collections.max(plan.clients())), plan.payloads().get(0), WARM_UP_IN_FLIGHT);
    warmUp.start();
    warmUp.pass(Duration.ofMillis(plan.warmUpMillis()));
    warmUp.stop();
    for (int payload : plan.payloads()) {
      for (int inFlight : plan.inFlight()) {
        for (int count :
            plan.clients().stream().map(each -> Math.min(each, inFlight)).distinct().toList()) {
          String name =
              "%d in flight from %d client%s".formatted(inFlight, count, count == 1 ? "" : "s");
          rounds(name, payload, () -> commands(new Proposers(clients(count), payload, inFlight)));
        }
      }
    }
    if (plan.subscribers() > 0) {
      events(plan.payloads().get(0));
    }
  }

  private List<Trio.Client> clients(int count) throws Exception {
    while (clients.size() < count) {
      clients.add(trio.connect());
    }
    return List.copyOf(clients.subList(0, count));
  }

  private void rounds(String name, int payload, Callable<Row> round) throws Exception {
    for (int i = 1; i <= plan.rounds(); i++) {
      out.println("# " + payload + " B, " + name + ", round " + i);
      out.println(
          new Row().with("case", name).with("payloadBytes", payload).with(round.call()).toJson());
    }
  }

  private Row commands(Proposers proposers) throws InterruptedException {
    proposers.start();
    proposers.pass(Duration.ofMillis(plan.millis() / 4));
    Sample from = Sample.now();
    proposers.measure();
    proposers.passMeasured(Duration.ofMillis(plan.millis()));
    Sample to = Sample.now();
    proposers.stop();
    return figures(proposers.latency(), from, to)
        .with("perSecond", proposers.latency().getTotalCount() / to.secondsSince(from))
        .with("errors", proposers.errors())
        .with("firstError", proposers.firstError());
  }

  private void events(int payload) throws Exception {
    out.println("# warming up the subscribers");
    List<Trio.Client> all = clients(1 + Math.max(1, plan.subscribers() / SUBSCRIBERS_PER_CLIENT));
    Subscribers subscribers =
        new Subscribers(all.get(0), payload, all.subList(1, all.size()), plan.subscribers());
    subscribers.run(Duration.ofMillis(plan.warmUpMillis()), Duration.ZERO);
    rounds(
        String.format(Locale.ROOT, "events to %,d subscribers", plan.subscribers()),
        payload,
        () -> {
          Sample from = Sample.now();
          Histogram latency = subscribers.run(Duration.ofMillis(plan.millis()), EVENT_PERIOD);
          return figures(latency, from, Sample.now());
        });
  }

  private Row figures(Histogram latency, Sample from, Sample to) throws InterruptedException {
    Row row =
        new Row()
            .with(
                "flushesPerSecond", forces.between(from.time(), to.time()) / to.secondsSince(from))
            .with("heapMebibytes", liveHeapBytes() / MIB);
    return latency.getTotalCount() == 0
        ? row
        : row.with("p50Millis", latency.getValueAtPercentile(50) / NANOS_PER_MILLI)
            .with("p99Millis", latency.getValueAtPercentile(99) / NANOS_PER_MILLI)
            .with(
                "cpuMicros",
                (double) (to.cpuMicros() - from.cpuMicros()) / latency.getTotalCount());
  }

  /** Returns the used heap after a full garbage collection. */
  private static long liveHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private record Sample(Instant time, long nanos, long cpuMicros) {
    static Sample now() {
      return new Sample(Instant.now(), System.nanoTime(), Usage.ownCpuMicros());
    }

    double secondsSince(Sample earlier) {
      return (nanos - earlier.nanos) / 1e9;
    }
  }
}
