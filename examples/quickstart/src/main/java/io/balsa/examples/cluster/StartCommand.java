package io.balsa.examples.cluster;

import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code cluster start NAME}: starts a stopped member with its existing data, and waits until it is healthy. */
@Command(
    name = "start",
    description = "Starts a stopped member with its existing data and waits until it is healthy.",
    mixinStandardHelpOptions = true)
final class StartCommand extends MemberCommand {

  @Override
  String act(StateFile file, ClusterMember member) {
    if (member.isRunning()) {
      throw new HarnessException(member.name() + " is already running");
    }
    file.start(List.of(member));
    return "started (pid " + member.process().pid() + ")";
  }
}
