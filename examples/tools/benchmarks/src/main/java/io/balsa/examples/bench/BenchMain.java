package io.balsa.examples.bench;

import io.balsa.examples.bench.backup.BackupCommand;
import io.balsa.examples.bench.failover.FailoverCommand;
import io.balsa.examples.bench.fresh.FreshCommand;
import io.balsa.examples.bench.kv.AccountingCommand;
import io.balsa.examples.bench.kv.KvCommand;
import io.balsa.examples.bench.kv.SizeCommand;
import io.balsa.examples.bench.publish.PublishCommand;
import io.balsa.examples.bench.raft.RaftCommand;
import io.balsa.examples.bench.rebalance.RebalanceCommand;
import io.balsa.examples.bench.sites.SitesCommand;
import io.balsa.kv.testkit.command.Commands;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;

/** The command line of {@code examples/tools/run bench}. Exit codes: 0 for success, 1 for an error, 2 for wrong usage. */
@Command(
    name = "bench",
    description = {
      "Measures Balsa and comparable systems in the same run on this machine. Absolute figures vary"
          + " with the load of the host. Ratios between the systems in one run are more reliable"
          + " than absolute figures. CPU time per operation is the figure that depends least on"
          + " other processes."
    },
    usageHelpWidth = 110,
    mixinStandardHelpOptions = true,
    version = "Balsa 0.1.0-SNAPSHOT",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      RaftCommand.class,
      KvCommand.class,
      AccountingCommand.class,
      FreshCommand.class,
      FailoverCommand.class,
      SizeCommand.class,
      SitesCommand.class,
      BackupCommand.class,
      RebalanceCommand.class,
      PublishCommand.class,
      HelpCommand.class
    },
    footer = {
      "",
      "All benchmarks but accounting accept --quick for a short run, and --json FILE for one line per result.",
      "docs/internals/measuring.md explains the figures."
    })
public final class BenchMain {
  BenchMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new BenchMain(), args);
  }
}
