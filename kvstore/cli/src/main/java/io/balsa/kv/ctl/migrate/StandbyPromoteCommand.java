package io.balsa.kv.ctl.migrate;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.CsvField;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.lease.LeaseHold;
import io.balsa.kv.model.FirstRevision;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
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
      clusters. If etcd has leases, the command then runs until they have ended or etcd has stopped.\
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
      description = "Begin above revision N. Needed only if a clock is or was wrong.")
  private Optional<Long> givenBump = Optional.empty();

  @Option(
      names = "--force",
      description =
          "Assure that the source is stopped, although it ran a moment ago or was never followed.")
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
      client.out().println(releaseLeases(new StandbyCluster(client.store())));
    }
    return 0;
  }

  /** Finishes a planned promotion whose source is gone, and returns the outcome. */
  private String releaseLeases(StandbyCluster promoted) {
    if (!promoted.holdsLeases()) {
      return "Nothing changed: the cluster is already promoted, or never was a standby";
    }
    if (!isForced || isDryRun) {
      return "Nothing changed: the cluster is already promoted. The leases that it has copied don't expire while the source may"
          + " confirm them. If the source is stopped for good, --force lets them expire";
    }
    promoted.release(promoted.leases());
    return "The cluster is already promoted. The leases that it has copied can expire from now on";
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
      long revision = state.getHeader().getRevision();
      long known = Math.max(givenBump.orElse(0L), revision + state.getStandby().getSafeBump());
      long bump = FirstRevision.ofNewHistory(known, System.currentTimeMillis()) - revision;
      // A hold that was copied from the source would hold all leases, and nothing would attend it.
      CommandDone done =
          standby.send(
              FollowedChanges.newBuilder()
                  .setPromoteBump(bump)
                  .addRevokedLeases(LeaseHold.ID)
                  .build());
      out.println(
          "The cluster is promoted and accepts writes after revision "
              + done.getHeader().getRevision());
    }
  }
}
