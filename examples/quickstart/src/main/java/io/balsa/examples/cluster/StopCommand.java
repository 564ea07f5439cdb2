package io.balsa.examples.cluster;

import io.balsa.kv.testkit.cluster.ClusterMember;
import picocli.CommandLine.Command;

/** {@code cluster stop NAME}: stops a member gracefully with SIGTERM, and waits until it has exited. */
@Command(
    name = "stop",
    description = "Stops a member gracefully (SIGTERM) and waits until it has exited.",
    mixinStandardHelpOptions = true)
final class StopCommand extends MemberCommand {

  @Override
  String act(StateFile file, ClusterMember member) {
    running(member).stop();
    return "stopped (pid " + member.process().pid() + ")";
  }
}
