package io.balsa.examples.cluster;

import io.balsa.kv.testkit.command.Commands;
import java.io.PrintWriter;
import java.util.Arrays;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;

/** The command line of {@code examples/bin/cluster}. Exit codes: 0 for success, 1 for an error, 2 for wrong usage. */
@Command(
    name = "cluster",
    description = "Runs a Balsa cluster on this machine: starts, stops, kills and pauses members.",
    mixinStandardHelpOptions = true,
    version = "Balsa 0.1.0-SNAPSHOT",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      DemoCommand.class,
      UpCommand.class,
      StatusCommand.class,
      KillCommand.class,
      StopCommand.class,
      StartCommand.class,
      PauseCommand.class,
      ResumeCommand.class,
      AddCommand.class,
      PromoteCommand.class,
      RemoveCommand.class,
      DownCommand.class,
      HelpCommand.class
    },
    footer = {
      "",
      "State, data and logs are in .balsa/cluster in the repository, or in --dir.",
      "Set BALSA_SERVER to run another server executable. It must accept etcd's flags."
    })
public final class ClusterMain {
  private ClusterMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new ClusterMain(), nameServerFlags(args));
  }

  static int execute(PrintWriter out, PrintWriter err, String... args) {
    return Commands.execute(new ClusterMain(), out, err, nameServerFlags(args));
  }

  /** Turns the arguments after {@code --} into {@code --server-flag} options, so that picocli doesn't parse them. */
  private static String[] nameServerFlags(String[] args) {
    int end = Arrays.asList(args).indexOf("--");
    if (end < 0) {
      return args;
    }
    return Stream.concat(
            Arrays.stream(args, 0, end),
            Arrays.stream(args, end + 1, args.length).map(flag -> "--server-flag=" + flag))
        .toArray(String[]::new);
  }
}
