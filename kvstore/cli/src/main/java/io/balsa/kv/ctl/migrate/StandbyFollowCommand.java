package io.balsa.kv.ctl.migrate;

import io.balsa.kv.backup.ArchiveFollower;
import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.kv.backup.FollowedBatch;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.ctl.backup.ArchiveHealth;
import io.balsa.kv.ctl.backup.ArchiveOptions;
import io.balsa.kv.ctl.client.CsvField;
import io.balsa.kv.ctl.client.Endpoint;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.TimelineReader;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl standby follow} applies each change of an archive or a running cluster to a standby cluster. */
@Command(
    name = "follow",
    description = "Applies each change of an archive or a running cluster to a standby cluster.",
    footer = {
      "",
      "Runs until the standby cluster is promoted, and then exits with 0. Until then, it may be stopped and started again at any time."
    })
final class StandbyFollowCommand implements Callable<Integer> {
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final int POLLS_PER_REPORT = 10;
  private static final String ADVICE =
      ". The standby cluster can still be promoted. To continue, follow the source with --from-cluster,"
          + " or create the standby cluster again with 'balsactl backup restore --standby'";

  @ArgGroup(multiplicity = "1")
  private Source source = new Source();

  private static final class Source {
    @ArgGroup(exclusive = false)
    private @Nullable ArchiveOptions archive;

    @Option(
        names = "--from-cluster",
        split = ",",
        converter = CsvField.class,
        paramLabel = "URL",
        description = "Client URLs of a cluster of Balsa or etcd, instead of --from.")
    private List<String> cluster = List.of();
  }

  @Mixin private Endpoint endpoint = new Endpoint();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (source.archive != null && !source.archive.isNamed()) {
      // The member's settings on this host name the standby's own archive.
      throw new CtlException(CtlException.INVALID_ARGUMENTS, "--from is required");
    }
    endpoint.waitAtLimits(command.commandLine().getErr());
    checkIsStandby();
    try {
      followSource();
    } catch (StatusRuntimeException e) {
      if (!StandbyCluster.isPromoted(e)) {
        throw e;
      }
      say("Finished: the cluster is no longer a standby, as expected after a promotion");
    }
    return 0;
  }

  /** Fails unless the cluster is a standby. At the start, a promoted cluster can't be told from one that was named by mistake. */
  private void checkIsStandby() throws IOException {
    try (StandbyCluster standby = new StandbyCluster(endpoint.open())) {
      send(standby, FollowedChanges.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      if (!StandbyCluster.isPromoted(e)) {
        throw e;
      }
      throw new CtlException(
          "this isn't a standby cluster. If you have promoted it, this command is no longer needed: disable its service."
              + " Otherwise, check --endpoints, and that the cluster was restored with --standby");
    }
  }

  private void followSource() throws IOException, InterruptedException {
    if (source.archive == null) {
      new Migration(
              endpoint::open,
              source.cluster,
              endpoint.all(),
              command.commandLine().getOut(),
              Invocation.of(command))
          .follow();
    } else {
      try (StandbyCluster standby = new StandbyCluster(endpoint.open())) {
        follow(source.archive, standby);
      } catch (ArchiveException e) {
        throw new CtlException(e.getMessage() + ADVICE);
      }
    }
  }

  private void follow(ArchiveOptions archive, StandbyCluster standby)
      throws IOException, InterruptedException {
    StandbyPosition start = send(standby, FollowedChanges.getDefaultInstance()).getStandby();
    ArchiveReplay replay = archive.replay(command, timeline(archive, standby));
    ArchiveFollower follower =
        new ArchiveFollower(replay, start, FollowedBatch.BYTES, changes -> send(standby, changes));
    for (long polls = 0; ; polls++) {
      try {
        follower.poll(System.currentTimeMillis());
        if (polls % POLLS_PER_REPORT == 0) {
          timeline(archive, standby);
          String state = "The standby cluster is up to date with the archive at " + replay;
          say(
              ArchiveHealth.complaint(replay.timeline())
                  .map(text -> "Warning: " + text)
                  .orElse(state));
        }
      } catch (ArchiveException | InterruptedIOException e) {
        throw e;
      } catch (ArchiveReplay.DivergedException e) {
        throw new CtlException(
            e.getMessage() + ". Create the standby cluster again: it may contain wrong changes");
      } catch (IOException e) {
        say("Can't follow the archive (" + e.getMessage() + "); retrying");
      }
      Pause.of(PAUSE);
    }
  }

  /** Returns the archive's current history (timeline). Fails if the standby cluster has followed a different one. */
  private TimelineReader timeline(ArchiveOptions archive, StandbyCluster standby)
      throws IOException {
    CommandDone now = send(standby, FollowedChanges.getDefaultInstance());
    StandbyPosition at = now.getStandby();
    TimelineReader current;
    try {
      current = archive.timeline(command, Moment.LATEST);
    } catch (IOException e) {
      if (e.getCause() instanceof Ownership.AmbiguousException) {
        recordSafeBump(archive, standby, now);
      }
      throw e;
    }
    if (!current.id().equals(at.getTimeline())) {
      recordSafeBump(archive, standby, now);
      String own = at.getTimeline().isEmpty() ? "none" : at.getTimeline();
      throw new CtlException(
          "the archive is on timeline %s, but the standby cluster on %s%s"
              .formatted(current.id(), own, ADVICE));
    }
    return current;
  }

  /**
   * Records in the standby cluster by how much a promotion must raise its revision to exceed all archived revisions. Clients may
   * have seen revisions of another history in the archive.
   */
  private void recordSafeBump(ArchiveOptions archive, StandbyCluster standby, CommandDone now)
      throws IOException {
    long highest = ArchivedRevisions.highest(archive.open(command));
    long bump = Math.max(0, highest - now.getHeader().getRevision());
    send(
        standby,
        FollowedChanges.newBuilder()
            .setPosition(now.getStandby().toBuilder().setSafeBump(bump))
            .build());
  }

  /** Repeats the call until a member responds. */
  private CommandDone send(StandbyCluster standby, FollowedChanges changes) {
    while (true) {
      try {
        return standby.send(changes);
      } catch (StatusRuntimeException e) {
        if (!Migration.isTemporary(e)) {
          throw e;
        }
        say("Can't reach the standby cluster (" + e.getStatus().getDescription() + "); retrying");
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  private void say(String line) {
    command.commandLine().getOut().println(line);
  }
}
