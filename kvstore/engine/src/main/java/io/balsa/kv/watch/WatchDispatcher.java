package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;

/** Manages the watch streams of a member and dispatches events to their watchers. Confined to the hub's thread. */
final class WatchDispatcher {
  /** The number of full fragments that a watcher can receive from one read of the history. */
  private static final int HISTORY_FRAGMENTS = 8;

  /*
   * The following rules ensure that every watcher receives each event exactly once.
   *
   * The hub's position is the newest revision whose events have been dispatched to all synced
   * watchers. The live feed contains the same revisions as the history. Because revisions are
   * contiguous, the hub detects repeated and missing revisions in the feed:
   *
   *   - a live revision at or below the position is skipped;
   *   - revisions that are missing between the position and the next live revision are read from
   *     the history;
   *   - the position advances by whole revisions, after the last event of a revision is dispatched.
   *
   * Revisions that the live queue dropped or that a snapshot skipped are therefore read from the
   * history.
   *
   * A watcher's `nextRevision` is the first revision whose events its stream hasn't received. The
   * field isn't updated while the watcher is synced.
   *
   *   UNSYNCED  nextRevision ≤ position. Only `serveHistory` passes events to the watcher: it reads
   *             [nextRevision, n) from the history and sets nextRevision = n. The watcher becomes
   *             synced when nextRevision > position.
   *   SYNCED    Only the live feed passes events to the watcher, starting at nextRevision.
   *
   * History reads and the live feed run on the same thread, so the position can't change while a
   * watcher switches between the two states. A history read can return events that are newer than
   * the position. The live feed later skips these events, because the watcher has already received
   * them. If the stream of a synced watcher is full, the watcher receives no events of the current
   * batch. It becomes unsynced and reads the history from the batch's first revision.
   *
   * The live feed is disabled while there is no synced watcher; see `skipToCurrentRevision`.
   *
   *      revision                     …  40  41  42  43  44  45  46
   *      position                                ▲                    42
   *      A  SYNCED                                   →                receives 43 from the live feed
   *      B  SYNCED, nextRevision 45                          →        skips 43 and 44
   *      C  UNSYNCED, nextRevision 41        →                        reads [41, …) from the history
   */
  private final EventSource source;
  private final WatchConfig config;
  private final LongFunction<ResponseHeader> headers;
  private final ProgressReporter progress;
  private final WatcherIndex index = new WatcherIndex();
  private final Set<WatchStream> streams = new LinkedHashSet<>();

  /** Streams with unsynced watchers and room for history events, in the order in which they are served. */
  private final Deque<WatchStream> historyQueue = new ArrayDeque<>();

  /** The number of watchers on all streams. Any thread may read it. */
  private final AtomicInteger watcherCount = new AtomicInteger();

  /** Synced watchers with events in the current batch. */
  private final List<Watcher> recipients = new ArrayList<>();

  /** The watchers of the current event. */
  private final List<Watcher> matches = new ArrayList<>();

  private long position;

  /** The users and roles against which all watchers were last checked. */
  private AuthState checkedAuth = AuthState.INITIAL;

  WatchDispatcher(
      EventSource source,
      WatchConfig config,
      LongFunction<ResponseHeader> headers,
      ProgressReporter progress) {
    this.source = source;
    this.config = config;
    this.headers = headers;
    this.progress = progress;
    this.position = source.currentRevision();
  }

  // ---- streams ----

  void open(WatchStream stream) {
    streams.add(stream);
    stream.pullRequest();
  }

  void handle(WatchStream stream, WatchRequest request, WatchAuthorizer.Owner owner) {
    if (stream.isClosed()) {
      return;
    }
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(stream, request.getCreateRequest(), owner);
      case CANCEL_REQUEST -> cancel(stream, request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> progress.onRequest(stream, source.currentRevision());
      case REQUESTUNION_NOT_SET -> {} // Unknown requests of newer clients are ignored, as in etcd.
    }
    stream.pullRequest();
  }

  void onReady(WatchStream stream) {
    stream.flush();
    scheduleHistory(stream);
  }

  void drop(WatchStream stream) {
    remove(stream);
    stream.close();
  }

  void fail(WatchStream stream, KvError error) {
    remove(stream);
    stream.fail(error);
  }

  List<WatchStream> streams() {
    return List.copyOf(streams);
  }

  private void remove(WatchStream stream) {
    streams.remove(stream);
    progress.remove(stream);
    for (Watcher watcher : List.copyOf(stream.watchers.values())) {
      remove(watcher);
    }
  }

  // ---- watchers ----

  private void create(WatchStream stream, WatchCreateRequest request, WatchAuthorizer.Owner owner) {
    long current = source.currentRevision();
    KeyRange range = Watcher.rangeOf(request);
    if (request.getStartRevision() < 0) {
      reject(stream, KvError.COMPACTED.text(), current);
      return;
    }
    Optional<String> denial = owner.denial(source.auth(), range);
    if (denial.isPresent()) {
      reject(stream, denial.get(), current);
      return;
    }
    if (range.isEmpty()) {
      reject(stream, "mvcc: watcher range is empty", current);
      return;
    }
    if (request.getWatchId() != 0 && stream.watcher(request.getWatchId()) != null) {
      reject(stream, "mvcc: duplicate watch ID provided on the WatchStream", current);
      return;
    }
    if (!stream.memory().addWatcher(request)) {
      reject(stream, "etcdserver: too many watches: this member has no memory for more", current);
      return;
    }
    long id = request.getWatchId() != 0 ? request.getWatchId() : stream.nextId();
    Watcher watcher = new Watcher(stream, id, range, request, owner);
    stream.watchers.put(id, watcher);
    watcherCount.incrementAndGet();
    stream.send(watcher.response().setHeader(headers.apply(current)).setCreated(true).build());
    skipToCurrentRevision();
    startWatching(watcher, current);
  }

  /** Without synced watchers, the live feed is disabled, and this method advances the position instead. */
  private void skipToCurrentRevision() {
    if (index.isEmpty()) {
      position = Math.max(position, source.currentRevision());
    }
  }

  private void startWatching(Watcher watcher, long current) {
    long start = watcher.startRevision;
    long compacted = source.compactedRevision();
    watcher.nextRevision = start == 0 ? current + 1 : start;
    if (watcher.nextRevision < compacted) {
      cancelCompacted(watcher, compacted);
    } else if (watcher.nextRevision > position) {
      markSynced(watcher);
    } else {
      markUnsynced(watcher);
    }
  }

  private void reject(WatchStream stream, String reason, long current) {
    stream.send(
        WatchResponse.newBuilder()
            .setHeader(headers.apply(current))
            .setWatchId(-1)
            .setCreated(true)
            .setCanceled(true)
            .setCancelReason(reason)
            .build());
  }

  private void cancel(WatchStream stream, long id) {
    Watcher watcher = stream.watcher(id);
    if (watcher != null) {
      cancel(watcher, "");
    }
  }

  private void cancel(Watcher watcher, String reason) {
    remove(watcher);
    WatchResponse.Builder response = watcher.response().setCanceled(true).setCancelReason(reason);
    watcher.stream.send(response.setHeader(headers.apply(position)).build());
  }

  private void cancelCompacted(Watcher watcher, long compacted) {
    remove(watcher);
    watcher.stream.send(
        watcher
            .response()
            .setHeader(headers.apply(0))
            .setCanceled(true)
            .setCompactRevision(compacted)
            .build());
  }

  /**
   * Cancels the watchers whose users may no longer read their keys. Must be called between obtaining events and
   * delivering them. A watcher then never receives an event that follows the loss of its permission in the log.
   */
  private void cancelForbidden() {
    AuthState auth = source.auth();
    if (auth == checkedAuth) {
      return;
    }
    checkedAuth = auth;
    for (WatchStream stream : streams) {
      for (Watcher watcher : List.copyOf(stream.watchers.values())) {
        watcher.owner.denial(auth, watcher.range).ifPresent(reason -> cancel(watcher, reason));
      }
    }
  }

  private void markSynced(Watcher watcher) {
    exitMode(watcher);
    watcher.mode = Watcher.Mode.SYNCED;
    index.add(watcher);
  }

  private void markUnsynced(Watcher watcher) {
    exitMode(watcher);
    watcher.mode = Watcher.Mode.UNSYNCED;
    watcher.stream.unsyncedCount++;
    watcher.stream.unsynced.add(watcher);
    scheduleHistory(watcher.stream);
  }

  private void remove(Watcher watcher) {
    exitMode(watcher);
    watcher.mode = Watcher.Mode.ENDED;
    watcher.pending.clear();
    if (watcher.stream.watchers.remove(watcher.id) != null) {
      watcherCount.decrementAndGet();
      watcher.stream.memory().removeWatcher(watcher.memoryBytes);
    }
  }

  private void exitMode(Watcher watcher) {
    switch (watcher.mode) {
      case SYNCED -> index.remove(watcher);
      case UNSYNCED -> watcher.stream.unsyncedCount--;
      case CREATED, ENDED -> {}
    }
  }

  // ---- live feed ----

  boolean hasSyncedWatchers() {
    return !index.isEmpty();
  }

  /**
   * Dispatches the revisions of the live feed. Missing revisions are read from the history.
   *
   * @param revisions the revisions in ascending order; may have gaps and contain revisions that were already dispatched
   */
  void dispatch(List<RevisionEvents> revisions, long appliedRevision) {
    Failpoints.at(KvFailpoint.WATCH_BEFORE_LIVE);
    cancelForbidden();
    int from = 0;
    while (from < revisions.size()) {
      long revision = revisions.get(from).revision();
      if (revision <= position) {
        from++;
      } else if (revision > position + 1) {
        catchUp(revision - 1);
      } else {
        from = dispatchChunk(revisions, from);
      }
    }
    catchUp(appliedRevision);
  }

  private void catchUp(long revision) {
    while (position < revision) {
      if (index.isEmpty()) {
        position = revision;
        return;
      }
      try {
        WholeRevisions history =
            readWhole(
                position + 1,
                KeyRange.ALL,
                index.needsPrevKv(),
                config.historyRevisionsMax(),
                config.responseBytesMax());
        Invariant.check(
            history.nextRevision() > position + 1,
            "the history ends at revision %d, but must contain revision %d",
            position,
            revision);
        cancelForbidden();
        for (int from = 0; from < history.revisions().size(); ) {
          from = dispatchChunk(history.revisions(), from);
        }
        position = history.nextRevision() - 1;
      } catch (HistoryCompactedException e) {
        cancelCompacted(e.compactedRevision());
      }
    }
  }

  /** Cancels the synced watchers whose next events were compacted before the hub read them. */
  private void cancelCompacted(long compacted) {
    for (Watcher watcher : List.copyOf(index.all())) {
      if (Math.max(watcher.nextRevision, position + 1) < compacted) {
        cancelCompacted(watcher, compacted);
      }
    }
    position = compacted - 1;
  }

  /** Dispatches revisions until a response is full. Returns the index of the first revision that wasn't dispatched. */
  private int dispatchChunk(List<RevisionEvents> revisions, int from) {
    long firstRevision = revisions.get(from).revision();
    long bytes = 0;
    int to = from;
    while (to < revisions.size()
        && to - from < config.historyRevisionsMax()
        && (to == from || bytes < config.responseBytesMax())
        && revisions.get(to).revision() == firstRevision + (to - from)) {
      bytes += addPending(revisions.get(to));
      to++;
    }
    position = firstRevision + (to - from) - 1;
    deliverPending(firstRevision);
    return to;
  }

  /** Adds the events to the pending events of their watchers. Returns the size of the revision with all added values. */
  private long addPending(RevisionEvents revision) {
    long bytes = HubInbox.sizeOf(revision);
    for (int i = 0; i < revision.events().size(); i++) {
      Event event = revision.events().get(i);
      boolean needsPrevKv = findWatchers(event, revision.revision());
      Event full = needsPrevKv ? withPrevKv(revision, i) : event;
      bytes += full.getPrevKv().getValue().size() - event.getPrevKv().getValue().size();
      SharedEvent shared = new SharedEvent(full);
      for (Watcher watcher : matches) {
        if (watcher.pending.isEmpty()) {
          recipients.add(watcher);
        }
        watcher.pending.add(shared.forWatcher(watcher));
      }
      matches.clear();
    }
    return bytes;
  }

  /** Returns an event with its {@code prev_kv}, unless that version is no longer available because of a compaction. */
  private Event withPrevKv(RevisionEvents revision, int index) {
    Event event = revision.events().get(index);
    if (!event.hasPrevKv() && event.getType() == Event.EventType.PUT) {
      source.keepValue(event.getKv(), index);
    }
    HistoryPosition omitted = revision.omittedPrevKv(index);
    KeyValue previous = omitted.isNone() ? null : source.readVersion(omitted);
    return previous == null ? event : event.toBuilder().setPrevKv(previous).build();
  }

  /** Fills {@link #matches} with the watchers of an event. Returns whether one of them requests {@code prev_kv}. */
  private boolean findWatchers(Event event, long revision) {
    index.forEachMatch(
        Bytes.wrap(event.getKv().getKey().toByteArray()),
        watcher -> {
          if (watcher.nextRevision <= revision && watcher.accepts(event)) {
            matches.add(watcher);
          }
        });
    for (Watcher watcher : matches) {
      if (watcher.prevKv) {
        return true;
      }
    }
    return false;
  }

  private void deliverPending(long firstRevision) {
    ResponseHeader header = headers.apply(position);
    for (Watcher watcher : recipients) {
      if (watcher.stream.hasRoomForLive()) {
        deliver(watcher, header, watcher.pending);
        watcher.pending.clear();
      } else {
        watcher.pending.clear();
        watcher.nextRevision = Math.max(watcher.nextRevision, firstRevision);
        markUnsynced(watcher);
      }
    }
    for (Watcher watcher : recipients) {
      onReady(watcher.stream);
    }
    recipients.clear();
  }

  /** Sends events to a watcher. Returns the size of the response in bytes. */
  private long deliver(Watcher watcher, ResponseHeader header, List<Event> events) {
    watcher.hasSentEvents = true;
    watcher.lastEventRevision = events.get(events.size() - 1).getKv().getModRevision();
    WatchResponse whole =
        WatchResponse.newBuilder()
            .setHeader(header)
            .setWatchId(watcher.id)
            .addAllEvents(events)
            .build();
    if (!watcher.fragment || whole.getSerializedSize() < config.fragmentBytes()) {
      watcher.stream.send(whole);
    } else {
      for (WatchResponse fragment : ResponseFragmenter.split(whole, config.fragmentBytes())) {
        watcher.stream.send(fragment);
      }
    }
    return whole.getSerializedSize();
  }

  // ---- history ----

  private record WholeRevisions(List<RevisionEvents> revisions, long nextRevision) {}

  private WholeRevisions readWhole(
      long from, KeyRange range, boolean withPrev, int rowsMax, long bytesMax) {
    Map<Long, List<Event>> read = new TreeMap<>();
    HistoryPosition next = HistoryPosition.startOf(from);
    do {
      HistoryBatch batch =
          source.read(next, Long.MAX_VALUE, EventFilter.of(range, withPrev), rowsMax, bytesMax);
      for (Event event : batch.events()) {
        read.computeIfAbsent(event.getKv().getModRevision(), key -> new ArrayList<>()).add(event);
      }
      next = batch.next();
    } while (next.isInsideRevision());
    List<RevisionEvents> revisions = new ArrayList<>();
    read.forEach((revision, events) -> revisions.add(new RevisionEvents(revision, events)));
    return new WholeRevisions(revisions, next.revision());
  }

  void onHistoryMemory(WatchStream stream) {
    stream.memory().onHistoryReserved();
    scheduleHistory(stream);
    if (!stream.isScheduled) {
      onReady(stream); // Releases the memory, for example if the watcher has ended meanwhile.
    }
  }

  private void scheduleHistory(WatchStream stream) {
    if (!stream.isScheduled && stream.unsyncedCount > 0 && stream.hasRoomForHistory()) {
      stream.isScheduled = true;
      historyQueue.add(stream);
    }
  }

  /** Reads history for the next stream in turn. Returns whether more streams need history. */
  boolean serveNextStream() {
    WatchStream stream = historyQueue.poll();
    if (stream == null) {
      return false;
    }
    stream.isScheduled = false;
    Watcher first = stream.firstUnsynced();
    if (first != null && stream.reserveHistory()) {
      serveHistory(first);
      scheduleHistory(stream);
    }
    return !historyQueue.isEmpty();
  }

  /** Reads history for a watcher. The next watchers in the queue share the read if they need the same events. */
  private void serveHistory(Watcher first) {
    Failpoints.at(KvFailpoint.WATCH_BEFORE_HISTORY);
    long from = first.nextRevision;
    WholeRevisions history;
    try {
      history =
          readWhole(
              from,
              first.range,
              first.prevKv,
              config.historyRevisionsMax(),
              first.stream.memory().historyBytesMax(historyBytesMax(first)));
    } catch (HistoryCompactedException e) {
      cancelCompacted(first, e.compactedRevision());
      return;
    }
    cancelForbidden();
    if (first.mode == Watcher.Mode.ENDED) {
      return;
    }
    List<SharedEvent> events =
        history.revisions().stream()
            .flatMap(revision -> revision.events().stream())
            .map(SharedEvent::new)
            .toList();
    ResponseHeader header = headers.apply(history.nextRevision() - 1);
    skipToCurrentRevision();
    WatchStream stream = first.stream;
    long bytes = 0;
    Watcher watcher = first;
    do {
      stream.unsynced.remove();
      List<Event> accepted = SharedEvent.select(watcher, events);
      if (!accepted.isEmpty()) {
        bytes += deliver(watcher, header, accepted);
      }
      watcher.nextRevision = history.nextRevision();
      if (watcher.nextRevision > position) {
        markSynced(watcher);
      } else {
        stream.unsynced.add(watcher);
      }
      watcher = stream.firstUnsynced();
    } while (watcher != null
        && watcher.nextRevision == from
        && watcher.hasSameReads(first)
        && bytes < config.streamBufferBytesMax());
    stream.flush();
  }

  /** As in etcd, a watcher that accepts fragments receives more revisions at once. */
  private long historyBytesMax(Watcher watcher) {
    return watcher.fragment
        ? HISTORY_FRAGMENTS * config.fragmentBytes()
        : config.responseBytesMax();
  }

  // ---- progress ----

  void sendProgressResponses() {
    progress.report(position);
  }

  /** Sends progress notifications to idle watchers that requested them. */
  void notifyProgress() {
    ResponseHeader header = headers.apply(position);
    for (WatchStream stream : streams) {
      for (Watcher watcher : stream.watchers.values()) {
        boolean caughtUp =
            watcher.mode == Watcher.Mode.SYNCED
                && watcher.nextRevision <= position + 1
                && watcher.startRevision <= position;
        if (watcher.progressNotify && !watcher.hasSentEvents && caughtUp && stream.hasRoom()) {
          stream.send(watcher.response().setHeader(header).build());
        }
        watcher.hasSentEvents = false;
      }
    }
  }

  long position() {
    return position;
  }

  int watcherCount() {
    return watcherCount.get();
  }
}
