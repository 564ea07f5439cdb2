package io.balsa.kv.ctl;

import io.balsa.kv.ctl.client.Endpoint;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.migrate.Migration;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl migrate}. */
@Command(
    name = "migrate",
    description = "Moves a running etcd cluster to Balsa, with every revision in place.",
    footer = {
      "",
      """
      First save a snapshot of etcd with 'balsactl snapshot save', restore it on each member of the new \
      cluster with 'balsactl snapshot restore --standby', and start the members. Then run this command: \
      it applies each change of etcd to the new cluster until it is stopped, and may be started again.\
      """,
      "",
      """
      With --finish, the command blocks writes on etcd, applies the last changes, and opens the new \
      cluster for writes. Clients can then connect to the new cluster and continue their watches. With \
      --confirm, it first compares the data of both clusters, which may take long, and then waits until \
      you press Enter: the time to stop clients that can't handle errors. The user and the certificates \
      are used for both clusters.\
      """
    })
final class MigrateCommand implements Callable<Integer> {

  @Option(
      names = "--from",
      split = ",",
      required = true,
      paramLabel = "URL",
      description = "Client URLs of the etcd cluster. --endpoints are those of the new cluster.")
  private List<String> sources = List.of();

  @ArgGroup(exclusive = true)
  private Step step = new Step();

  private static final class Step {
    @ArgGroup(exclusive = false)
    private @Nullable Finish finish;

    @Option(names = "--dry-run", description = "Only show whether the new cluster can follow etcd.")
    private boolean dryRun;
  }

  private static final class Finish {
    @Option(
        names = "--finish",
        required = true,
        description = "Block writes on etcd and open the new cluster for writes.")
    private boolean isWanted;

    @Option(names = "--confirm", description = "With --finish: wait for Enter before.")
    private boolean waitsForEnter;
  }

  @Mixin private Endpoint endpoint = new Endpoint();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException {
    Migration migration =
        new Migration(endpoint::open, sources, endpoint.all(), command.commandLine().getOut());
    if (step.dryRun) {
      migration.dryRun();
    } else if (step.finish != null && step.finish.isWanted) {
      if (step.finish.waitsForEnter) {
        migration.confirmBy(Invocation.of(command).in());
      }
      migration.finish();
    } else {
      migration.follow();
    }
    return BalsaCtl.SUCCESS;
  }
}
