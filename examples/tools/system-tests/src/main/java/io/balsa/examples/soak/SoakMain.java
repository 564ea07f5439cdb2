package io.balsa.examples.soak;

import io.balsa.examples.chaos.limits.Machine;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code examples/tools/run soak}: checks that the members' use of resources doesn't grow under constant change. */
@Command(
    name = "soak",
    description =
        """
        Runs three members with TLS, authentication and a backup under load, while keys, leases, watches, connections, tokens, \
        certificates and the third member come and go. Fails if a kind of churn doesn't happen, or if the heap, resident \
        memory, descriptors, threads, disk or latency of the other two members rise after the first third of the run. \
        Also fails if the archive keeps growing, or if a restore from it differs from the live keys. \
        Needs Linux. Set BALSA_SERVER to test a package.\
        """,
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class SoakMain implements Callable<Integer> {
  private static final int MINUTES_MIN = 5;
  private static final int SAMPLES_MAX = 180;
  private static final int SAMPLES_PER_MINUTE_MAX = 8;
  private static final double MIB = 1 << 20;

  /** The members' heap size. With it, their cache of key versions is full after 32,768 keys, which must happen during the warm-up. */
  private static final String HEAP = "128m";

  /**
   * Keeps the whole heap resident, so that the resident memory changes only with the memory outside it. A heap that resizes itself
   * could hide a leak or look like one.
   */
  private static final String FIXED_HEAP = "-Xms" + HEAP + " -XX:+AlwaysPreTouch";

  private static final List<String> FLAGS = List.of("--auth-token-ttl=20", "--bcrypt-cost=4");

  @Option(
      names = "--minutes",
      paramLabel = "M",
      description =
          "The duration, at least 5 (default: 60). A short run can fail because caches are still filling.")
  private int minutes = 60;

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description =
          "The directory for soak.csv, soak.svg, the archive and histograms of the heaps (default: target/soak).")
  private Path out = Trees.repository().resolve("target/soak");

  private final Narrator narrator = new Narrator(System.out);
  private final List<Series> series = new ArrayList<>();
  private double[] latencies = {};

  SoakMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new SoakMain(), args);
  }

  @Override
  public Integer call() {
    if (minutes < MINUTES_MIN) {
      throw new HarnessException("--minutes must be at least " + MINUTES_MIN + ", not " + minutes);
    }
    var authority = new CertificateAuthority(out.resolve("certificates"), "soak");
    Identity root = authority.issue(Clients.ROOT);
    MutualTls tls = new MutualTls(authority, root);
    String javaOptions = FIXED_HEAP + " " + System.getenv().getOrDefault("JAVA_OPTS", "");
    ServerProgram server =
        ServerProgram.balsa().withEnvironment(Map.of("BALSA_HEAP", HEAP, "JAVA_OPTS", javaOptions));
    Backup backup = new Backup(server, out);
    try (Cluster cluster = Cluster.of(server).tls(tls).flags(FLAGS).flags(backup.flags()).build()) {
      List<ClusterMember> lasting = cluster.members().subList(0, 2);
      lasting.forEach(member -> addGauges(new Machine(member)));
      cluster.startAll();
      narrator.step(
          "start", "%s; files in %s; plots in %s", cluster, cluster.dir(), out.resolve("soak.svg"));

      Clients clients = new Clients(lasting, tls);
      series.add(new Series(Quantity.LATENCY, "p50", () -> latency(0.5)));
      series.add(new Series(Quantity.LATENCY, "p99", () -> latency(0.99)));
      series.add(new Series(Quantity.ARCHIVE, "all", () -> backup.archiveBytes() / MIB));
      List<Churn> churns = new ArrayList<>(clients.start());
      churns.addAll(new Operator(cluster, lasting, authority, root).start());
      churns.addAll(backup.start(cluster, lasting));
      boolean passed = false;
      try {
        observe(cluster, lasting, clients, churns);
        passed = report(churns);
        return passed ? 0 : 1;
      } finally {
        churns.forEach(Churn::close);
        if (!passed && !cluster.isClosed()) {
          cluster.keepFiles();
          narrator.failure("FAILED; the members' files and logs are in " + cluster.dir());
        }
        churns.forEach(Churn::awaitEnd);
      }
    }
  }

  private void addGauges(Machine machine) {
    machine.member().addFlags(machine.flags());
    String name = machine.member().name();
    series.add(new Series(Quantity.RESIDENT, name, () -> machine.statusBytes("VmRSS") / MIB));
    series.add(new Series(Quantity.HEAP, name, () -> machine.liveHeapBytes() / MIB));
    series.add(new Series(Quantity.DESCRIPTORS, name, machine::descriptors));
    series.add(new Series(Quantity.THREADS, name, machine::threads));
    series.add(new Series(Quantity.STATE, name, () -> machine.usedBytes(machine.dataDisk()) / MIB));
    series.add(new Series(Quantity.LOG, name, () -> machine.usedBytes(machine.logDisk()) / MIB));
  }

  private double latency(double quantile) {
    if (latencies.length == 0) {
      throw new HarnessException("no put has succeeded since the previous sample");
    }
    return latencies[(int) (latencies.length * quantile)];
  }

  /** Samples all measurements until the run ends, and rewrites the CSV and SVG files each time. Fails if a permanent member exits. */
  private void observe(
      Cluster cluster, List<ClusterMember> lasting, Clients clients, List<Churn> churns) {
    int samples = Math.min(SAMPLES_MAX, minutes * SAMPLES_PER_MINUTE_MAX);
    Duration interval = Duration.ofMinutes(minutes).dividedBy(samples);
    long start = System.nanoTime();
    for (int sample = 1; sample <= samples; sample++) {
      cluster.runFor(interval.multipliedBy(sample).minusNanos(System.nanoTime() - start));
      for (ClusterMember member : lasting) {
        if (!member.isRunning()) {
          throw new HarnessException(member + " has exited" + member.logTail());
        }
      }
      latencies = clients.takeLatencies();
      series.forEach(Series::sample);
      Trees.replace(out.resolve("soak.csv"), Plots.csv(series, interval.toMillis() / 1e3));
      Trees.replace(out.resolve("soak.svg"), Plots.svg(series, minutes, samples));
      if (sample == samples / 3 || sample == samples) {
        String moment = sample == samples ? "end" : "warm";
        lasting.forEach(member -> keepHistogram(member, moment));
      }
      if (sample == samples * 2 / 3) {
        churns.forEach(Churn::mark);
      }
      if (sample % SAMPLES_PER_MINUTE_MAX == 0) {
        narrator.step("soak", "%d of %d samples; members %s", sample, samples, cluster);
      }
    }
  }

  /** Saves the latest class histogram of the member's heap. Comparing two histograms shows which classes leak. */
  private void keepHistogram(ClusterMember member, String moment) {
    String histogram = Trees.unchecked(() -> Files.readString(member.dir().resolve("heap.txt")));
    Trees.replace(out.resolve("heap-" + member.name() + "-" + moment + ".txt"), histogram);
  }

  /** Prints the number of changes of each kind, and whether each measurement has grown. Returns whether the run has passed. */
  private boolean report(List<Churn> churns) {
    churns.forEach(churn -> narrator.say((churn.hasHappened() ? "done    " : "MISSING ") + churn));
    series.forEach(each -> narrator.say((each.isLevel() ? "level   " : "RISES   ") + each));
    boolean passed =
        churns.stream().allMatch(Churn::hasHappened) && series.stream().allMatch(Series::isLevel);
    if (passed) {
      narrator.say("PASSED");
    }
    return passed;
  }
}
