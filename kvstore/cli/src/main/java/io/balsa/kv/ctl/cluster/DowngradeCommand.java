package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.proto.DowngradeRequest;
import io.balsa.kv.proto.DowngradeRequest.DowngradeAction;
import io.balsa.kv.proto.DowngradeResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code balsactl downgrade} prepares a cluster of etcd for an older version. */
@Command(
    name = "downgrade",
    description = "Prepares a cluster of etcd for an older version.",
    subcommands = HelpCommand.class)
public final class DowngradeCommand {

  @Command(name = "validate", description = "Checks whether a downgrade is possible.")
  int validate(@Mixin Client client, @Parameters(paramLabel = "VERSION") String version) {
    return run(client, DowngradeAction.VALIDATE, version);
  }

  @Command(name = "enable", description = "Starts a downgrade.")
  int enable(@Mixin Client client, @Parameters(paramLabel = "VERSION") String version) {
    return run(client, DowngradeAction.ENABLE, version);
  }

  @Command(name = "cancel", description = "Cancels a downgrade.")
  int cancel(@Mixin Client client) {
    return run(client, DowngradeAction.CANCEL, "");
  }

  private static int run(Client client, DowngradeAction action, String version) {
    DowngradeResponse response =
        client
            .store()
            .maintenance()
            .downgrade(DowngradeRequest.newBuilder().setAction(action).setVersion(version).build());
    return client.confirm(
        response,
        response.getHeader(),
        "Downgrade %s success, cluster version %s"
            .formatted(
                switch (action) {
                  case VALIDATE -> "validate";
                  case ENABLE -> "enable";
                  default -> "cancel";
                },
                response.getVersion()));
  }
}
