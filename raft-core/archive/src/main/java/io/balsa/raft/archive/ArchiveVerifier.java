package io.balsa.raft.archive;

import io.balsa.raft.model.Internal;
import io.balsa.raft.model.MayGrow;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Checks that an archive can be restored. It restores each snapshot, replays the entries up to the next one, and compares the two
 * states. This finds damaged and missing objects, and a state machine that no longer computes what the group has computed.
 *
 * <p>It only reads the archive, so the group may keep running. Not thread-safe. Methods block.
 *
 * @param <S> a summary of a state, such as a checksum. Equal states must have equal summaries
 */
public final class ArchiveVerifier<S> {
  private final Replay<S> replay;

  /**
   * A scratch state into which the verifier restores, for applications that replay an archive in their own way. An {@code
   * IOException} fails only the verification of the current snapshot and its entries.
   */
  @Internal
  public interface Replay<S> {
    /** Replaces the state with a snapshot. */
    void restore(TimelineReader timeline, ArchivedObject snapshot) throws IOException;

    /** Applies the entries through an index, or all for {@link Long#MAX_VALUE}, and returns the last one. Called once per snapshot. */
    LogPoint advance(long lastIndex) throws IOException;

    S summarize() throws IOException;
  }

  /** A snapshot with the entries up to the next one, all of which were restored. */
  @MayGrow
  public record Period<S>(String timeline, LogPoint first, LogPoint last, S summary) {}

  /**
   * A verification failure: some moments can't be restored, or an error of the store has prevented their check.
   *
   * @param snapshot the start of the affected period; empty if the timeline has no snapshot
   */
  @MayGrow
  public record Problem(String timeline, Optional<LogPoint> snapshot, String description) {}

  /** The result of a verification, which has passed if there are no problems. Both lists begin with the oldest item. */
  @MayGrow
  public record Report<S>(List<Period<S>> periods, List<Problem> problems) {}

  @Internal
  public ArchiveVerifier(Replay<S> replay) {
    this.replay = replay;
  }

  /**
   * Returns a verifier that compares the bytes of a state machine's snapshots. For a durable state machine, it compares the
   * {@linkplain io.balsa.raft.spi.DurableStateMachine#checksum checksums} instead, if there are any.
   *
   * @param scratch a new state machine of the archived node's kind, with the same wrappers such as sessions. Its state is overwritten
   */
  public static ArchiveVerifier<OptionalLong> of(StateMachine<?> scratch) {
    return of(scratch, () -> MachineReplay.checksum(scratch));
  }

  /** Like {@link #of(StateMachine)}, for a state machine whose equal states can have different snapshots. */
  public static <S> ArchiveVerifier<S> of(StateMachine<?> scratch, Supplier<S> summary) {
    return new ArchiveVerifier<>(new MachineReplay<>(scratch, summary));
  }

  /**
   * Verifies what a restore of any moment since a time needs, in all timelines except for rehearsals.
   *
   * @param since {@link Instant#EPOCH} for all moments
   * @throws IOException if the archive is empty or can't be listed
   */
  public Report<S> verify(Archive archive, Instant since) throws IOException {
    List<TimelineReader> timelines = archive.readAll();
    return verify(timelines.isEmpty() ? List.of(archive.readLatest()) : timelines, since);
  }

  /** Like {@link #verify(Archive, Instant)}, for some timelines, the oldest first. */
  @Internal
  public Report<S> verify(List<TimelineReader> timelines, Instant since) throws IOException {
    long sinceMillis = since.isBefore(Instant.EPOCH) ? 0 : since.toEpochMilli();
    Report<S> report = new Report<>(new ArrayList<>(), new ArrayList<>());
    for (int i = 0; i < timelines.size(); i++) {
      LogTimes.Span start = timelines.get(i).locate(sinceMillis);
      boolean hasEnded =
          start.isResolved() && start.before().isPresent() && start.after().isEmpty();
      boolean wasReplaced =
          hasEnded
              && i + 1 < timelines.size()
              && timelines.get(i + 1).locate(sinceMillis).before().isPresent();
      if (!wasReplaced) {
        verifyTimeline(timelines.get(i), start.before().map(LogPoint::index).orElse(0L), report);
      }
    }
    return new Report<>(List.copyOf(report.periods()), List.copyOf(report.problems()));
  }

  private void verifyTimeline(TimelineReader timeline, long sinceIndex, Report<S> report)
      throws IOException {
    List<ArchivedObject> snapshots = timeline.snapshots();
    if (snapshots.isEmpty()) {
      report
          .problems()
          .add(
              new Problem(
                  timeline.id(), Optional.empty(), "the timeline has no complete snapshot"));
    }
    Period<S> previous = null;
    for (int i = 0; i < snapshots.size(); i++) {
      ArchivedObject snapshot = snapshots.get(i);
      long lastIndex =
          i + 1 < snapshots.size() ? snapshots.get(i + 1).last().index() : Long.MAX_VALUE;
      if (lastIndex <= sinceIndex) {
        continue;
      }
      Optional<LogPoint> start = Optional.of(snapshot.last());
      try {
        replay.restore(timeline, snapshot);
        if (previous != null
            && previous.last().index() == snapshot.last().index()
            && !previous.summary().equals(replay.summarize())) {
          String difference = snapshot.name() + " differs from the replay of the entries before it";
          report.problems().add(new Problem(timeline.id(), start, difference));
        }
        LogPoint last = replay.advance(lastIndex);
        previous = new Period<>(timeline.id(), snapshot.last(), last, replay.summarize());
        report.periods().add(previous);
      } catch (IOException e) {
        report.problems().add(new Problem(timeline.id(), start, String.valueOf(e.getMessage())));
      }
    }
  }
}
