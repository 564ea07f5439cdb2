package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.FinalizeUpgradeRequest;
import io.balsa.kv.proto.admin.FinalizeUpgradeResponse;
import io.balsa.kv.proto.admin.MemberStatus;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;

/** {@code balsactl upgrade} shows and finalizes an upgrade to a newer release of Balsa. */
@Command(
    name = "upgrade",
    description = "Shows and finalizes an upgrade to a newer release of Balsa.",
    subcommands = HelpCommand.class)
public final class UpgradeCommand {
  @Command(name = "status", description = "Shows the versions of the cluster and its members.")
  @OutputFormats({Printer.Format.simple, Printer.Format.json})
  int status(@Mixin Client client) {
    ClusterStatusResponse status =
        client.store().admin().clusterStatus(ClusterStatusRequest.getDefaultInstance());
    List<List<String>> rows = new ArrayList<>(List.of(List.of("MEMBER", "RELEASE", "SUPPORTS")));
    for (MemberStatus member : status.getMembersList()) {
      rows.add(
          member.hasDetails()
              ? List.of(
                  MemberId.nameOf(member.getMember()),
                  member.getDetails().getVersion(),
                  "store version " + member.getDetails().getSupportedVersion())
              : List.of(MemberId.nameOf(member.getMember()), "down"));
    }
    StringWriter table = new StringWriter();
    Output.columns(new PrintWriter(table), rows);
    return client.confirm(status, status.getHeader(), table + "\n" + summary(status));
  }

  private static String summary(ClusterStatusResponse status) {
    IntSummaryStatistics supported =
        status.getMembersList().stream()
            .mapToInt(member -> member.getDetails().getSupportedVersion())
            .summaryStatistics();
    String next;
    if (supported.getMax() <= status.getStoreVersion()) {
      next = "No member that answers supports a newer one.";
    } else if (supported.getMin() < supported.getMax()) {
      next = "Members can still go back. To continue, upgrade and start the others.";
    } else {
      next = "Members can still go back, until you run 'balsactl upgrade finalize'.";
    }
    return "The cluster has store version " + status.getStoreVersion() + ". " + next;
  }

  @Command(
      name = "finalize",
      description = {
        "Switches the cluster to the formats of the release that all members run.",
        "Afterwards, no member can go back to the former release. The command can be repeated."
      })
  @OutputFormats({Printer.Format.simple, Printer.Format.json})
  int finalizeUpgrade(@Mixin Client client) {
    FinalizeUpgradeResponse done =
        client.store().admin().finalizeUpgrade(FinalizeUpgradeRequest.getDefaultInstance());
    return client.confirm(
        done,
        done.getHeader(),
        done.getPreviousVersion() == done.getStoreVersion()
            ? "The cluster already has store version " + done.getStoreVersion()
            : "The cluster now has store version " + done.getStoreVersion());
  }
}
