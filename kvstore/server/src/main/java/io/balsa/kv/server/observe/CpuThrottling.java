package io.balsa.kv.server.observe;

import io.balsa.kv.proto.admin.ProcessObservation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads from Linux's control groups, version 1 or 2, how much a CPU limit suspends this process. Not thread-safe. */
final class CpuThrottling {
  /** The number of samples in the sliding window, which covers ten seconds at the interval of {@link Surroundings}. */
  private static final int SAMPLES = 3;

  private record Limit(Path group, long quotaMicros, long periodMicros) {
    double processors() {
      return (double) quotaMicros / periodMicros;
    }
  }

  /** The periods in which a group was suspended, and for how long, since its creation. */
  private record Sample(Path group, long nanos, long periods, long micros) {}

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

  /** Returns the CPU limits of this process's cgroup and its ancestors. A container finds its own cgroup at the mount point. */
  private List<Limit> limits() throws IOException {
    List<Limit> limits = new ArrayList<>();
    for (String line : lines(root.resolve("proc/self/cgroup"))) {
      String[] fields = line.split(":", 3);
      boolean isV2 = fields[1].isEmpty();
      if (isV2 || List.of(fields[1].split(",", -1)).contains("cpu")) {
        Path mount = root.resolve(isV2 ? "sys/fs/cgroup" : "sys/fs/cgroup/cpu");
        for (Path group = mount.resolve(fields[2].substring(1));
            group != null && group.startsWith(mount);
            group = group.getParent()) {
          limitOf(group, isV2).ifPresent(limits::add);
        }
      }
    }
    return limits;
  }

  private static Optional<Limit> limitOf(Path group, boolean isV2) throws IOException {
    List<String> content = lines(group.resolve(isV2 ? "cpu.max" : "cpu.cfs_quota_us"));
    if (content.isEmpty() || content.get(0).startsWith("max") || content.get(0).equals("-1")) {
      return Optional.empty();
    }
    String[] fields = content.get(0).split(" ", 2);
    String period = isV2 ? fields[1] : lines(group.resolve("cpu.cfs_period_us")).get(0);
    return Optional.of(new Limit(group, Long.parseLong(fields[0]), Long.parseLong(period)));
  }

  private static Sample read(Path group, long nowNanos) throws IOException {
    Map<String, Long> counters = new HashMap<>();
    for (String line : Files.readAllLines(group.resolve("cpu.stat"))) {
      String[] fields = line.split(" ", 2);
      counters.put(fields[0], Long.parseLong(fields[1]));
    }
    long microsOfV1 = counters.getOrDefault("throttled_time", 0L) / 1000;
    return new Sample(
        group,
        nowNanos,
        counters.getOrDefault("nr_throttled", 0L),
        counters.getOrDefault("throttled_usec", microsOfV1));
  }

  private static List<String> lines(Path file) throws IOException {
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }
}
