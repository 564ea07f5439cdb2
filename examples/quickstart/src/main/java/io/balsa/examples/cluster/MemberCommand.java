package io.balsa.examples.cluster;

import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The base of commands that act on one member. */
abstract class MemberCommand implements Callable<Integer> {

  @Mixin private DirOption dir = new DirOption();

  @Parameters(paramLabel = "NAME", description = "The member, such as n1.")
  private String name = "";

  @Spec private CommandSpec command = CommandSpec.create();

  /** Runs the command on the member. Returns the outcome, which is printed after the member's name. */
  abstract String act(StateFile file, ClusterMember member);

  @Override
  public Integer call() {
    try (StateFile file = StateFile.lockExisting(dir.path())) {
      int number = file.names().indexOf(name);
      if (number < 0) {
        throw new HarnessException(
            "no member is named " + name + "; members: " + String.join(", ", file.names()));
      }
      ClusterMember member = file.cluster().member(number);
      out().println(member.name() + " " + act(file, member));
      return 0;
    }
  }

  PrintWriter out() {
    return command.commandLine().getOut();
  }

  static ClusterMember running(ClusterMember member) {
    if (!member.isRunning()) {
      throw new HarnessException(member.name() + " isn't running");
    }
    return member;
  }
}
