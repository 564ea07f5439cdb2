package io.balsa.examples.cluster;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code cluster add [NAME] [--learner]}: adds a member to the running cluster, and starts it. */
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
      Cluster cluster = file.cluster();
      int port = cluster.members().stream().mapToInt(ClusterMember::clientPort).max().orElseThrow();
      ClusterMember newMember = cluster.newMember(freeName(file.names()), port + Cluster.PORT_STEP);
      newMember.addFlags(List.of(ClusterMember.JOIN));
      requireFreePortsAndNoData(newMember);
      StoreClient client = Membership.connect(cluster, newMember);
      var request =
          MemberAddRequest.newBuilder().addPeerURLs(newMember.peerUrl()).setIsLearner(learner);
      Member added =
          Membership.change(out, () -> client.cluster().memberAdd(request.build())).getMember();
      file.save();
      out.printf("added %s with ID %x%n", newMember.name(), added.getID());
      file.start(List.of(newMember));
      Membership.print(client.members(), out);
      return 0;
    }
  }

  private String freeName(List<String> taken) {
    String requested = name;
    if (requested == null) {
      return IntStream.iterate(1, i -> i + 1)
          .mapToObj(i -> "n" + i)
          .filter(free -> !taken.contains(free))
          .findFirst()
          .orElseThrow();
    }
    if (!requested.matches("[A-Za-z0-9_-]+") || taken.contains(requested)) {
      throw new HarnessException("invalid or duplicate member name: " + requested);
    }
    return requested;
  }

  private static void requireFreePortsAndNoData(ClusterMember newMember) {
    FreePorts.require(newMember.ports(), "stop the programs that use them");
    if (Files.exists(newMember.dataDir())) {
      throw new HarnessException(
          newMember.dataDir() + " contains data of a former member; delete the directory first");
    }
  }
}
