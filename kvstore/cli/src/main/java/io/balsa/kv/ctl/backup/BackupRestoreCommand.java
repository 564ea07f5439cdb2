package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.kv.backup.ArchivedState;
import io.balsa.kv.backup.Checkpoint;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.backup.NewHistory;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.snapshot.RestoreOptions;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.MemberRestorer;
import io.balsa.kv.server.config.Tuning;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.TimelineHead;
import io.balsa.raft.archive.TimelineReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl backup restore} creates the data directory of a member of a new cluster from an archive. */
@Command(
    name = "restore",
    description = "Creates the data directory of a member of a new cluster from an archive.",
    footer = {
      "",
      """
      Restores the latest state, unless an option selects a moment. Run it once for each member. \
      Members that were restored to different states refuse each other; the output names the options \
      that repeat a state. By default, the revision is raised beyond those of all timelines.\
      """
    })
final class BackupRestoreCommand implements Callable<Integer> {
  @Option(
      names = "--time",
      paramLabel = "TIME",
      converter = MomentConverter.class,
      description = "Last time to include: 2026-03-01T14:30:00Z, or 10m for ten minutes ago.")
  private Optional<Moment> time = Optional.empty();

  @Option(names = "--revision", paramLabel = "N", description = "Last revision to include.")
  private Optional<Long> revision = Optional.empty();

  @Option(names = "--index", paramLabel = "N", description = "Last log entry to include.")
  private Optional<Long> index = Optional.empty();

  @Option(names = "--dry-run", description = "Replay into --work-dir, and create no member.")
  private boolean isDryRun;

  @Mixin private ArchiveOptions archive = new ArchiveOptions();
  @Mixin private RestoreOptions member = new RestoreOptions();
  @Mixin private Output output = new Output();
  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    Moment moment = moment();
    MemberRestorer restorer = new MemberRestorer(MemberEnvironment.SYSTEM, Tuning.NONE);
    MemberRestorer.Options options = member.toOptions(false);
    var _ = restorer.check(options);

    TimelineReader timeline = timeline(moment);
    PrintWriter err = command.commandLine().getErr();
    if (moment.equals(Moment.LATEST)) {
      ArchiveHealth.complaint(
              archive.namesTimeline() ? timeline : ArchivedRevisions.requireUnmoved(timeline))
          .ifPresent(text -> err.println("warning: " + text));
    }
    ArchivedState state =
        new ArchivedState(archive.open(command), timeline, moment, archive.progress(command));
    options.bumpRevision().ifPresent(state::requireSafe);
    Optional<MemberRestorer.Result> restored = Optional.empty();
    if (isDryRun) {
      state.replayInto(archive.scratchState(command));
    } else {
      Invocation.of(command).atEnd(new StopSignal(Thread.currentThread()::interrupt)::close);
      restored = Optional.of(restorer.run(state, options));
    }
    if (!output.isJson()) {
      describe(timeline, state.reached().checkpoint().index());
    }
    print(timeline.id(), state.reached(), options.bump(state.defaultBump()), restored);
    return 0;
  }

  private TimelineReader timeline(Moment moment) throws IOException {
    try {
      return archive.timeline(command, moment);
    } catch (IOException e) {
      throw e.getCause() instanceof Ownership.AmbiguousException
          ? new IOException(
              e.getMessage()
                  + ". If the restored cluster already runs, start each further member with an empty directory, --initial-cluster-state=existing and --balsa-refill-empty-directory",
              e)
          : e;
    }
  }

  /** Prints which of the archive's histories is restored, and which archived writes the restore doesn't include. */
  private void describe(TimelineReader timeline, long index) throws IOException {
    PrintWriter out = command.commandLine().getOut();
    Optional<TimelineHead> head = archive.open(command).ownership().head(timeline.id());
    out.printf(
        "Using timeline %s%s, %s%n",
        timeline.id(),
        head.flatMap(found -> found.timeline().parent())
            .map(parent -> ", which continues " + parent)
            .orElse(""),
        head.flatMap(ArchiveHealth::proofAge)
            .map(age -> "last proven " + age.toSeconds() + " s ago")
            .orElse("which was never proven"));
    NewHistory.loss(archive.open(command), timeline.id(), index)
        .ifPresent(loss -> out.println("Not included: " + loss));
  }

  private Moment moment() {
    if (time.filter(Moment::isRevision).isPresent()) {
      throw new CtlException(CtlException.INVALID_ARGUMENTS, "--time needs a unit, as in 10m");
    }
    List<Moment> given = new ArrayList<>();
    time.ifPresent(given::add);
    revision.map(Moment::revision).ifPresent(given::add);
    index.map(Moment::index).ifPresent(given::add);
    if (given.size() > 1) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS, "set only one of --time, --revision and --index");
    }
    return given.isEmpty() ? Moment.LATEST : given.get(0);
  }

  private void print(
      String timeline,
      ArchivedState.Reached reached,
      long bump,
      Optional<MemberRestorer.Result> restored) {
    PrintWriter out = command.commandLine().getOut();
    Checkpoint end = reached.checkpoint();
    Instant at = Instant.ofEpochMilli(reached.timeMillis());
    if (output.isJson()) {
      Map<String, Object> fields = restored.map(RestoreOptions::json).orElseGet(LinkedHashMap::new);
      fields.put("savedRevision", end.revision());
      fields.put("time", at.toString());
      fields.put("timeline", timeline);
      fields.put("index", end.index());
      fields.put("bumpRevision", bump);
      out.println(Output.json(fields));
      return;
    }
    out.printf("Replayed the archive through %s, revision %d%n", at, end.revision());
    restored.ifPresentOrElse(
        result -> member.print(out, result, "archive"),
        () -> out.println("Dry run: no data directory was created"));
    out.printf(
        "For the same state on each member, use --timeline=%s --index=%d --bump-revision=%d%n",
        timeline, end.index(), bump);
  }
}
