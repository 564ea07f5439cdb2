package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.process.ExampleException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of benchmarks that run a {@link Comparison}. */
public final class ComparisonOptions {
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

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  public RoundOptions rounds() {
    return rounds;
  }

  /** Returns the systems to compare. */
  public List<String> targets(Report report) {
    return targets.chosen(report);
  }

  /** Returns the workloads that {@code --only} selects, by default all. */
  public List<Workload> select(List<Workload> workloads) {
    List<Workload> selected =
        workloads.stream()
            .filter(workload -> only.isEmpty() || only.contains(workload.name()))
            .toList();
    if (selected.isEmpty()) {
      throw new ExampleException("unknown workload; see " + command.qualifiedName() + " --help");
    }
    return selected;
  }

  /**
   * Starts the systems, or connects to them.
   *
   * @param flags flags for all members, in addition to those of {@code --server-flag}
   * @param subjects receives the systems; the caller must close them, also after an exception
   */
  public void open(
      Report report,
      List<String> systems,
      List<String> flags,
      Map<String, String> etcdEnvironment,
      List<Subject> subjects) {
    List<String> all = new ArrayList<>(flags);
    all.addAll(serverFlags);
    for (String system : systems) {
      report.progress("starting " + system);
      subjects.add(Subject.open(system, all, etcdEnvironment));
    }
  }
}
