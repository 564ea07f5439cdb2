package io.balsa.kv.ctl.migrate;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.CsvField;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.snapshot.StateSource;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl standby promote} opens a standby cluster for writes. */
@Command(
    name = "promote",
    description = "Opens a standby cluster for writes.",
    footer = {
      "",
      """
      Without --planned, the source must be stopped. Its changes that the standby cluster lacks are lost, \
      and the revision rises, so that clients read again.\
      """,
      "",
      """
      With --planned, the command checks the source, blocks writes on it, and applies its last changes. \
      Nothing is lost, and clients continue their watches. The user and the certificates are used for both \
      clusters.\
      """
    })
@OutputFormats(Printer.Format.simple)
final class StandbyPromoteCommand implements Callable<Integer> {
  /** How long the source cluster must have been silent before an unplanned promotion is allowed, unless it is forced. */
  private static final Duration SILENCE_MIN = Duration.ofSeconds(30);

  @ArgGroup(exclusive = false)
  private @Nullable Planned planned;

  private static final class Planned {
    @Option(
        names = "--planned",
        required = true,
        description = "Take over from a running source without losing a write.")
    private boolean isWanted;

    @Option(
        names = "--from-cluster",
        required = true,
        split = ",",
        converter = CsvField.class,
        paramLabel = "URL",
        description = "With --planned: client URLs of the source, a cluster of Balsa or etcd.")
    private List<String> sources = List.of();

    @Option(
        names = "--confirm",
        description = "With --planned: compare the data, then wait for Enter to block writes.")
    private boolean waitsForEnter;
  }

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description = "Must exceed the number of lost revisions (1000000000 or more).")
  private Optional<Long> givenBump = Optional.empty();

  @Option(
      names = "--force",
      description = "Promote although the source ran a moment ago, or was never followed.")
  private boolean isForced;

  @Option(names = "--dry-run", description = "Only check, and show what would happen.")
  private boolean isDryRun;

  @Mixin private Client client = new Client();
  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException {
    client.waitAtLimits();
    if (planned != null && planned.isWanted) {
      takeOver(planned);
      return 0;
    }
    if (givenBump.orElse(1L) <= 0) {
      throw new CtlException("--bump-revision must be positive; --planned keeps the revision");
    }
    try {
      failOver(new StandbyCluster(client.store()), client.out());
    } catch (StatusRuntimeException e) {
      if (!StandbyCluster.isPromoted(e)) {
        throw e;
      }
      client
          .out()
          .println("Nothing changed: the cluster is already promoted, or never was a standby");
    }
    return 0;
  }

  private void takeOver(Planned options) throws IOException, InterruptedException {
    if (givenBump.isPresent() || isForced) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--planned keeps the revision and always checks the source: remove --bump-revision and --force");
    }
    Migration migration =
        new Migration(
            client::pinnedTo,
            options.sources,
            client.endpoints(false),
            client.out(),
            Invocation.of(command));
    if (isDryRun) {
      migration.dryRun();
    } else {
      migration.promote(
          options.waitsForEnter ? Optional.of(new Confirmation(client.in())) : Optional.empty());
    }
  }

  private void failOver(StandbyCluster standby, PrintWriter out) throws IOException {
    CommandDone state = standby.state();
    out.print(StandbyCommand.describe(state));
    out.println("A promotion loses all later changes of the source");
    long silenceMillis = System.currentTimeMillis() - state.getStandby().getCompleteMillis();
    if (state.getStandby().getCompleteMillis() == 0 && !isForced) {
      throw new CtlException(
          "nothing changed, because this cluster has never followed its source, and lacks all changes since its restore."
              + " Run 'balsactl standby follow' first, or add --force");
    } else if (silenceMillis < SILENCE_MIN.toMillis() && !isForced) {
      throw new CtlException(
          "nothing changed, because the source ran within the last %d s. If it still runs, add --planned --from-cluster=URL. If it is stopped, add --force"
              .formatted(SILENCE_MIN.toSeconds()));
    }
    if (!isDryRun) {
      long bump =
          givenBump.orElse(Math.max(StateSource.USUAL_BUMP, state.getStandby().getSafeBump()));
      CommandDone done = standby.send(FollowedChanges.newBuilder().setPromoteBump(bump).build());
      out.println(
          "The cluster is promoted and accepts writes after revision "
              + done.getHeader().getRevision());
    }
  }
}
