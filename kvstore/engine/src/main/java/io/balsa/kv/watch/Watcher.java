package io.balsa.kv.watch;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchCreateRequest.FilterType;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.state.history.EventFilter.Selection;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.raft.model.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A single watch of a {@link WatchStream}. Confined to the hub's thread. */
final class Watcher {

  /** The source of a watcher's next events. */
  enum Mode {
    CREATED,
    /** The watcher receives events from the live feed. */
    SYNCED,
    /** The watcher receives events from the history whenever its stream has room. */
    UNSYNCED,
    /** The watch is cancelled, or its stream has ended. */
    ENDED
  }

  final WatchStream stream;
  final long id;
  final KeyRange range;
  final WatchAuthorizer.Owner owner;

  /** The requested start revision; 0 to start after the current revision. */
  final long startRevision;

  final boolean prevKv;
  final boolean fragment;
  final boolean progressNotify;
  final long memoryBytes;
  private final boolean puts;
  private final boolean deletes;

  Mode mode = Mode.CREATED;

  /**
   * The first revision whose events the stream hasn't received. Not updated while the watcher is synced, because
   * updating all watchers for every revision would be too slow.
   */
  long nextRevision;

  /** The position in {@link #nextRevision} before which the watcher's events, if it has any, were sent as fragments. */
  int nextSub;

  /** The partial response for {@link #nextRevision}, if that revision is so large that it needs several reads; otherwise null. */
  @Nullable LargeRevision largeRevision;

  // The live events that are collected for the next response, and their size. Managed by
  // PendingEvents.
  List<SharedEvent> pending = List.of();
  long pendingBytes;

  /** Whether events were sent since the last progress notification. */
  boolean hasSentEvents;

  /** The revision of the last event that was sent; 0 before the first. */
  long lastEventRevision;

  Watcher(
      WatchStream stream,
      long id,
      KeyRange range,
      WatchCreateRequest request,
      WatchAuthorizer.Owner owner) {
    this.stream = stream;
    this.id = id;
    this.range = range;
    this.owner = owner;
    this.startRevision = request.getStartRevision();
    this.prevKv = request.getPrevKv();
    this.fragment = request.getFragment();
    this.progressNotify = request.getProgressNotify();
    this.memoryBytes = WatchMemory.sizeOf(request);
    this.puts = !request.getFiltersList().contains(FilterType.NOPUT);
    this.deletes = !request.getFiltersList().contains(FilterType.NODELETE);
  }

  /** Returns the watched keys. If the request's key is empty, the range starts at the first possible key. */
  static KeyRange rangeOf(WatchCreateRequest request) {
    ByteString key = request.getKey();
    Bytes from = key.isEmpty() ? KeyRange.ALL.key() : Bytes.wrap(key.toByteArray());
    return new KeyRange(from, Bytes.wrap(request.getRangeEnd().toByteArray()));
  }

  boolean accepts(Event.EventType type) {
    return type == Event.EventType.DELETE ? deletes : puts;
  }

  Selection select(Bytes key, Event.EventType type) {
    return accepts(type) && range.contains(key) ? Selection.event(prevKv) : Selection.NONE;
  }

  /** The keys and options that determine which events a watcher receives. */
  record Interest(KeyRange range, boolean puts, boolean deletes, boolean prevKv) {}

  Interest interest() {
    return new Interest(range, puts, deletes, prevKv);
  }

  /** Returns where an unsynced watcher continues. */
  HistoryPosition position() {
    return new HistoryPosition(nextRevision, nextSub);
  }

  WatchResponse.Builder response() {
    return WatchResponse.newBuilder().setWatchId(id);
  }
}
