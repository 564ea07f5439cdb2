package io.balsa.kv.ctl.backup;

import com.google.common.collect.Iterables;
import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.TimelineReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code balsactl backup status}. */
@Command(name = "status", description = "Shows the periods that can be restored, the oldest first.")
final class BackupStatusCommand implements Callable<Integer> {
  @Mixin private ArchiveOptions archive = new ArchiveOptions();
  @Mixin private Output output = new Output();
  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    List<List<?>> rows = new ArrayList<>();
    int exitCode = 0;
    for (TimelineReader timeline : archive.timelines(command)) {
      String parent = null;
      try {
        parent = timeline.head().timeline().parent().orElse(null);
      } catch (ArchiveException e) {
        command.commandLine().getErr().println(e.getMessage());
        exitCode = CtlException.FAILED;
      }
      List<ArchivedObject> snapshots = timeline.snapshots();
      for (var period : timeline.intervals()) {
        rows.add(
            Arrays.asList(
                timeline.id(),
                ArchiveOptions.time(period.first()),
                ArchiveOptions.time(period.last()),
                revision(timeline, snapshots, period.first()),
                revision(timeline, snapshots, period.last()),
                parent));
      }
    }
    if (rows.isEmpty()) {
      throw new CtlException("the archive has no complete snapshot yet: see the leader's log");
    }
    output.print(
        command.commandLine().getOut(),
        List.of("timeline", "from", "to", "firstRevision", "lastRevision", "parent"),
        rows);
    return exitCode;
  }

  private static @Nullable Long revision(
      TimelineReader timeline, List<ArchivedObject> snapshots, LogPoint point) throws IOException {
    for (ArchivedObject object :
        Iterables.concat(snapshots, timeline.segments(point.index() - 1))) {
      if (object.last().equals(point)) {
        return ArchivedRevisions.of(timeline, object).orElse(null);
      }
    }
    return null;
  }
}
