package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.profile.Profiler;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.process.ExampleException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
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

  @Option(
      names = "--profile",
      paramLabel = "DIR",
      description =
          "After each case, run two unmeasured rounds, and write the CPU shares of the thread pools and a recording of each member (Flight Recorder or pprof) to this directory.")
  private @Nullable Path profileDir;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  public RoundOptions rounds() {
    return rounds;
  }

  /** Returns the systems to compare. */
  public List<String> targets(Report report) {
    return targets.chosen(report);
  }

  /** Returns a profiler for the systems if {@code --profile} is given. */
  public Optional<Profiler> profiler(List<String> systems) {
    if (profileDir != null && !List.of(Subject.BALSA, Subject.ETCD).containsAll(systems)) {
      throw new ExampleException(
          "--profile needs new clusters without TLS: --target must be balsa or etcd");
    }
    return Optional.ofNullable(profileDir).map(Profiler::new);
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
    if (profileDir != null) {
      all.add(Profiler.MEMBER_FLAG);
    }
    for (String system : systems) {
      report.progress("starting " + system);
      subjects.add(Subject.open(system, all, etcdEnvironment));
    }
  }
}
