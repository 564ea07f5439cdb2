package io.balsa.kv.ctl.migrate;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.StandbyPosition;
import java.io.IOException;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;

/** {@code balsactl standby} keeps a standby cluster up to date, and promotes it: after a failure, or to move from etcd. */
@Command(
    name = "standby",
    description =
        "Keeps a standby cluster up to date, and promotes it: after a failure, or to move from etcd.",
    subcommands = {StandbyFollowCommand.class, StandbyPromoteCommand.class, HelpCommand.class},
    footer = {
      "",
      "Create its members with 'backup restore --standby'. After 'snapshot restore --standby', it can follow only --from-cluster."
    })
@OutputFormats(Printer.Format.simple)
public final class StandbyCommand {

  @Command(name = "status", description = "Shows the source of a standby cluster, and its lag.")
  void status(@Mixin Client client) throws IOException {
    client.out().print(describe(new StandbyCluster(client.store()).state()));
  }

  static String describe(CommandDone state) {
    StandbyPosition at = state.getStandby();
    String cluster = at.getClusterId() == 0 ? "unknown" : "cluster %x".formatted(at.getClusterId());
    String source = at.getTimeline().isEmpty() ? cluster : "timeline " + at.getTimeline();
    return "source:         %s%nrevision:       %d%ncomplete until: %s%nlast caught up: %s%n"
        .formatted(
            source,
            state.getHeader().getRevision(),
            time(at.getCompleteMillis()),
            time(at.getCaughtUpMillis()));
  }

  private static String time(long millis) {
    long age = (System.currentTimeMillis() - millis) / 1000;
    return millis == 0 ? "unknown" : Instant.ofEpochMilli(millis) + " (" + age + " s ago)";
  }
}
