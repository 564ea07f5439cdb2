package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base of benchmarks that run each workload against several running clusters alternately. Single-threaded. */
public abstract class ComparisonCommand extends BenchCommand {
  /** The help for the figures that {@link Meter} adds to all workloads. */
  public static final String COSTS =
      """
        CPU/OP     CPU microseconds of all members per operation; depends least on other processes
        GEN/OP     CPU microseconds of the load generator per operation; it competes with the members for the CPU
        RSS MB     resident memory of all members
        ERR        failed calls
        ×OPS, ×CPU, ×P50, ×P99 Balsa divided by etcd; higher is better for OPS, lower for the others
      """;

  @Mixin private TargetOptions targets = new TargetOptions();

  @Mixin private RoundOptions rounds = new RoundOptions();

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description = "Comma-separated workloads to run.")
  private List<String> only = List.of();

  @Option(
      names = "--server-flag",
      paramLabel = "FLAG",
      description = "A flag for every member of both systems; may be repeated.")
  private List<String> serverFlags = new ArrayList<>();

  @Option(
      names = "--conns",
      paramLabel = "N",
      description = "The maximum number of connections (default: 30).")
  private int connectionsMax = 30;

  @Option(
      names = "--members",
      paramLabel = "N",
      description = "The size of new clusters (default: 3).")
  private int members = Subject.MEMBERS;

  /**
   * A workload on one cluster.
   *
   * @param size what distinguishes it from other cases of the workload
   */
  public record Case(Subject subject, Workload workload, String size) {
    @Override
    public String toString() {
      return workload.name() + "-" + size + "-" + subject.name();
    }
  }

  /** Returns the workloads that {@code --only} selects, by default all. */
  protected final List<Workload> select(List<Workload> workloads) {
    List<Workload> selected =
        workloads.stream().filter(each -> only.isEmpty() || only.contains(each.name())).toList();
    if (selected.isEmpty()) {
      throw new HarnessException("unknown workload; see " + command.qualifiedName() + " --help");
    }
    return selected;
  }

  /** Starts a cluster of each system, until the end of the benchmark. */
  protected final List<Subject> open(
      Report report, long quotaBytes, Map<String, String> etcdEnvironment) {
    List<String> systems = targets.chosen(report);
    List<String> flags = new ArrayList<>(List.of("--quota-backend-bytes=" + quotaBytes));
    flags.addAll(serverFlags);

    List<Subject> subjects = new ArrayList<>();
    for (String system : systems) {
      report.progress("starting " + system);
      Subject subject =
          system.equals(Subject.ETCD)
              ? Subject.open(
                  system, ServerProgram.etcd().withEnvironment(etcdEnvironment), members, flags)
              : Subject.open(system, members, flags);
      atEnd(subject::close);
      subjects.add(subject);
    }
    return subjects;
  }

  /** Runs the cases without measuring them, so that the JIT compiles the measured code. */
  protected final void warmUp(Report report, List<Case> cases) {
    Span span = new Span(Duration.ZERO, rounds.warmUp(isQuick()));
    if (!span.measured().isZero()) {
      var unused = report.alternate("warming up", 1, cases, each -> run(each, span));
    }
  }

  /** Returns the medians of each case. */
  protected final List<Row> measureCases(Report report, List<Case> cases) {
    Duration measured = rounds.measured(isQuick());
    Span span = new Span(measured.dividedBy(4), measured);
    return report.alternate("measuring", rounds.count(isQuick()), cases, each -> run(each, span));
  }

  private Row run(Case each, Span span) {
    Subject subject = each.subject();
    Workload workload = each.workload();
    int count = Math.min(connectionsMax, Math.max(subject.size(), workload.clients()));
    try (Connections connections = subject.connect(count)) {
      return new Row()
          .with("workload", workload.name())
          .with("clients", workload.clients())
          .with("valueBytes", workload.valueBytes())
          .with("system", subject.name())
          .with(workload.run(subject, connections, span));
    }
  }
}
