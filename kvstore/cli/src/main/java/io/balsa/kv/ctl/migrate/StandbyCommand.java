package io.balsa.kv.ctl.migrate;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.maintenance.snapshot.StateSource;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.StandbyPosition;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl standby}. */
@Command(
    name = "standby",
    description = "Keeps a standby cluster up to date, and promotes it when its source is gone.",
    subcommands = {StandbyFollowCommand.class, HelpCommand.class},
    footer = {
      "",
      "Create its members with 'backup restore --standby' or 'snapshot restore --standby'."
    })
@OutputFormats(Printer.Format.simple)
public final class StandbyCommand {

  @Command(name = "status", description = "Shows the source of a standby cluster, and its lag.")
  void status(@Mixin Client client) throws IOException {
    CommandDone now = new StandbyCluster(client.store()).send(FollowedChanges.getDefaultInstance());
    client.out().print(describe(now.getHeader().getRevision(), now.getStandby()));
  }

  @Command(
      name = "promote",
      description =
          "Opens a standby cluster for writes. Stop its source first, if that still runs.")
  void promote(
      @Mixin Client client,
      @Option(
              names = "--bump-revision",
              paramLabel = "N",
              description = "Must exceed the number of lost revisions (1000000000 or more).")
          Optional<Long> given)
      throws IOException {
    if (given.orElse(1L) <= 0) {
      throw new CtlException(
          "--bump-revision must be positive; 'balsactl migrate --finish' keeps the revision");
    }
    try {
      StandbyCluster standby = new StandbyCluster(client.store());
      long bump = given.orElse(Math.max(StateSource.USUAL_BUMP, standby.position().getSafeBump()));
      FollowedChanges promotion = FollowedChanges.newBuilder().setPromoteBump(bump).build();
      CommandDone done = standby.send(promotion);
      long revision = done.getHeader().getRevision();
      client.out().print(describe(revision - bump, done.getStandby()));
      client.out().println("The cluster is promoted and accepts writes after revision " + revision);
    } catch (StatusRuntimeException e) {
      if (!StandbyCluster.isPromoted(e)) {
        throw e;
      }
      client
          .out()
          .println("Nothing changed: the cluster is already promoted, or never was a standby");
    }
  }

  private static String describe(long revision, StandbyPosition at) {
    String cluster = at.getClusterId() == 0 ? "unknown" : "cluster %x".formatted(at.getClusterId());
    String source = at.getTimeline().isEmpty() ? cluster : "timeline " + at.getTimeline();
    return "source:         %s%nrevision:       %d%ncomplete until: %s%nlast caught up: %s%n"
        .formatted(source, revision, time(at.getCompleteMillis()), time(at.getCaughtUpMillis()));
  }

  private static String time(long millis) {
    long age = (System.currentTimeMillis() - millis) / 1000;
    return millis == 0 ? "unknown" : Instant.ofEpochMilli(millis) + " (" + age + " s ago)";
  }
}
