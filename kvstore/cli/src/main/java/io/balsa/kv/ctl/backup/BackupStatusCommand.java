package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.model.StoreVersion;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.TimelineHead;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * {@code balsactl backup status} lists the periods that can be restored. Fails if no leader has recently confirmed that the
 * archive is up to date.
 */
@Command(
    name = "status",
    description =
        "Shows the periods that can be restored, the oldest first. Fails if the last proof is old.")
final class BackupStatusCommand implements Callable<Integer> {
  @Mixin private ArchiveOptions archive = new ArchiveOptions();
  @Mixin private Output output = new Output();
  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    List<List<?>> rows = new ArrayList<>();
    List<TimelineReader> timelines = archive.timelines(command); // Fails if there are none.
    Optional<UnsupportedFormatException> foreign = timelines.getLast().foreignFormat();
    if (foreign.isPresent()) {
      throw StoreVersion.withWayAcross(foreign.get());
    }
    Ownership ownership = archive.open(command).ownership();
    boolean isHealthy = archive.checkHealth(command);
    for (String id : ownership.timelines().stream().filter(archive::includes).toList()) {
      TimelineReader timeline = archive.open(command).read(id);
      Optional<TimelineHead> head = ownership.head(id);
      if (head.isEmpty()) {
        command
            .commandLine()
            .getErr()
            .println("archive object timelines/" + id + " is damaged or missing");
        isHealthy = false;
      }
      List<TimelineReader.Interval> periods = timeline.intervals();
      for (var period : periods) {
        rows.add(
            Arrays.asList(
                id,
                ownership.role(id).name().toLowerCase(Locale.ROOT),
                ArchiveOptions.time(period.first()),
                ArchiveOptions.time(period.last()),
                ArchivedRevisions.at(timeline, period.first()).orElse(null),
                ArchivedRevisions.at(timeline, period.last()).orElse(null),
                head.flatMap(ArchiveHealth::proofAge).map(Duration::toSeconds).orElse(null),
                head.flatMap(found -> found.timeline().parent()).orElse(null)));
      }
      long reached = periods.isEmpty() ? 0 : periods.get(periods.size() - 1).last().index();
      Ownership.Role role = ownership.role(id);
      if ((role == Ownership.Role.OWNER || role == Ownership.Role.CANDIDATE)
          && head.filter(found -> found.end().index() > reached).isPresent()) {
        command
            .commandLine()
            .getErr()
            .println(
                "the latest changes of timeline " + id + " can't be restored: 'verify' says why");
        isHealthy = false;
      }
    }
    if (rows.isEmpty()) {
      throw new CtlException("the archive has no complete snapshot yet: see the leader's log");
    }
    output.print(
        command.commandLine().getOut(),
        List.of(
            "timeline",
            "role",
            "from",
            "to",
            "firstRevision",
            "lastRevision",
            "proofAgeSeconds",
            "parent"),
        rows);
    return isHealthy ? 0 : CtlException.FAILED;
  }
}
