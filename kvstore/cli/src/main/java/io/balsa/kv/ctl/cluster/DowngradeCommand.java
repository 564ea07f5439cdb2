package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.proto.DowngradeRequest;
import io.balsa.kv.proto.DowngradeRequest.DowngradeAction;
import io.balsa.kv.proto.DowngradeResponse;
import io.balsa.kv.proto.MaintenanceGrpc;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code balsactl downgrade}. */
@Command(
    name = "downgrade",
    description = "Prepares a cluster of etcd for an older version.",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = HelpCommand.class)
public final class DowngradeCommand {

  @Command(
      name = "validate",
      description = "Checks whether a downgrade is possible.",
      mixinStandardHelpOptions = true)
  int validate(@Mixin Client client, @Parameters(paramLabel = "VERSION") String version) {
    return run(client, DowngradeAction.VALIDATE, version);
  }

  @Command(name = "enable", description = "Starts a downgrade.", mixinStandardHelpOptions = true)
  int enable(@Mixin Client client, @Parameters(paramLabel = "VERSION") String version) {
    return run(client, DowngradeAction.ENABLE, version);
  }

  @Command(name = "cancel", description = "Cancels a downgrade.", mixinStandardHelpOptions = true)
  int cancel(@Mixin Client client) {
    return run(client, DowngradeAction.CANCEL, "");
  }

  private static int run(Client client, DowngradeAction action, String version) {
    DowngradeResponse response =
        client
            .stub(MaintenanceGrpc::newBlockingStub)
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
