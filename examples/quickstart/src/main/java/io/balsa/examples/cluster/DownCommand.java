package io.balsa.examples.cluster;

import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code cluster down}: stops all members. Keeps their data unless {@code --purge} is given. */
@Command(
    name = "down",
    description = "Stops all members and keeps their data, unless --purge is given.",
    mixinStandardHelpOptions = true)
final class DownCommand implements Callable<Integer> {

  @Option(names = "--purge", description = "Also delete the members' data and logs.")
  private boolean purge;

  @Mixin private DirOption dir = new DirOption();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() {
    PrintWriter out = command.commandLine().getOut();
    try (StateFile file = StateFile.lockExisting(dir.path())) {
      List<ClusterMember> running = file.cluster().running();
      running.forEach(member -> member.process().terminate());
      running.forEach(member -> out.println(member.name() + " " + end(member)));
      if (purge) {
        file.cluster().members().forEach(member -> Trees.delete(member.dir()));
        file.delete();
        out.println("deleted data and logs in " + dir.path());
      } else if (running.isEmpty()) {
        out.println("no member was running");
      }
      return 0;
    }
  }

  private static String end(ClusterMember member) {
    if (member.process().awaitExit(ClusterMember.EXIT_DEADLINE)) {
      return "stopped";
    }
    member.kill();
    return "didn't stop within " + ClusterMember.EXIT_DEADLINE.toSeconds() + " s and was killed";
  }
}
