package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Repeater;
import io.balsa.kv.testkit.process.Startup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Samples each member's memory, threads and file descriptors every two seconds on its own thread. Linux only. */
final class Resources implements AutoCloseable {
  /** The limit of a member's resident memory. The heap uses 32 MiB; the rest is for the JVM, RocksDB and Netty. */
  private static final long RSS_KB_MAX = 900 * 1024;

  private static final long THREADS_MAX = 250;
  private static final long HANDLES_MAX = 1_500;
  private static final Duration PERIOD = Duration.ofSeconds(2);

  private final Map<String, Peak> peaks = new TreeMap<>();
  private final Repeater sampler;

  /** The highest sampled values. */
  record Peak(long rssKb, long threads, long handles) {
    Peak max(Peak other) {
      return new Peak(
          Math.max(rssKb, other.rssKb),
          Math.max(threads, other.threads),
          Math.max(handles, other.handles));
    }
  }

  Resources(Cluster cluster) {
    sampler =
        new Repeater("resources", () -> PERIOD, () -> cluster.running().forEach(this::update));
  }

  @Override
  public void close() {
    sampler.stop(Startup.PATIENCE);
  }

  synchronized Map<String, Peak> peaks() {
    return new TreeMap<>(peaks);
  }

  Verdict check() {
    Map<String, Peak> sampled = peaks();
    if (sampled.isEmpty()) {
      return Verdict.skipped("resources", "this system has no /proc");
    }
    Findings findings = new Findings("resources");
    sampled.forEach((member, peak) -> {
      findings.checked();
      if (peak.rssKb() > RSS_KB_MAX
          || peak.threads() > THREADS_MAX
          || peak.handles() > HANDLES_MAX) {
        findings.violated(member + " exceeded the limits: " + peak);
      }
    });
    return Verdict.of(findings);
  }

  private synchronized void update(ClusterMember member) {
    sample(member.process().pid()).ifPresent(peak -> peaks.merge(member.name(), peak, Peak::max));
  }

  private static Optional<Peak> sample(long pid) {
    Path proc = Path.of("/proc", Long.toString(pid));
    try {
      String status = Files.readString(proc.resolve("status"));
      String[] handles = proc.resolve("fd").toFile().list();
      return Optional.of(
          new Peak(
              number(status, "VmRSS:"),
              number(status, "Threads:"),
              handles == null ? 0 : handles.length));
    } catch (IOException e) {
      return Optional.empty(); // The process has just exited, or this isn't Linux.
    }
  }

  private static long number(String status, String name) {
    return status
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
        .findFirst()
        .orElse(0);
  }
}
