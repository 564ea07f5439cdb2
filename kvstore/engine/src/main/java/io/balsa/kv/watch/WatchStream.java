package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.rpc.ClientMemory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 *
 * <p>Nothing comes between the fragments of a response except the cancellation of their watch. etcd's client has one
 * buffer for the fragments of a stream, and would lose events.
 */
public final class WatchStream {
  private static final Logger LOG = LoggerFactory.getLogger(WatchStream.class);

  /** Below this size, the buffer is almost empty. Equals gRPC's default threshold for {@code isReady}. */
  private static final long LOW_WATER_BYTES = 32 << 10;

  /** The heap size of a buffered response without its events. */
  private static final long RESPONSE_BYTES = 200;

  /** The number of deferred responses at which the stream stops reading requests. */
  private static final int DEFERRED_MAX = 16;

  private record Buffered(WatchResponse response, long memoryBytes) {}

  private final WatchHub hub;
  private final WatchSink sink;
  private final long bufferBytesMax;
  private final long lowWaterBytes;
  private final WatchMemory memory;
  private final AtomicBoolean readyPending = new AtomicBoolean();

  final Map<Long, Watcher> watchers = new LinkedHashMap<>();

  /** Unsynced watchers in the order in which they are served. */
  final Set<Watcher> unsynced = new LinkedHashSet<>();

  /** The memory for the next response of the first unsynced watcher. */
  final ReadMemory readMemory;

  /** Whether the stream is in the hub's history queue. */
  boolean isScheduled;

  /** Whether the first unsynced watcher's read of the disk is running, or waits for another one. */
  boolean isWaitingForDisk;

  /**
   * Whether the stream's buffer was full at its last turn to read the history. It then shares no reads of other streams, which
   * could fill its buffer before each of its own turns.
   */
  boolean hasMissedTurn;

  /** An unsynced watcher that is served ahead of its turn. */
  @Nullable Watcher preferred;

  /** The revision at the latest progress request or response. No later progress response may be older. */
  long progressRevision;

  /** The time of the latest progress request. */
  long progressRequestNanos;

  private final Deque<Buffered> outbox = new ArrayDeque<>();
  private long outboxBytes;
  private long outboxMemoryBytes;

  /** The watcher whose last fragment is still to come. */
  private @Nullable Watcher fragmenting;

  /** The responses that wait for the last fragment of {@link #fragmenting}. They have no events. */
  private final List<WatchResponse> deferred = new ArrayList<>();

  /** The memory of the response that the sink buffers because the client hasn't read it. */
  private long unreadBytes;

  private boolean pullPending;
  private boolean isClosed;
  private long lastId = -1;

  WatchStream(WatchHub hub, WatchSink sink, long bufferBytesMax, ClientMemory budgets) {
    this.memory = new WatchMemory(budgets, sink.responseCopies());
    this.readMemory = new ReadMemory(budgets.responses(), this::onReady);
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
      submit(core -> {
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

  /**
   * Returns the id for a new watch. Ids aren't reused, because a client could attribute late events of a cancelled watch to a new
   * watch.
   */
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
    return preferred != null || unsynced.isEmpty() ? preferred : unsynced.iterator().next();
  }

  /** Returns whether any unsynced watcher may be served now: there is room, and the first one has no unfinished response. */
  boolean canShareRead() {
    Watcher first = firstUnsynced();
    return first != null
        && first.largeRevision == null
        && readMemory.bytes() == 0
        && !isBetweenFragments()
        && !hasMissedTurn
        && hasRoom();
  }

  /** Sends a response without events, or buffers it until the sink is ready. */
  void send(WatchResponse response) {
    if (isBetweenFragments()) {
      deferred.add(response);
    } else {
      buffer(response);
      flush();
    }
  }

  /** Sends the events or the cancellation of a watcher. */
  void send(Watcher watcher, List<WatchResponse> responses) {
    if (isBetweenFragments() && fragmenting != watcher) {
      deferred.addAll(responses);
      return;
    }
    for (WatchResponse response : responses) {
      buffer(response);
      fragmenting = response.getFragment() ? watcher : null;
    }
    if (!isBetweenFragments() && !deferred.isEmpty()) {
      deferred.forEach(this::buffer);
      deferred.clear();
    }
    flush();
  }

  boolean isBetweenFragments() {
    return fragmenting != null;
  }

  private void buffer(WatchResponse response) {
    if (!isClosed) {
      long memoryBytes = RESPONSE_BYTES + memory.sizeOf(response.getEventsList());
      outbox.add(new Buffered(response, memoryBytes));
      outboxBytes += response.getSerializedSize();
      outboxMemoryBytes += memoryBytes;
    }
  }

  /** Reserves memory for a response that is sent next. Returns false if too little is free. */
  boolean tryReserve(List<Event> events) {
    return memory.tryReserve(
        outboxMemoryBytes + unreadBytes + RESPONSE_BYTES + memory.sizeOf(events));
  }

  /** Sends buffered responses while the sink is ready. */
  void flush() {
    while (!isClosed && !outbox.isEmpty() && sink.isReady()) {
      Buffered next = outbox.remove();
      unreadBytes = next.memoryBytes();
      outboxMemoryBytes -= unreadBytes;
      outboxBytes -= next.response().getSerializedSize();
      sink.send(next.response());
    }
    if (!isClosed) {
      unreadBytes = unreadBytes > 0 && sink.isReady() ? 0 : unreadBytes;
      memory.countResponses(outboxMemoryBytes + unreadBytes);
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
    return !isClosed
        && outboxBytes < bufferBytesMax
        && deferred.size() < DEFERRED_MAX
        && (outbox.isEmpty() || !memory.isShort());
  }

  /**
   * Returns whether the stream accepts live events. While the member is short of memory, only streams whose clients
   * read without delay accept live events. Other streams read these events from the history later.
   */
  boolean hasRoomForLive() {
    if (isClosed || isBetweenFragments()) {
      return false;
    }
    if (memory.isShort()) {
      return outbox.isEmpty() && sink.isReady();
    }
    return outboxBytes < (unsynced.isEmpty() ? bufferBytesMax : lowWaterBytes);
  }

  /** Returns whether the first unsynced watcher can be served. If it has to wait, the stream is scheduled again afterwards. */
  boolean canReadHistory() {
    if (unsynced.isEmpty() || readMemory.isWaiting() || isWaitingForDisk) {
      return false;
    }
    boolean hasRoom = outboxBytes < lowWaterBytes && (!memory.isShort() || sink.isReady());
    return hasRoom || readMemory.bytes() > 0;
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
    readMemory.release();
    deferred.clear();
    outbox.clear();
    outboxBytes = 0;
    unsynced.clear();
    watchers.clear();
    return true;
  }
}
