package io.balsa.kv.watch;

import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.MemoryPool;
import io.balsa.kv.state.mvcc.RevisionEvents;
import java.util.List;

/** Counts the memory of a stream's watchers and unread responses. Confined to the hub's thread. */
final class WatchMemory {
  /** The estimated heap size of a watcher without its keys. */
  private static final int WATCHER_BYTES = 400;

  private final MemoryBudget responseBudget;
  private final MemoryBudget.Reservation responses;
  private final MemoryPool.Account watchers;
  private final ClientRejections rejections;

  /** The maximum memory of the stream's watchers: half of the total, so that a single stream can't use all of it. */
  private final long streamBytesMax;

  private final int copies;
  private long watcherBytes;
  private boolean isCounted;

  WatchMemory(ClientMemory memory, int copies) {
    this.copies = copies;
    this.responseBudget = memory.responses();
    this.responses = memory.responses().open();
    this.watchers = memory.pool().watches();
    this.rejections = memory.rejections();
    this.streamBytesMax = watchers.bytesMax() / 2;
  }

  static long sizeOf(WatchCreateRequest request) {
    return WATCHER_BYTES + request.getKey().size() + request.getRangeEnd().size();
  }

  /** Counts a new watcher. Returns false if there isn't enough memory. */
  boolean addWatcher(WatchCreateRequest request) {
    long total = watcherBytes + sizeOf(request);
    if (total > streamBytesMax || !watchers.tryTake(sizeOf(request))) {
      rejections.add(
          Reason.TOO_MANY_WATCHES,
          () ->
              "refused a watch; its stream's watches use %d of %d bytes, and all watches %d of %d"
                  .formatted(
                      watcherBytes, streamBytesMax, watchers.used(), watchers.currentBytesMax()));
      return false;
    }
    watcherBytes = total;
    return true;
  }

  void removeWatcher(long bytes) {
    watcherBytes -= bytes;
    watchers.release(bytes);
  }

  /** Reports a watch that is cancelled because its next response can never fit. */
  void onTooLarge(String reason) {
    rejections.add(Reason.RESPONSE_TOO_LARGE, () -> "cancelled a watch (" + reason + ")");
  }

  /** Whether the responses in flight to all clients have used up the memory for responses. */
  boolean isShort() {
    return responseBudget.isFull();
  }

  int copies() {
    return copies;
  }

  /** Returns the memory that events need until the client has read them: their objects, and the sink's further copies. */
  long sizeOf(List<Event> events) {
    long bytes = RevisionEvents.sizeOf(events);
    for (int i = 0; copies > 1 && i < events.size(); i++) {
      bytes += (copies - 1L) * events.get(i).getSerializedSize();
    }
    return bytes;
  }

  /** Extends the memory of the stream's responses to this size, until {@link #countResponses} is called. */
  boolean tryReserve(long bytes) {
    if (bytes <= ResultMemory.UNCOUNTED_BYTES) {
      return true;
    }
    isCounted = true;
    return bytes <= responseBudget.bytesMax() && responses.tryExtend(bytes);
  }

  /** Sets the size of the stream's responses. A small size counts as part of the call, which saves the budget's lock. */
  void countResponses(long bytes) {
    if (bytes > ResultMemory.UNCOUNTED_BYTES) {
      isCounted = true;
      responses.set(bytes);
    } else if (isCounted) {
      isCounted = false;
      responses.set(0);
    }
  }

  void close() {
    responses.close();
    removeWatcher(watcherBytes);
  }
}
