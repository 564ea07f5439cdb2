package io.balsa.examples.cluster;

import io.balsa.examples.client.EtcdClient;
import io.balsa.examples.process.ClusterSpec;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.FreePorts;
import io.balsa.examples.process.Installation;
import io.balsa.examples.process.MemberSpec;
import io.balsa.examples.process.ProcessRef;
import io.balsa.examples.process.Startup;
import io.balsa.kv.proto.Member;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code cluster add [NAME] [--learner]}. */
@Command(
    name = "add",
    description = {
      "Adds a member to the running cluster, starts it, and waits until it is healthy.",
      "The member becomes a voter when it has caught up. With --learner, it stays a learner until",
      "you run cluster promote."
    },
    mixinStandardHelpOptions = true)
final class AddCommand implements Callable<Integer> {
  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "The new member's name (default: the first unused name of n1, n2 ...).")
  private @Nullable String name;

  @Option(names = "--learner", description = "Add a non-voting learner.")
  private boolean learner;

  @Mixin private DirOption dir = new DirOption();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() {
    PrintWriter out = command.commandLine().getOut();
    try (StateFile file = StateFile.lockExisting(dir.path())) {
      ClusterState state = file.state();
      ClusterSpec spec = state.spec().withNewMember(freeName(state), dir.path());
      MemberSpec newMember = spec.members().get(spec.members().size() - 1);
      requireFreePortsAndNoData(newMember);
      try (EtcdClient client = Membership.connect(state, newMember)) {
        Member added = Membership.change(out, () -> client.addMember(newMember.peerUrl(), learner));
        ClusterState grown = new ClusterState(spec, state.processes());
        file.write(grown);
        out.printf("added %s with ID %x%n", newMember.name(), added.getID());
        start(file, grown, newMember);
        Membership.print(client.members(), out);
      }
      return 0;
    }
  }

  private static void start(StateFile file, ClusterState state, MemberSpec newMember) {
    ProcessRef process = Installation.find().start(state.spec(), newMember);
    file.write(state.with(newMember, process));
    Startup.awaitHealthy(newMember, process);
  }

  private String freeName(ClusterState state) {
    String requested = name;
    if (requested == null) {
      return IntStream.iterate(1, i -> i + 1)
          .mapToObj(i -> "n" + i)
          .filter(free -> state.spec().member(free).isEmpty())
          .findFirst()
          .orElseThrow();
    }
    if (!requested.matches("[A-Za-z0-9_-]+") || state.spec().member(requested).isPresent()) {
      throw new ExampleException("invalid or duplicate member name: " + requested);
    }
    return requested;
  }

  private static void requireFreePortsAndNoData(MemberSpec newMember) {
    FreePorts.require(newMember.ports(), "stop the programs that use them");
    if (Files.exists(newMember.dataDir())) {
      throw new ExampleException(
          newMember.dataDir() + " contains data of a former member; delete the directory first");
    }
  }
}
