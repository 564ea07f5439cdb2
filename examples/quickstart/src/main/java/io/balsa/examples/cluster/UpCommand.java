package io.balsa.examples.cluster;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code cluster up [N] [-- server flags]}: starts N members in the background, or restarts a stopped cluster. */
@Command(
    name = "up",
    description = {
      "Starts N members in the background and waits until they are healthy.",
      "A stopped cluster is started again with its existing data."
    },
    customSynopsis = "cluster up [N] [--dir=DIR] [--base-port=P] [--json] [-- SERVER FLAGS]",
    mixinStandardHelpOptions = true)
final class UpCommand implements Callable<Integer> {
  private static final int MEMBERS = 3;
  private static final int MEMBERS_MAX = 9;
  private static final int BASE_PORT = 2379;

  @Parameters(
      arity = "0..1",
      paramLabel = "N",
      description = "The number of members, 1 to 9 (default: 3).")
  private @Nullable Integer count;

  @Option(
      names = "--base-port",
      paramLabel = "P",
      description = {
        "The members serve clients on ports P, P+10, P+20, ... and",
        "peers on P+1, P+11, P+21, ... (default: 2379)."
      })
  private @Nullable Integer basePort;

  @Option(
      names = "--server-flag",
      paramLabel = "FLAG",
      description = "A server flag for every member. All arguments after -- are server flags too.")
  private List<String> flags = new ArrayList<>();

  @Option(names = "--json", description = "Print JSON instead of a table.")
  private boolean json;

  @Mixin private DirOption dir = new DirOption();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() {
    try (StateFile file = new StateFile(dir.path(), flags)) {
      Cluster cluster = file.cluster();
      requireStopped(cluster);
      if (cluster.members().isEmpty()) {
        create(cluster);
      } else {
        requireSame(cluster.members());
      }
      FreePorts.require(
          cluster.members().stream().flatMap(member -> member.ports().stream()).toList(),
          "choose another --base-port");
      try {
        file.start(cluster.members());
      } catch (HarnessException e) {
        cluster.kill(cluster.running());
        throw e;
      }
      print(cluster);
      return 0;
    }
  }

  private void requireStopped(Cluster cluster) {
    if (!cluster.running().isEmpty()) {
      throw new HarnessException(
          "a cluster is already running in " + dir.path() + ": stop it with cluster down first");
    }
  }

  /** Refuses a size or base port that differs from the existing cluster's, because its members keep their names and ports. */
  private void requireSame(List<ClusterMember> members) {
    boolean differs =
        (count != null && count != members.size())
            || (basePort != null && basePort != members.get(0).clientPort());
    if (differs) {
      throw new HarnessException(
          String.format(
              "%s has a cluster of %d members with base port %d: delete it with cluster down --purge first",
              dir.path(), members.size(), members.get(0).clientPort()));
    }
  }

  private void create(Cluster cluster) {
    int members = count == null ? MEMBERS : count;
    if (members < 1 || members > MEMBERS_MAX) {
      throw new HarnessException("N must be 1 to " + MEMBERS_MAX + ", not " + members);
    }
    int port = basePort == null ? BASE_PORT : basePort;
    for (int i = 0; i < members; i++) {
      cluster.newMember("n" + (i + 1), port + i * Cluster.PORT_STEP);
    }
  }

  private void print(Cluster cluster) {
    Table table = new Table(List.of("name", "pid", "endpoint", "log"));
    for (ClusterMember member : cluster.members()) {
      long pid = member.process().pid();
      table.add(List.of(member.name(), pid, member.endpoint(), member.logFile().toString()));
    }
    table.print(command.commandLine().getOut(), json);
  }
}
