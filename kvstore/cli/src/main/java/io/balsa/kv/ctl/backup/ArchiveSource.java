package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.kv.backup.ArchivedState;
import io.balsa.kv.backup.Checkpoint;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.backup.NewHistory;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.snapshot.Restored;
import io.balsa.raft.archive.Archive;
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
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** Opens a moment of an archive for a restore. A mixin with the options that choose the moment. */
final class ArchiveSource {
  @Option(
      names = "--time",
      paramLabel = "TIME",
      converter = MomentConverter.class,
      description = "Last time to include: 2026-03-01T14:30:00Z, or 10m for ten minutes ago.")
  private Optional<Moment> time = Optional.empty();

  @Option(names = "--revision", paramLabel = "N", description = "Last revision to include.")
  private Optional<Long> revision = Optional.empty();

  @Option(
      names = "--index",
      paramLabel = "N",
      description = "Last log entry to include, if an error names one.")
  private Optional<Long> index = Optional.empty();

  Moment moment() {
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

  /** @param knownRevision see {@link ArchivedState#requireNoTimelineAfter} */
  Restored restore(
      CommandSpec command, ArchiveOptions archive, long knownRevision, Restored.Target target)
      throws IOException {
    Moment moment = moment();
    TimelineReader timeline = timeline(command, archive, moment);
    PrintWriter err = command.commandLine().getErr();
    if (moment.equals(Moment.LATEST)) {
      ArchiveHealth.complaint(
              archive.namesTimeline() ? timeline : ArchivedRevisions.requireUnmoved(timeline))
          .ifPresent(text -> err.println("warning: " + text));
    }
    ArchivedState state =
        new ArchivedState(archive.open(command), timeline, moment, archive.progress(command));
    state.requireNoTimelineAfter(knownRevision);
    var member = target.restore(state);

    Checkpoint end = state.reached().checkpoint();
    Instant at = Instant.ofEpochMilli(state.reached().timeMillis());
    List<String> lines = describe(archive.open(command), timeline, end.index());
    lines.add("Replayed the archive through %s, revision %d".formatted(at, end.revision()));
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("savedRevision", end.revision());
    fields.put("time", at.toString());
    fields.put("timeline", timeline.id());
    fields.put("index", end.index());
    fields.put("bumpRevision", state.highestRevision());
    return new Restored(member, "archive", lines, fields);
  }

  private static TimelineReader timeline(CommandSpec command, ArchiveOptions archive, Moment moment)
      throws IOException {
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

  /** Tells which of the archive's histories is restored, and which archived writes the restore doesn't include. */
  private static List<String> describe(Archive archive, TimelineReader timeline, long index) {
    List<String> lines = new ArrayList<>();
    try {
      Optional<TimelineHead> head = archive.ownership().head(timeline.id());
      lines.add(
          "Using timeline %s%s, %s"
              .formatted(
                  timeline.id(),
                  head.flatMap(found -> found.timeline().parent())
                      .map(parent -> ", which continues " + parent)
                      .orElse(""),
                  head.flatMap(ArchiveHealth::proofAge)
                      .map(age -> "last proven " + age.toSeconds() + " s ago")
                      .orElse("which was never proven")));
      NewHistory.loss(archive, timeline.id(), index)
          .ifPresent(loss -> lines.add("Not included: " + loss));
    } catch (IOException e) {
      // The restore is done, so the command must not fail.
      lines.add("Can't tell whether the archive has later changes: " + e.getMessage());
    }
    return lines;
  }
}
