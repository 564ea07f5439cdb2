package io.balsa.kv.ctl.audit;

import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.ctl.backup.ArchiveOptions;
import io.balsa.kv.ctl.backup.MomentConverter;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.model.KeyRange;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl audit} reads the backup archive, and lists which user changed which keys, users, roles and members. */
@Command(
    name = "audit",
    description = "Lists who changed which keys, users, roles and members, from the archive.")
public final class AuditCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private ArchiveOptions archive = new ArchiveOptions();
  @Mixin private Output output = new Output();

  @Option(names = "--prefix", paramLabel = "PREFIX", description = "Only keys with this prefix.")
  private Optional<String> prefix = Optional.empty();

  @Option(names = "--by", paramLabel = "NAME", description = "Only this user or certificate.")
  private Optional<String> by = Optional.empty();

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = MomentConverter.class,
      description = "Earliest time, such as 2026-03-01T14:30:00Z, or an age, such as 10m.")
  private Moment since = Moment.time(0);

  @Option(
      names = "--until",
      paramLabel = "TIME",
      converter = MomentConverter.class,
      description = "Latest time, or an age.")
  private Moment until = Moment.LATEST;

  @Option(names = "--values", description = "Also print values and password hashes.")
  private boolean withValues;

  private boolean hasGaps;

  @Override
  public Integer call() throws IOException {
    if (since.isRevision() || until.isRevision() || since.timeMillis() > until.timeMillis()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--since and --until must be times or ages, such as 10m, and --since must be the earlier one");
    }
    List<TimelineReader> timelines = archive.timelines(spec);
    if (!output.isJson()) {
      print(Change.HEADER);
    }
    var state = archive.scratchState(spec);
    for (TimelineReader timeline : timelines) {
      list(new ArchiveReplay(timeline, state, position -> {}));
    }
    if (hasGaps) {
      throw new CtlException("the list is incomplete, because the archive has gaps");
    }
    return 0;
  }

  /**
   * Replays the archive and prints the changes. Starts at the last snapshot before {@link #since}, and continues with the next
   * snapshot wherever archived entries are missing.
   */
  private void list(ArchiveReplay replay) throws IOException {
    TimelineReader timeline = replay.timeline();
    List<ArchivedObject> snapshots = timeline.snapshots();
    LogPoint end = timeline.end();
    String start =
        snapshots.isEmpty() ? "nowhere" : Change.time(snapshots.get(0).last().timeMillis());
    note(
        "timeline %s is archived from %s to %s"
            .formatted(timeline.id(), start, Change.time(end.timeMillis())));
    LogTimes.Span first = timeline.locate(since.timeMillis() - 1);
    LogTimes.Span last =
        until.isTime()
            ? timeline.locate(until.timeMillis())
            : new LogTimes.Span(Optional.of(end), Optional.empty(), true);
    long fromIndex = first.before().map(LogPoint::index).orElse(0L);
    long lastIndex = last.after().map(LogPoint::index).orElse(Long.MAX_VALUE);
    if (first.isResolved() && first.after().isEmpty() && first.before().isPresent()) {
      return;
    }
    if (snapshots.isEmpty() || fromIndex < snapshots.get(0).last().index()) {
      note("changes up to its oldest snapshot, of %s, can't be listed".formatted(start));
    }
    if (!last.isResolved() || (!first.isResolved() && since.timeMillis() > 0)) {
      note(
          "a member's clock was wrong, so the list includes all changes that may belong to the period");
    }
    hasGaps |= snapshots.isEmpty();
    LongPredicate isInPeriod =
        time -> {
          long index = replay.position().index();
          return reaches(first, index, time >= since.timeMillis())
              && !passes(last, index, time > until.timeMillis());
        };
    Optional<ArchivedObject> next =
        snapshots.stream()
            .reduce((best, later) -> later.last().index() <= fromIndex ? later : best);
    while (next.isPresent() && next.get().last().index() < lastIndex) {
      ArchivedObject snapshot = next.get();
      try {
        replay.restore(snapshot);
        Membership members = timeline.meta(snapshot).membership().membership();
        replay.advance(
            Moment.index(lastIndex),
            new EntryEffects(
                replay.state(),
                members,
                keys(),
                (time, user) -> isInPeriod.test(time) ? select(time, user) : Optional.empty()));
        return;
      } catch (ArchiveException gap) {
        hasGaps = true;
        LogPoint reached =
            replay.position().index() > snapshot.last().index()
                ? replay.position()
                : snapshot.last();
        next =
            snapshots.stream().filter(later -> later.last().index() > reached.index()).findFirst();
        String resumed = Change.time(next.map(ArchivedObject::last).orElse(end).timeMillis());
        note(
            "gap: changes from %s to %s are unknown: %s"
                .formatted(Change.time(reached.timeMillis()), resumed, gap.getMessage()));
      }
    }
  }

  /**
   * Returns whether the entry at this index may be later than a time. {@code span} holds the log positions around that time. The
   * entry's own timestamp ({@code isLater}) decides only between these positions, and only if the timestamps there are reliable.
   */
  private static boolean reaches(LogTimes.Span span, long index, boolean isLater) {
    return span.before().filter(point -> index <= point.index()).isEmpty()
        && (!span.isResolved() || passes(span, index, isLater));
  }

  /** Returns whether the entry at this index is certainly later than a time. {@code span} holds the log positions around that time. */
  private static boolean passes(LogTimes.Span span, long index, boolean isLater) {
    return span.after().filter(point -> index >= point.index()).isPresent()
        || (span.isResolved()
            && isLater
            && span.before().filter(point -> index <= point.index()).isEmpty());
  }

  private Optional<KeyRange> keys() {
    return prefix.map(text -> KeyRange.prefix(Bytes.wrap(ByteText.encode(text).toByteArray())));
  }

  private Optional<Consumer<Change>> select(long timeMillis, String user) {
    if (!by.orElse(user).equals(user)) {
      return Optional.empty();
    }
    return Optional.of(change -> {
      Change shown = withValues ? change : change.withoutSecrets();
      print(output.isJson() ? shown.json(timeMillis, user) : shown.row(timeMillis, user));
    });
  }

  private void print(String line) {
    PrintWriter out = spec.commandLine().getOut();
    out.println(line);
    if (out.checkError()) {
      throw new CtlException("the list is incomplete, because the output is closed or full");
    }
  }

  private void note(String line) {
    spec.commandLine().getErr().println(line);
  }
}
