package io.balsa.examples.cluster;

import io.balsa.kv.testkit.cluster.ClusterMember;
import picocli.CommandLine.Command;

/** {@code cluster kill NAME}: kills a member's process with SIGKILL. */
@Command(name = "kill", description = "Kills a member (SIGKILL).", mixinStandardHelpOptions = true)
final class KillCommand extends MemberCommand {

  @Override
  String act(StateFile file, ClusterMember member) {
    running(member).kill();
    return "killed (pid " + member.process().pid() + ")";
  }
}
