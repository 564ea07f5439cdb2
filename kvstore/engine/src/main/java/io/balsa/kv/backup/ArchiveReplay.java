package io.balsa.kv.backup;

import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.archive.ArchiveCursor;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.Entry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replays a timeline (one cluster's log in the archive) into a state machine, and compares the state with each archived {@link
 * Checkpoint} on the way. Not thread-safe. The methods block, and throw an {@link IOException} if an object is missing, damaged
 * or unreachable, or if the thread is interrupted.
 */
public final class ArchiveReplay {
  /**
   * The maximum number of entries that are applied together. It bounds the memory of their small responses, which no other limit
   * counts.
   */
  private static final int BATCH_ENTRIES = 1024;

  private final TimelineReader timeline;
  private final KvStateMachine state;
  private final Consumer<LogPoint> progress;
  private @Nullable ArchiveCursor cursor;
  private LogPoint position = new LogPoint(0, 0);

  /** The current segment's name, checkpoint, and entries that aren't applied yet. */
  private String object = "";

  private Optional<Checkpoint> expected = Optional.empty();
  private List<Entry> pending = List.of();

  /** Observes a replay. During a call, the state is the one directly after the entry. */
  @FunctionalInterface
  public interface Listener {
    /** Called after each replayed entry. Its events are those after {@code revisionBefore} in {@link KvStateMachine#events}. */
    void onEntry(Entry entry, long revisionBefore) throws IOException;
  }

  /**
   * @param state is overwritten; the caller closes it
   * @param progress receives the position after each snapshot and segment
   */
  public ArchiveReplay(TimelineReader timeline, KvStateMachine state, Consumer<LogPoint> progress) {
    this.timeline = timeline;
    this.state = state;
    this.progress = progress;
  }

  public TimelineReader timeline() {
    return timeline;
  }

  public KvStateMachine state() {
    return state;
  }

  /** The last applied entry. */
  public LogPoint position() {
    return position;
  }

  public long revision() {
    return state.events().currentRevision();
  }

  /**
   * Replaces the state with that of a moment. Fails if the timeline doesn't reach the moment, or can't map its time to an entry.
   * The state can be past a requested revision if one command has created several revisions.
   */
  public void restore(Moment moment) throws IOException {
    if (moment.isTime()) {
      restore(Moment.index(ArchivedRevisions.indexAt(timeline, moment.timeMillis())));
      return;
    }
    long limit =
        moment.isRevision()
            ? ArchivedRevisions.snapshotFor(timeline, moment.revision()).last().index()
            : moment.index();
    continueAt(timeline.restoreSnapshot(state, limit));
    advance(moment);
    if ((moment.isIndex() || moment.isRevision()) && !hasReached(moment)) {
      throw new IOException("timeline " + timeline.id() + " ends before this moment, at " + this);
    }
  }

  /** Replaces the state with one of the timeline's snapshots. */
  public void restore(ArchivedObject snapshot) throws IOException {
    continueAt(timeline.restoreSnapshot(state, snapshot));
  }

  private void continueAt(ArchiveCursor start) {
    cursor = start;
    position = start.position();
    pending = List.of();
    expected = Optional.empty();
    progress.accept(position);
  }

  /** Continues after {@code restore} to an index, a revision or the timeline's current end. May be repeated, also after an error. */
  public void advance(Moment moment) throws IOException {
    while (hasEntryThrough(moment)) {
      boolean mayReachRevision =
          expected.map(Checkpoint::revision).orElse(Long.MAX_VALUE - 1) >= moment.revision();
      int countMax = mayReachRevision ? 1 : Math.min(pending.size(), BATCH_ENTRIES);
      int count = 1;
      while (count < countMax && includes(moment, pending.get(count))) {
        count++;
      }
      apply(count);
    }
  }

  /** Like {@link #advance(Moment)}, but slower: applies and reports one entry at a time. */
  public void advance(Moment moment, Listener listener) throws IOException {
    while (hasEntryThrough(moment)) {
      Entry entry = pending.get(0);
      long before = revision();
      apply(1);
      listener.onEntry(entry, before);
    }
  }

  /** Fails if a copy of the cluster has meanwhile uploaded to the same archived log (timeline) that is being replayed. */
  void checkForFork() throws IOException {
    try {
      Objects.requireNonNull(cursor, "no snapshot was restored").checkForFork();
    } catch (ArchiveException fork) {
      boolean hasPassed =
          fork.restorable().filter(safe -> safe.index() < position.index()).isPresent();
      throw hasPassed ? new DivergedException(String.valueOf(fork.getMessage())) : fork;
    }
  }

  private boolean hasReached(Moment moment) {
    return position.index() >= moment.index() || revision() >= moment.revision();
  }

  private static boolean includes(Moment moment, Entry entry) {
    return entry.index() <= moment.index();
  }

  private boolean hasEntryThrough(Moment moment) throws IOException {
    while (pending.isEmpty()) {
      finishSegment();
      if (hasReached(moment)) {
        return false;
      }
      var next = Objects.requireNonNull(cursor, "no snapshot was restored").next();
      if (next.isEmpty()) {
        return false;
      }
      object = next.get().name();
      expected = ArchivedRevisions.decode(next.get().checkpoint());
      pending = next.get().entries();
    }
    return !hasReached(moment) && includes(moment, pending.get(0));
  }

  private void apply(int count) {
    Entry last = pending.get(count - 1);
    List<Entry> commands =
        pending.stream().limit(count).filter(entry -> entry.kind() == Entry.Kind.COMMAND).toList();
    var _ = state.applyAll(commands, last.id());
    pending = pending.subList(count, pending.size());
    position = new LogPoint(last.index(), last.timeMillis());
  }

  /** Reports a replayed state that differs from the cluster's. A retry can't help. */
  public static final class DivergedException extends IOException {
    private static final long serialVersionUID = 1L;

    private DivergedException(String message) {
      super(message);
    }
  }

  private void finishSegment() throws IOException {
    if (expected.isPresent() && !expected.get().equals(Checkpoint.of(state))) {
      throw new DivergedException(
          "the replayed state differs from the cluster's state in "
              + object
              + ", at "
              + this
              + ". Use the version of Balsa that wrote the archive, or an earlier moment");
    }
    do {
      if (Thread.interrupted()) {
        throw new InterruptedIOException("the replay was interrupted");
      }
    } while (state.compactStep());
    progress.accept(position);
  }

  /** Describes the position for operators. */
  @Override
  public String toString() {
    return Instant.ofEpochMilli(position.timeMillis())
        + " (revision "
        + revision()
        + ", index "
        + position.index()
        + ")";
  }
}
