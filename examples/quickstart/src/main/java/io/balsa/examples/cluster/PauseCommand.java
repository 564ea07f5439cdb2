package io.balsa.examples.cluster;

import io.balsa.kv.testkit.cluster.ClusterMember;
import picocli.CommandLine.Command;

/** {@code cluster pause NAME}: suspends a member's process with SIGSTOP. */
@Command(
    name = "pause",
    description = "Pauses a member (SIGSTOP).",
    mixinStandardHelpOptions = true)
final class PauseCommand extends MemberCommand {

  @Override
  String act(StateFile file, ClusterMember member) {
    running(member).process().pause();
    return "paused (pid " + member.process().pid() + ")";
  }
}
