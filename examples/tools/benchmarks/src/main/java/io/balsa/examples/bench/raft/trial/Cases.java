package io.balsa.examples.bench.raft.trial;

import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.Row;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Runs the steps of the benchmark on one cluster. Its clients stay connected between them. Not thread-safe. */
final class Cases {
  private static final Duration EVENT_PERIOD = Duration.ofMillis(20);
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double MIB = 1 << 20;

  private final Trio trio;
  private final ForceEvents forces;
  private final List<Trio.Client> clients = new ArrayList<>();

  /** The periods of the measured rounds since the last summary. The next summary counts the flushes within them. */
  private final List<Span> rounds = new ArrayList<>();

  private @Nullable Subscribers subscribers;

  Cases(Trio trio, ForceEvents forces) {
    this.trio = trio;
    this.forces = forces;
  }

  Row run(Step step) throws Exception {
    Load load = step.load();
    Duration time = Duration.ofMillis(step.millis());
    return switch (step.kind()) {
      case WARM_UP -> warmUp(load, time);
      case ROUND ->
          load.subscribers() > 0 ? events(subscribers(load), time) : commands(start(load), time);
      case SUMMARY -> summary();
    };
  }

  private List<Trio.Client> clients(int count) throws Exception {
    while (clients.size() < count) {
      clients.add(trio.connect());
    }
    return List.copyOf(clients.subList(0, count));
  }

  private Proposers start(Load load) throws Exception {
    Proposers proposers =
        new Proposers(clients(load.clients()), load.payloadBytes(), load.inFlight());
    proposers.start();
    return proposers;
  }

  /** Returns the subscribers, and creates them at the first call. They never unsubscribe, so the benchmark of events must run last. */
  private Subscribers subscribers(Load load) throws Exception {
    if (subscribers == null) {
      List<Trio.Client> all = clients(load.clients());
      subscribers =
          new Subscribers(
              all.get(0), load.payloadBytes(), all.subList(1, all.size()), load.subscribers());
    }
    return subscribers;
  }

  private Row warmUp(Load load, Duration time) throws Exception {
    if (load.subscribers() > 0) {
      subscribers(load).run(time, Duration.ZERO);
    } else {
      Proposers proposers = start(load);
      proposers.measure(); // Otherwise, the first round would invalidate compiled code.
      proposers.pass(time);
      proposers.stop();
    }
    return new Row();
  }

  private Row commands(Proposers proposers, Duration time) throws InterruptedException {
    proposers.pass(time.dividedBy(4));
    proposers.awaitSteadyState();
    Sample from = Sample.now();
    proposers.measure();
    proposers.passMeasured(time);
    Span span = new Span(from, Sample.now());
    proposers.stop();
    return finishRound(proposers.latency(), span)
        .with("perSecond", proposers.latency().getTotalCount() / span.seconds())
        .with("errors", proposers.errors())
        .with("firstError", proposers.firstError());
  }

  private Row events(Subscribers listening, Duration time) throws InterruptedException {
    listening.run(time.dividedBy(4), EVENT_PERIOD);
    Sample from = Sample.now();
    Histogram latency = listening.run(time, EVENT_PERIOD);
    return finishRound(latency, new Span(from, Sample.now()));
  }

  private Row finishRound(Histogram latency, Span span) {
    rounds.add(span);
    return latency.getTotalCount() == 0
        ? new Row()
        : new Row()
            .with("p50Millis", latency.getValueAtPercentile(50) / NANOS_PER_MILLI)
            .with("p99Millis", latency.getValueAtPercentile(99) / NANOS_PER_MILLI)
            .with("cpuMicros", (double) span.cpuMicros() / latency.getTotalCount());
  }

  private Row summary() throws InterruptedException {
    long flushes = forces.take(time -> rounds.stream().anyMatch(round -> round.contains(time)));
    double seconds = rounds.stream().mapToDouble(Span::seconds).sum();
    rounds.clear();
    return new Row()
        .with("flushesPerSecond", flushes / seconds)
        .with("heapMebibytes", liveHeapBytes() / MIB);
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
  }

  private record Span(Sample from, Sample to) {
    double seconds() {
      return (to.nanos() - from.nanos()) / 1e9;
    }

    long cpuMicros() {
      return to.cpuMicros() - from.cpuMicros();
    }

    boolean contains(Instant time) {
      return !time.isBefore(from.time()) && time.isBefore(to.time());
    }
  }
}
