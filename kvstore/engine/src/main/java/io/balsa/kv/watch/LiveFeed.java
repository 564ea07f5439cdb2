package io.balsa.kv.watch;

import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.Event.EventType;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.history.EventFilter.Selection;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.store.DiskReadException;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Passes each revision to all synced watchers together. Confined to the hub's lane.
 *
 * <p>The apply thread reports most revisions. The others were too large, were dropped from the inbox, or came with a
 * snapshot; the feed reads them from the history, in bounded batches. Events are sent at the end of a revision. If they
 * outgrow their memory before, the watchers with the most events become unsynced. One pass over a huge revision therefore
 * serves all watchers that it concerns little or not at all.
 *
 * <p>A watcher that needs a previous value from the disk becomes unsynced, too. The feed waits for the disk only if the events
 * themselves are there, because it can't tell which watchers they concern.
 */
final class LiveFeed {
  private final WatchDispatcher dispatcher;
  private final EventSource source;
  private final DiskReads disk;
  private final WatchConfig config;
  private final WatcherIndex index = new WatcherIndex();
  private final PendingEvents pending = new PendingEvents();

  /** The watchers of the current event. */
  private final List<Watcher> matches = new ArrayList<>();

  /** The next event to collect. Between two turns of the hub, only events of its revision are pending. */
  private HistoryPosition next;

  private long position;
  private boolean isReadingDisk;

  LiveFeed(WatchDispatcher dispatcher, EventSource source, DiskReads disk, WatchConfig config) {
    this.dispatcher = dispatcher;
    this.source = source;
    this.disk = disk;
    this.config = config;
    this.position = source.currentRevision();
    this.next = HistoryPosition.startOf(position + 1);
  }

  /** Returns the newest revision that all synced watchers have received completely. */
  long position() {
    return position;
  }

  boolean hasWatchers() {
    return !index.isEmpty();
  }

  /** Returns whether the watcher can join this feed without missing events: the feed hasn't begun the watcher's next revision yet. */
  boolean canServe(Watcher watcher) {
    if (index.isEmpty()) {
      skipThrough(source.currentRevision()); // The inbox is disabled without synced watchers.
    }
    return HistoryPosition.startOf(watcher.nextRevision).compareTo(next) >= 0;
  }

  void add(Watcher watcher) {
    index.add(watcher);
  }

  void remove(Watcher watcher) {
    index.remove(watcher);
    pending.discard(watcher);
  }

  /**
   * Dispatches applied revisions. Returns whether the feed needs another turn at once.
   *
   * @param revisions the revisions in ascending order; may have gaps and contain revisions that were already dispatched
   */
  boolean dispatch(List<RevisionEvents> revisions, long appliedRevision) {
    Failpoints.at(KvFailpoint.WATCH_BEFORE_LIVE);
    dispatcher.cancelForbidden();
    for (RevisionEvents revision : revisions) {
      if (!catchUp(revision.revision() - 1)) {
        return !isReadingDisk;
      }
      if (next.revision() == revision.revision() && !next.isInsideRevision()) {
        collect(revision);
      }
    }
    deliver();
    return !catchUp(appliedRevision) && !isReadingDisk;
  }

  private void collect(RevisionEvents revision) {
    for (int i = 0; i < revision.events().size(); i++) {
      Event event = revision.events().get(i);
      boolean needsPrevKv = findWatchers(event) == Selection.EVENT_WITH_PREV_KV;
      addToMatches(needsPrevKv ? withPrevKv(revision, i) : event);
    }
    advanceTo(revision.revision() + 1);
  }

  /** Returns an event with its {@code prev_kv}, unless that version is no longer available because of a compaction. */
  private Event withPrevKv(RevisionEvents revision, int index) {
    Event event = revision.events().get(index);
    if (!event.hasPrevKv() && event.getType() == EventType.PUT) {
      source.keepValue(event.getKv(), index);
    }
    HistoryPosition omitted = revision.omittedPrevKv(index);
    try {
      KeyValue previous = omitted.isNone() ? null : source.readVersion(omitted);
      return previous == null ? event : event.toBuilder().setPrevKv(previous).build();
    } catch (DiskReadException e) {
      leavePrevKvMatchesBehind();
      return event;
    }
  }

  private void leavePrevKvMatchesBehind() {
    matches.stream().filter(watcher -> watcher.prevKv).forEach(this::leaveBehind);
    matches.removeIf(watcher -> watcher.prevKv);
  }

  /** Reads one batch if events up to the revision are missing. Returns whether none is missing afterwards. */
  private boolean catchUp(long revision) {
    if (next.revision() > revision) {
      return true;
    }
    deliver();
    if (index.isEmpty()) {
      skipThrough(revision);
      return true;
    }
    if (isReadingDisk) {
      return false;
    }
    long last = next.isInsideRevision() ? next.revision() : revision;
    try {
      collect(() -> read(source, next, last, (key, type) -> findWatchers(key, type, last)), true);
    } catch (DiskReadException e) {
      readDisk(next, last);
    }
    return next.revision() > revision;
  }

  /** Starts a read of the history on another thread. It selects all events, because the set of watchers can change during the read. */
  private void readDisk(HistoryPosition from, long last) {
    isReadingDisk = true;
    disk.start(
        history -> read(history, from, last, EventFilter.ALL),
        outcome -> {
          isReadingDisk = false;
          if (next.equals(from)) {
            collect(outcome, false);
          }
        });
  }

  private HistoryBatch read(
      EventSource history, HistoryPosition from, long last, EventFilter filter) {
    return history.read(from, last, filter, config.historyRowsMax(), config.responseBytesMax());
  }

  private void collect(Supplier<HistoryBatch> read, boolean hasPrevKvs) {
    HistoryBatch batch;
    try {
      batch = read.get();
    } catch (HistoryCompactedException e) {
      cancelCompacted(e.compactedRevision());
      return;
    }
    Invariant.check(
        batch.next().compareTo(next) > 0,
        "the history lacks the applied revision %d",
        next.revision());
    dispatcher.cancelForbidden();
    for (Event event : batch.events()) {
      long revision = event.getKv().getModRevision();
      if (revision > next.revision()) {
        advanceTo(revision);
      }
      boolean needsPrevKv = findWatchers(event) == Selection.EVENT_WITH_PREV_KV;
      if (needsPrevKv && !hasPrevKvs && event.getKv().getCreateRevision() != revision) {
        leavePrevKvMatchesBehind();
      }
      addToMatches(event);
    }
    next = batch.next();
    deliver();
  }

  /** Continues at the start of a revision, and sends the earlier events if they fill a response. */
  private void advanceTo(long revision) {
    next = HistoryPosition.startOf(revision);
    if (pending.bytes() >= config.responseBytesMax()) {
      deliver();
    }
  }

  /** Cancels the watchers whose next events were compacted before the feed read them. */
  private void cancelCompacted(long compacted) {
    for (Watcher watcher : List.copyOf(index.all())) {
      if (watcher.nextRevision < compacted) {
        dispatcher.cancelCompacted(watcher, compacted, "");
      }
    }
    skipThrough(compacted - 1);
  }

  private void skipThrough(long revision) {
    if (revision > position) {
      next = HistoryPosition.startOf(revision + 1);
      deliver();
    }
  }

  private Selection findWatchers(Event event) {
    KeyValue kv = event.getKv();
    return findWatchers(
        Bytes.wrap(kv.getKey().toByteArray()), event.getType(), kv.getModRevision());
  }

  /** Fills {@link #matches} with the watchers of an event. Returns what they need of it. */
  private Selection findWatchers(Bytes key, EventType type, long revision) {
    matches.clear();
    index.forEachMatch(
        key,
        watcher -> {
          if (watcher.nextRevision <= revision && watcher.accepts(type)) {
            matches.add(watcher);
          }
        });
    for (Watcher watcher : matches) {
      if (watcher.prevKv) {
        return Selection.EVENT_WITH_PREV_KV;
      }
    }
    return matches.isEmpty() ? Selection.NONE : Selection.EVENT;
  }

  private void addToMatches(Event event) {
    if (!matches.isEmpty()) {
      pending.add(event, matches);
    }
    while (pending.bytes() > config.pendingBytesMax()) {
      pending.largest().forEach(this::leaveBehind);
    }
  }

  /** Sends the pending events, unless their revision is incomplete. */
  private void deliver() {
    long complete = next.revision() - 1;
    if (complete == position) {
      return;
    }
    ResponseHeader header = dispatcher.header(complete);
    pending.drain((watcher, events) -> {
      if (watcher.stream.hasRoomForLive() && watcher.stream.tryReserve(events)) {
        dispatcher.deliver(watcher, header, events, true);
      } else {
        leaveBehind(watcher);
      }
    });
    position = complete;
  }

  private void leaveBehind(Watcher watcher) {
    watcher.nextRevision = Math.max(watcher.nextRevision, position + 1);
    dispatcher.markUnsynced(watcher);
  }
}
