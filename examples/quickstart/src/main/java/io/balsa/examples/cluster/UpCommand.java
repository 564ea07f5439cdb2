package io.balsa.examples.cluster;

import io.balsa.examples.process.ClusterSpec;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.FreePorts;
import io.balsa.examples.process.Installation;
import io.balsa.examples.process.MemberSpec;
import io.balsa.examples.process.ProcessRef;
import io.balsa.examples.process.Startup;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code cluster up [N] [-- server flags]}. */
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
    Installation home = Installation.find();
    try (StateFile file = StateFile.lock(dir.path())) {
      Optional<ClusterState> existing = StateFile.read(dir.path());
      existing.ifPresent(this::requireStopped);
      ClusterSpec spec = existing.map(this::restart).orElseGet(this::create);
      FreePorts.require(
          spec.members().stream().flatMap(member -> member.ports().stream()).toList(),
          "choose another --base-port");
      ClusterState state = start(file, spec, home);
      print(state);
      return 0;
    }
  }

  /** Starts all members. Records each process immediately, so that {@code cluster down} can stop it later. */
  private ClusterState start(StateFile file, ClusterSpec spec, Installation home) {
    ClusterState state = new ClusterState(spec, Map.of());
    for (MemberSpec member : spec.members()) {
      state = state.with(member, home.start(spec, member));
      file.write(state);
    }
    try {
      Map<MemberSpec, ProcessRef> processes = new LinkedHashMap<>();
      for (MemberSpec member : spec.members()) {
        processes.put(member, state.lastProcess(member));
      }
      Startup.awaitHealthy(processes);
    } catch (ExampleException e) {
      state.processes().values().forEach(ProcessRef::kill);
      throw e;
    }
    return state;
  }

  private void requireStopped(ClusterState state) {
    if (state.isAnyRunning()) {
      throw new ExampleException(
          "a cluster is already running in " + dir.path() + ": stop it with cluster down first");
    }
  }

  /** Returns the configuration of the stopped cluster. Its members keep their names and ports. */
  private ClusterSpec restart(ClusterState state) {
    List<MemberSpec> members = state.spec().members();
    boolean differs =
        (count != null && count != members.size())
            || (basePort != null && basePort != members.get(0).clientPort());
    if (differs) {
      throw new ExampleException(
          String.format(
              "%s has a cluster of %d members with base port %d: delete it with cluster down --purge first",
              dir.path(), members.size(), members.get(0).clientPort()));
    }
    return new ClusterSpec(members, flags.isEmpty() ? state.spec().flags() : flags);
  }

  private ClusterSpec create() {
    int members = count == null ? MEMBERS : count;
    if (members < 1 || members > MEMBERS_MAX) {
      throw new ExampleException("N must be 1 to " + MEMBERS_MAX + ", not " + members);
    }
    int port = basePort == null ? BASE_PORT : basePort;
    Path path = dir.path();
    return ClusterSpec.numbered(path, members, port, flags);
  }

  private void print(ClusterState state) {
    Table table = new Table(List.of("name", "pid", "endpoint", "log"));
    for (MemberSpec member : state.spec().members()) {
      long pid = state.lastProcess(member).pid();
      table.add(List.of(member.name(), pid, member.endpoint(), member.logFile().toString()));
    }
    table.print(command.commandLine().getOut(), json);
  }
}
