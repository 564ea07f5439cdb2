package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.history.EventSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;

/** Manages the watch streams of a member and assigns their watchers to the feeds. Confined to the hub's thread. */
final class WatchDispatcher {
  /** The id in etcd's response to a watch that wasn't created. */
  private static final long NO_WATCH = -1;

  /*
   * The following rules ensure that every watcher receives each event exactly once.
   *
   * A watcher's `nextRevision` is the first revision that its stream hasn't received completely.
   * The field isn't updated while the watcher is synced. Exactly one feed serves a watcher:
   *
   *   SYNCED    The live feed, from nextRevision on. Its position advances by whole revisions. If
   *             a watcher's events don't fit into memory, the watcher receives none of those after
   *             the position, and becomes unsynced. The same holds if a prev_kv is only on disk.
   *   UNSYNCED  The history feed reads [nextRevision, n) and sets nextRevision = n. The watcher
   *             becomes synced if the live feed hasn't begun revision n.
   *
   * Both feeds run on the same lane, so the position can't change while a watcher switches. A
   * history read can return events that are newer than the position. The live feed later skips
   * these events, because the watcher has already received them.
   *
   *      revision                     …  40  41  42  43  44  45  46
   *      position                                ▲                    42
   *      A  SYNCED                                   →                receives 43 from the live feed
   *      B  SYNCED, nextRevision 45                          →        skips 43 and 44
   *      C  UNSYNCED, nextRevision 41        →                        reads [41, …) from the history
   */
  final LiveFeed live;
  final HistoryFeed history;
  private final EventSource source;
  private final WatchConfig config;
  private final LongFunction<ResponseHeader> headers;
  private final ProgressReporter progress;
  private final Set<WatchStream> streams = new LinkedHashSet<>();

  /** The number of watchers on all streams. Any thread may read it. */
  private final AtomicInteger watcherCount = new AtomicInteger();

  /** The users and roles against which all watchers were last checked. */
  private AuthState checkedAuth = AuthState.INITIAL;

  WatchDispatcher(
      EventSource source,
      DiskReads disk,
      WatchConfig config,
      LongFunction<ResponseHeader> headers,
      ProgressReporter progress) {
    this.source = source;
    this.config = config;
    this.headers = headers;
    this.progress = progress;
    this.live = new LiveFeed(this, source, disk, config);
    this.history = new HistoryFeed(this, source, disk, config);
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
    history.schedule(stream);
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
    startWatching(watcher, current);
  }

  private void startWatching(Watcher watcher, long current) {
    long start = watcher.startRevision;
    long compacted = source.compactedRevision();
    watcher.nextRevision = start == 0 ? current + 1 : start;
    if (watcher.nextRevision < compacted) {
      cancelCompacted(watcher, compacted, "");
    } else {
      assignFeed(watcher);
    }
  }

  private void reject(WatchStream stream, String reason, long current) {
    stream.send(
        WatchResponse.newBuilder()
            .setHeader(headers.apply(current))
            .setWatchId(NO_WATCH)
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
    send(watcher, List.of(response.setHeader(headers.apply(position())).build()));
  }

  void cancelCompacted(Watcher watcher, long compacted, String reason) {
    remove(watcher);
    WatchResponse.Builder response = watcher.response().setCanceled(true).setCancelReason(reason);
    send(
        watcher,
        List.of(response.setHeader(headers.apply(0)).setCompactRevision(compacted).build()));
  }

  /**
   * Cancels the watchers whose users may no longer read their keys. Must be called between obtaining events and
   * delivering them. A watcher then never receives an event that follows the loss of its permission in the log.
   */
  void cancelForbidden() {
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

  /** Passes a watcher to the live feed if it has caught up, and otherwise to the end of its stream's queue. */
  void assignFeed(Watcher watcher) {
    if (live.canServe(watcher)) {
      exitMode(watcher);
      watcher.mode = Watcher.Mode.SYNCED;
      live.add(watcher);
    } else {
      markUnsynced(watcher);
    }
  }

  void markUnsynced(Watcher watcher) {
    exitMode(watcher);
    watcher.mode = Watcher.Mode.UNSYNCED;
    history.add(watcher);
  }

  private void remove(Watcher watcher) {
    exitMode(watcher);
    watcher.mode = Watcher.Mode.ENDED;
    if (watcher.stream.watchers.remove(watcher.id) != null) {
      watcherCount.decrementAndGet();
      watcher.stream.memory().removeWatcher(watcher.memoryBytes);
    }
  }

  private void exitMode(Watcher watcher) {
    switch (watcher.mode) {
      case SYNCED -> live.remove(watcher);
      case UNSYNCED -> history.remove(watcher);
      case CREATED, ENDED -> {}
    }
  }

  // ---- events ----

  ResponseHeader header(long revision) {
    return headers.apply(revision);
  }

  /**
   * Sends events whose memory is reserved. Returns their encoded size in bytes.
   *
   * @param isComplete whether the watcher then has all events of the header's revision
   */
  long deliver(Watcher watcher, ResponseHeader header, List<Event> events, boolean isComplete) {
    boolean endsFragments = isComplete && watcher.stream.isBetweenFragments();
    if (events.isEmpty() && !endsFragments) {
      return 0;
    }
    watcher.hasSentEvents = true;
    if (!events.isEmpty()) {
      watcher.lastEventRevision = events.get(events.size() - 1).getKv().getModRevision();
    }
    WatchResponse whole =
        watcher.response().setHeader(header).addAllEvents(events).setFragment(!isComplete).build();
    send(
        watcher,
        watcher.fragment
            ? ResponseFragmenter.split(whole, config.fragmentBytes())
            : List.of(whole));
    return whole.getSerializedSize();
  }

  private void send(Watcher watcher, List<WatchResponse> responses) {
    watcher.stream.send(watcher, responses);
    history.schedule(watcher.stream);
  }

  // ---- progress ----

  void sendProgressResponses() {
    progress.report(position());
  }

  /** Sends progress notifications to idle watchers that requested them. */
  void notifyProgress() {
    long position = position();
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
    return live.position();
  }

  int watcherCount() {
    return watcherCount.get();
  }
}
