package io.balsa.examples.chaos.limits;

import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** Checks that an empty store returns to the memory and the disk space that it used after its start. For one thread. */
final class Levels {
  private static final Duration DEADLINE = Duration.ofMinutes(3);
  private static final Duration PAUSE = Duration.ofSeconds(5);

  /**
   * The measured resources, each with its permitted growth. These margins leave room for full caches, compiled code, and the log
   * that a member keeps for its followers.
   */
  private static final List<Gauge> GAUGES =
      List.of(
          new Gauge("MiB of state", 64, machine -> machine.usedBytes(machine.dataDisk()) >> 20),
          new Gauge("MiB of log", 192, machine -> machine.usedBytes(machine.logDisk()) >> 20),
          new Gauge(
              "descriptors",
              24,
              Machine::descriptors,
              machine -> ": " + machine.descriptorsByKind()),
          new Gauge("threads", 32, Machine::threads),
          new Gauge("MiB of live heap", 6, machine -> machine.liveHeapBytes() >> 20),
          new Gauge(
              "MiB of anonymous memory", 64, machine -> machine.statusBytes("RssAnon") >> 20));

  private final List<Machine> machines;
  private final Map<Gauge, Long> initial = new LinkedHashMap<>();

  private record Gauge(
      String unit,
      long margin,
      ToLongFunction<Machine> measure,
      Function<Machine, String> details) {
    Gauge(String unit, long margin, ToLongFunction<Machine> measure) {
      this(unit, margin, measure, machine -> "");
    }
  }

  Levels(List<Machine> machines) {
    this.machines = machines;
    GAUGES.forEach(gauge ->
        initial.put(gauge, machines.stream().mapToLong(gauge.measure()).max().orElseThrow()));
  }

  /** Waits until all members are within the margins. Returns the highest values, with the initial ones in parentheses. */
  String await() {
    long deadline = System.nanoTime() + DEADLINE.toNanos();
    List<String> summary = new ArrayList<>();
    initial.forEach((gauge, level) -> {
      long highest =
          machines.stream()
              .mapToLong(machine -> await(machine, gauge, level, deadline))
              .max()
              .orElseThrow();
      summary.add(highest + " (" + level + ") " + gauge.unit());
    });
    return String.join(", ", summary);
  }

  private static long await(Machine machine, Gauge gauge, long level, long deadlineNanos) {
    while (true) {
      long value = gauge.measure().applyAsLong(machine);
      if (value <= level + gauge.margin()) {
        return value;
      }
      Testbed.require(
          System.nanoTime() - deadlineNanos < 0,
          "%s has %d %s, %d s after the keys were deleted and compacted; it started with %d, and may add %d%s",
          machine.member(),
          value,
          gauge.unit(),
          DEADLINE.toSeconds(),
          level,
          gauge.margin(),
          gauge.details().apply(machine));
      Await.pause(PAUSE);
    }
  }
}
