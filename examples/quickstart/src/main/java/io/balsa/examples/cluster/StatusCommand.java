package io.balsa.examples.cluster;

import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.ProcessRef;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code cluster status}: shows each member's process, role, term, index and health. */
@Command(
    name = "status",
    description = "Shows each member's process, role, term, index and health.",
    mixinStandardHelpOptions = true)
final class StatusCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final List<String> HEADINGS =
      List.of("name", "pid", "state", "endpoint", "role", "term", "index", "healthy");

  @Option(names = "--json", description = "Print JSON instead of a table.")
  private boolean json;

  @Mixin private DirOption dir = new DirOption();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() {
    Table table = new Table(HEADINGS);
    try (Cluster cluster = StateFile.observe(dir.path(), TIMEOUT)) {
      // Query the members in parallel, so that several paused members cost only one timeout.
      cluster.members().parallelStream().map(StatusCommand::row).toList().forEach(table::add);
    }
    table.print(command.commandLine().getOut(), json);
    return 0;
  }

  private static List<Object> row(ClusterMember member) {
    Optional<ProcessRef> process =
        member.isRunning() ? Optional.of(member.process()) : Optional.empty();
    Optional<StatusResponse> status = member.status();
    return List.of(
        member.name(),
        process.map(ProcessRef::pid),
        process.map(p -> p.isPaused() ? "paused" : "running").orElse("stopped"),
        member.endpoint(),
        status.map(StatusCommand::role),
        status.map(StatusResponse::getRaftTerm),
        status.map(StatusResponse::getRaftIndex),
        member.isHealthy());
  }

  private static String role(StatusResponse status) {
    if (status.getIsLearner()) {
      return "learner";
    }
    return status.getLeader() == status.getHeader().getMemberId() ? "leader" : "follower";
  }
}
