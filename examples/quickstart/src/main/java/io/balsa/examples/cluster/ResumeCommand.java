package io.balsa.examples.cluster;

import io.balsa.kv.testkit.cluster.ClusterMember;
import picocli.CommandLine.Command;

/** {@code cluster resume NAME}: continues a paused member's process with SIGCONT. */
@Command(
    name = "resume",
    description = "Resumes a paused member (SIGCONT).",
    mixinStandardHelpOptions = true)
final class ResumeCommand extends MemberCommand {

  @Override
  String act(StateFile file, ClusterMember member) {
    running(member).process().resume();
    return "resumed (pid " + member.process().pid() + ")";
  }
}
