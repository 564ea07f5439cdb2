package io.balsa.kv.ctl.help;

import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.rpc.ServerVersion;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code balsactl version} shows the version of balsactl and of etcd's API. */
@Command(name = "version", description = "Shows the version of balsactl and of etcd's API.")
public final class VersionCommand implements Callable<Integer> {
  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() {
    PrintWriter out = command.commandLine().getOut();
    Program program = Program.of(command);
    out.println(
        program + " version: " + (program.isEtcdTool() ? ServerVersion.ETCD : ServerVersion.BALSA));
    out.println("API version: " + ServerVersion.CLUSTER_MINOR);
    if (!program.isEtcdTool()) {
      out.println("Git SHA: " + ServerVersion.commit());
    }
    return 0;
  }
}
