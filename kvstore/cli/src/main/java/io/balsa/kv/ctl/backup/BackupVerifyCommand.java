package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.Checkpoint;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.HashKv;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import io.balsa.raft.archive.TimelineReader;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl backup verify}. */
@Command(
    name = "verify",
    description =
        "Replays an archive from each snapshot to the next, and compares the hashes. Also fails if the last proof is old.")
final class BackupVerifyCommand implements Callable<Integer> {
  @Option(
      names = "--since",
      paramLabel = "AGE",
      description = "Verify only what this recent period needs, such as 24h (default: all).")
  private Optional<Duration> since = Optional.empty();

  @Mixin private ArchiveOptions archive = new ArchiveOptions();
  @Mixin private Output output = new Output();
  @Spec private CommandSpec command = CommandSpec.create();

  private final List<List<?>> rows = new ArrayList<>();
  private boolean hasFailed;

  /** The checkpoint covers all commands, and the checksum the keys that are actually stored. */
  private record Hashes(Checkpoint checkpoint, HashKv keys) {
    static Hashes of(KvStateMachine state) {
      return new Hashes(Checkpoint.of(state), state.hashKv(0));
    }
  }

  @Override
  public Integer call() throws IOException {
    long sinceMillis = since.map(age -> Instant.now().minus(age).toEpochMilli()).orElse(0L);
    List<TimelineReader> timelines = archive.timelines(command);
    hasFailed = !archive.checkHealth(command);
    KvStateMachine state = archive.scratchState(command);
    for (int i = 0; i < timelines.size(); i++) {
      TimelineReader timeline = timelines.get(i);
      LogTimes.Span start = timeline.locate(sinceMillis);
      boolean hasEnded =
          start.isResolved() && start.before().isPresent() && start.after().isEmpty();
      if (i == timelines.size() - 1
          || !hasEnded
          || timelines.get(i + 1).locate(sinceMillis).before().isEmpty()) {
        verify(
            new ArchiveReplay(timeline, state, archive.progress(command)),
            start.before().map(LogPoint::index).orElse(0L));
      }
    }
    output.print(
        command.commandLine().getOut(),
        List.of("timeline", "from", "to", "revision", "hash", "result"),
        rows);
    if (rows.stream().anyMatch(row -> row.get(2) == null) && !output.isJson()) {
      command
          .commandLine()
          .getErr()
          .println(
              "The periods with \"ok\" can be restored. To leave out known damage until it expires, set --since or --timeline");
    }
    return hasFailed ? CtlException.FAILED : 0;
  }

  private void verify(ArchiveReplay replay, long sinceIndex) throws IOException {
    String id = replay.timeline().id();
    List<ArchivedObject> snapshots = replay.timeline().snapshots();
    if (snapshots.isEmpty()) {
      fail(id, null, "the timeline has no complete snapshot");
    }
    Hashes replayed = null;
    for (int i = 0; i < snapshots.size(); i++) {
      ArchivedObject snapshot = snapshots.get(i);
      LogPoint next = i + 1 < snapshots.size() ? snapshots.get(i + 1).last() : LogPoint.LATEST;
      if (next.index() <= sinceIndex) {
        continue;
      }
      String from = ArchiveOptions.time(snapshot.last());
      try {
        replay.restore(snapshot);
        if (replayed != null
            && replayed.checkpoint().index() == snapshot.last().index()
            && !replayed.equals(Hashes.of(replay.state()))) {
          fail(id, from, snapshot.name() + " differs from the replay of the entries before it");
        }
        replay.advance(Moment.index(next.index()));
        replayed = Hashes.of(replay.state());
        rows.add(
            List.of(
                id,
                from,
                ArchiveOptions.time(replay.position()),
                replay.revision(),
                Integer.toUnsignedLong(replayed.keys().hash()),
                "ok"));
      } catch (IOException e) {
        replayed = null;
        fail(id, from, String.valueOf(e.getMessage()));
      }
    }
  }

  private void fail(String timeline, @Nullable String from, String reason) {
    hasFailed = true;
    rows.add(Arrays.asList(timeline, from, null, null, null, reason));
  }
}
