package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.Checkpoint;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.HashKv;
import io.balsa.raft.archive.ArchiveVerifier;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.TimelineReader;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl backup verify} replays an archive from each snapshot to the next, and compares the hashes of the states. */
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

  /** The hashes by which two states are compared: {@code checkpoint} covers all applied commands, and {@code keys} the stored keys. */
  private record Hashes(Checkpoint checkpoint, HashKv keys) {}

  @Override
  public Integer call() throws IOException {
    Instant start = since.map(Instant.now()::minus).orElse(Instant.EPOCH);
    List<TimelineReader> timelines = archive.timelines(command);
    // A timeline that has ended can still be verified by its name.
    boolean isHealthy = archive.namesTimeline() || archive.checkHealth(command);
    var report =
        new ArchiveVerifier<>(new StoreReplay(archive.scratchState(command)))
            .verify(timelines, start);
    List<List<?>> rows = new ArrayList<>();
    report.problems().forEach(problem -> rows.add(row(problem)));
    report.periods().forEach(period -> rows.add(row(period)));
    output.print(
        command.commandLine().getOut(),
        List.of("timeline", "from", "to", "revision", "hash", "result"),
        rows);
    if (!report.problems().isEmpty() && !output.isJson()) {
      command
          .commandLine()
          .getErr()
          .println(
              "The periods with \"ok\" can be restored. To leave out known damage until it expires, set --since or --timeline");
    }
    return isHealthy && report.problems().isEmpty() ? 0 : CtlException.FAILED;
  }

  private static List<?> row(ArchiveVerifier.Period<Hashes> period) {
    return List.of(
        period.timeline(),
        ArchiveOptions.time(period.first()),
        ArchiveOptions.time(period.last()),
        period.summary().checkpoint().revision(),
        Integer.toUnsignedLong(period.summary().keys().hash()),
        "ok");
  }

  private static List<?> row(ArchiveVerifier.Problem problem) {
    String from = problem.snapshot().map(ArchiveOptions::time).orElse(null);
    return Arrays.asList(problem.timeline(), from, null, null, null, problem.description());
  }

  /** Replays the archive for the verifier as {@code backup restore} does, which includes checking each log segment's state hash. */
  private final class StoreReplay implements ArchiveVerifier.Replay<Hashes> {
    private final KvStateMachine state;
    private @Nullable ArchiveReplay replay;

    StoreReplay(KvStateMachine state) {
      this.state = state;
    }

    @Override
    public void restore(TimelineReader timeline, ArchivedObject snapshot) throws IOException {
      replay = new ArchiveReplay(timeline, state, archive.progress(command));
      replay.restore(snapshot);
    }

    @Override
    public LogPoint advance(long lastIndex) throws IOException {
      Objects.requireNonNull(replay).advance(Moment.index(lastIndex));
      return replay.position();
    }

    @Override
    public Hashes summarize() {
      return new Hashes(Checkpoint.of(state), state.hashKv(0));
    }
  }
}
