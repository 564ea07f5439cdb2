package io.balsa.kv.server.observe;

import io.balsa.kv.proto.admin.ProcessObservation;
import io.balsa.raft.cgroup.ControlGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads from Linux's control groups, version 1 or 2, how much a CPU limit suspends this process. Not thread-safe. */
final class CpuThrottling {
  /** The number of samples in the sliding window, which covers ten seconds at the interval of {@link Surroundings}. */
  private static final int SAMPLES = 3;

  private record Limit(ControlGroup group, long quotaMicros, long periodMicros) {
    double processors() {
      return (double) quotaMicros / periodMicros;
    }
  }

  /** The periods in which a group was suspended, and for how long, since its creation. */
  private record Sample(ControlGroup group, long nanos, long periods, long micros) {}

  private final Path root;
  private final Deque<Sample> samples = new ArrayDeque<>();

  CpuThrottling(Path root) {
    this.root = root;
  }

  /** Takes a sample. Reports nothing without a limit, which can be set and lifted while the process runs. */
  void sample(long nowNanos, ProcessObservation.Builder report) throws IOException {
    Optional<Limit> lowest = limits().stream().min(Comparator.comparingDouble(Limit::processors));
    if (lowest.isEmpty()) {
      samples.clear();
      return;
    }
    Limit limit = lowest.get();
    report.setCpuLimit((float) limit.processors());
    Sample last = read(limit.group(), nowNanos);
    samples.removeIf(sample -> !sample.group().equals(limit.group()));
    samples.add(last);
    Sample first = samples.size() < SAMPLES ? samples.getFirst() : samples.removeFirst();
    if (nowNanos != first.nanos()) {
      // Cap the throttled time at the length of the throttled periods, because the kernel adds up
      // the time of all processors.
      long micros =
          Math.min(
              last.micros() - first.micros(),
              (last.periods() - first.periods()) * limit.periodMicros());
      report.setCpuThrottled((float) Math.min(1, micros * 1e3 / (nowNanos - first.nanos())));
    }
  }

  private List<Limit> limits() throws IOException {
    List<Limit> limits = new ArrayList<>();
    for (ControlGroup group : ControlGroup.ofThisProcess(root, "cpu")) {
      Optional<String> limit = group.limit(group.isV2() ? "cpu.max" : "cpu.cfs_quota_us");
      if (limit.isPresent()) {
        String[] fields = limit.get().split(" ", 2);
        long period = group.isV2() ? Long.parseLong(fields[1]) : group.number("cpu.cfs_period_us");
        limits.add(new Limit(group, Long.parseLong(fields[0]), period));
      }
    }
    return limits;
  }

  private static Sample read(ControlGroup group, long nowNanos) throws IOException {
    Map<String, Long> counters = group.counters("cpu.stat");
    long microsOfV1 = counters.getOrDefault("throttled_time", 0L) / 1000;
    return new Sample(
        group,
        nowNanos,
        counters.getOrDefault("nr_throttled", 0L),
        counters.getOrDefault("throttled_usec", microsOfV1));
  }
}
