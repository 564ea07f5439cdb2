package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's watch stream: its watchers and the responses that are buffered for the client.
 *
 * <p>The {@code on…} methods and {@link #open} are thread-safe and only enqueue a request to the hub. All other methods
 * are confined to the hub's thread.
 *
 * <p>Live events are buffered up to {@code streamBufferBytesMax}. Watchers whose events don't fit become unsynced. They
 * are served from the history when the buffer is almost empty. While a stream has unsynced watchers, it accepts live
 * events only when the buffer is almost empty, so that synced watchers can't starve the unsynced ones. The client's
 * next request is read when the buffer has room for a response.
 */
public final class WatchStream {
  private static final Logger LOG = LoggerFactory.getLogger(WatchStream.class);

  /** Below this size, the buffer is almost empty. Equals gRPC's default threshold for {@code isReady}. */
  private static final long LOW_WATER_BYTES = 32 << 10;

  private final WatchHub hub;
  private final WatchSink sink;
  private final long bufferBytesMax;
  private final long lowWaterBytes;
  private final WatchMemory memory;
  private final AtomicBoolean readyPending = new AtomicBoolean();

  final Map<Long, Watcher> watchers = new LinkedHashMap<>();

  /** Unsynced watchers in the order in which they are served. May contain watchers that have ended. */
  final Deque<Watcher> unsynced = new ArrayDeque<>();

  /** Whether the stream is in the hub's history queue. */
  boolean isScheduled;

  int unsyncedCount;

  /** The revision at the latest progress request or response. No later progress response may be older. */
  long progressRevision;

  /** The time of the latest progress request. */
  long progressRequestNanos;

  private final Deque<WatchResponse> outbox = new ArrayDeque<>();
  private long outboxBytes;

  /** The size of the responses that gRPC buffers because the client hasn't read them. */
  private long unreadBytes;

  private boolean pullPending;
  private boolean isClosed;
  private long lastId = -1;

  WatchStream(WatchHub hub, WatchSink sink, long bufferBytesMax, WatchMemory memory) {
    this.memory = memory;
    this.hub = hub;
    this.sink = sink;
    this.bufferBytesMax = bufferBytesMax;
    this.lowWaterBytes = Math.min(LOW_WATER_BYTES, bufferBytesMax);
  }

  /** Opens the stream. The hub then requests the client's first message with {@link WatchSink#pullRequest}. */
  public void open() {
    if (!hub.request(core -> core.open(this))) {
      // The hub has stopped, so no other thread uses the sink.
      sink.fail(KvError.SERVER_STOPPED);
    }
  }

  /** Processes a request of this member itself. Must be called once after each {@link WatchSink#pullRequest}. */
  public void onRequest(WatchRequest request) {
    onRequest(request, WatchAuthorizer.Owner.MEMBER);
  }

  /** Like {@link #onRequest(WatchRequest)}. A watch that the request creates ends when its owner loses the permission. */
  void onRequest(WatchRequest request, WatchAuthorizer.Owner owner) {
    submit(core -> core.handle(this, request, owner));
  }

  /** Ends the stream with an error. */
  void onFailure(KvError error) {
    submit(core -> core.fail(this, error));
  }

  /** Called when the sink accepts responses again. */
  public void onReady() {
    if (readyPending.compareAndSet(false, true)) {
      submit(
          core -> {
            readyPending.set(false);
            core.onReady(this);
          });
    }
  }

  /** Called when the client has cancelled the call or disconnected. Ends the stream without a response. */
  public void onCancel() {
    submit(core -> core.drop(this));
  }

  private void submit(Consumer<WatchDispatcher> request) {
    if (!hub.request(request)) {
      LOG.trace("ignored a request of a watch stream: the hub has stopped and ended the stream");
    }
  }

  /** Ids aren't reused, because a client could attribute late events of a cancelled watch to a new watch. */
  long nextId() {
    do {
      lastId++;
    } while (watchers.containsKey(lastId));
    return lastId;
  }

  @Nullable Watcher watcher(long id) {
    return watchers.get(id);
  }

  /** Returns the next watcher to serve from the history without removing it from the queue. */
  @Nullable Watcher firstUnsynced() {
    Watcher first = unsynced.peek();
    while (first != null && first.mode != Watcher.Mode.UNSYNCED) {
      unsynced.remove();
      first = unsynced.peek();
    }
    return first;
  }

  /** Sends a response, or buffers it until the sink is ready. */
  void send(WatchResponse response) {
    if (isClosed) {
      return;
    }
    outbox.add(response);
    outboxBytes += response.getSerializedSize();
    flush();
  }

  /** Sends buffered responses while the sink is ready. */
  void flush() {
    while (!isClosed && !outbox.isEmpty() && sink.isReady()) {
      WatchResponse response = outbox.remove();
      unreadBytes = response.getSerializedSize();
      outboxBytes -= unreadBytes;
      sink.send(response);
    }
    if (!isClosed) {
      unreadBytes = unreadBytes > 0 && sink.isReady() ? 0 : unreadBytes;
      memory.countResponses(outboxBytes + unreadBytes);
    }
    if (pullPending && hasRoom()) {
      pullPending = false;
      sink.pullRequest();
    }
  }

  /** Requests the client's next message when the buffer has room for a response. */
  void pullRequest() {
    pullPending = true;
    flush();
  }

  boolean hasRoom() {
    return !isClosed && outboxBytes < bufferBytesMax;
  }

  /**
   * Returns whether the stream accepts live events. While the member is short of memory, only streams whose clients
   * read without delay accept live events. Other streams read these events from the history later.
   */
  boolean hasRoomForLive() {
    if (memory.isShort()) {
      return !isClosed && outbox.isEmpty() && sink.isReady();
    }
    return unsyncedCount > 0 ? hasRoomForHistory() : hasRoom();
  }

  /** Returns whether the buffer is almost empty. History is read for the stream only in this state. */
  boolean hasRoomForHistory() {
    return !isClosed && outboxBytes < lowWaterBytes;
  }

  /** Reserves memory for a history response. If it returns false, the stream is scheduled again later. */
  boolean reserveHistory() {
    if (memory.isShort() && !sink.isReady()) {
      return false; // The stream is scheduled again when the sink is ready.
    }
    return memory.reserveHistory(() -> submit(core -> core.onHistoryMemory(this)));
  }

  WatchMemory memory() {
    return memory;
  }

  long outboxBytes() {
    return outboxBytes;
  }

  boolean isClosed() {
    return isClosed;
  }

  void fail(KvError error) {
    if (close()) {
      sink.fail(error);
    }
  }

  /** Releases all watchers and buffered responses. Returns false if the stream has already ended. */
  boolean close() {
    if (isClosed) {
      return false;
    }
    isClosed = true;
    memory.close();
    outbox.clear();
    outboxBytes = 0;
    unsynced.clear();
    watchers.clear();
    return true;
  }
}
