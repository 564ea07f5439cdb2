package io.balsa.kv.watch;

import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.MemoryBudget;

/** Counts the memory of a stream's watchers and unread responses. Confined to the hub's thread. */
final class WatchMemory {
  /** The estimated heap size of a watcher without its keys. */
  private static final int WATCHER_BYTES = 400;

  /** Up to this size, a stream's responses aren't counted, which saves the overhead for clients that read promptly. */
  private static final long UNCOUNTED_BYTES = MemoryBudget.SMALL_BYTES;

  private final MemoryBudget responseBudget;
  private final MemoryBudget.Reservation responses;
  private final MemoryBudget.Reservation watchers;

  /** The maximum memory of the stream's watchers: half of the total, so that a single stream can't use all of it. */
  private final long streamBytesMax;

  private long watcherBytes;
  private boolean isCounted;
  private boolean awaitsHistory;

  WatchMemory(ClientMemory memory) {
    this.responseBudget = memory.responses();
    this.responses = memory.responses().open();
    this.watchers = memory.watches().open();
    this.streamBytesMax = memory.watches().bytesMax() / 2;
  }

  static long sizeOf(WatchCreateRequest request) {
    return WATCHER_BYTES + request.getKey().size() + request.getRangeEnd().size();
  }

  /** Counts a new watcher. Returns false if there isn't enough memory. */
  boolean addWatcher(WatchCreateRequest request) {
    long total = watcherBytes + sizeOf(request);
    if (total > streamBytesMax || !watchers.tryExtend(total)) {
      return false;
    }
    watcherBytes = total;
    return true;
  }

  void removeWatcher(long bytes) {
    watcherBytes -= bytes;
    watchers.set(watcherBytes);
  }

  /** Whether the responses in flight to all clients have used up the memory for responses. */
  boolean isShort() {
    return responseBudget.isFull();
  }

  void countResponses(long bytes) {
    if (bytes > UNCOUNTED_BYTES) {
      isCounted = true;
      responses.set(bytes);
    } else if (isCounted && !awaitsHistory) {
      isCounted = false;
      responses.set(0);
    }
  }

  /**
   * Reserves memory for a history response. If there isn't enough, returns false and later calls {@code onAvailable},
   * on any thread. The reservation is small, so that watchers don't wait for the large reads of other clients. The hub
   * counts the actual size of the response after reading it.
   */
  boolean reserveHistory(Runnable onAvailable) {
    if (awaitsHistory) {
      return false;
    }
    isCounted = true;
    boolean isExceeded = responseBudget.used() > responseBudget.bytesMax();
    if (!isExceeded && responses.tryExtend(MemoryBudget.SMALL_BYTES)) {
      return true;
    }
    awaitsHistory = true;
    var unused = responses.exchange(MemoryBudget.SMALL_BYTES).thenRun(onAvailable);
    return false;
  }

  /**
   * Returns the size limit of the next history response. It is small while memory is scarce. Otherwise, slow watchers
   * could use all of the memory until they have caught up, and large reads would wait for so long.
   */
  long historyBytesMax(long bytesMax) {
    boolean isScarce = isShort() || responseBudget.used() > responseBudget.bytesMax() / 2;
    return isScarce ? Math.min(bytesMax, MemoryBudget.SMALL_BYTES) : bytesMax;
  }

  void onHistoryReserved() {
    awaitsHistory = false;
  }

  void close() {
    responses.close();
    watchers.close();
  }
}
