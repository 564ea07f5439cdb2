package io.balsa.raft.driver;

import io.balsa.raft.model.NodeStoppedException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The queue of the event loop. Requests and messages are rejected if their total size exceeds a limit. Completions of
 * internal operations are always accepted, because only a limited number of these operations can be in progress.
 */
final class Inbox {
  private final long bytesMax;
  private final Supplier<NodeStoppedException> stopReason;
  private final Queue<InboxItem> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong waitingBytes = new AtomicLong();

  /** Wakes the event loop after an item was added. */
  private final Runnable onItem;

  private volatile boolean isClosed;

  /** {@code stopReason} is called only after the host has started to stop. */
  Inbox(long bytesMax, Supplier<NodeStoppedException> stopReason, Runnable onItem) {
    this.bytesMax = bytesMax;
    this.onItem = onItem;
    this.stopReason = stopReason;
  }

  /** Adds an item, or returns false if the inbox is full. Thread-safe. */
  boolean offer(InboxItem item) {
    long bytes = item.bytes();
    long before = waitingBytes.getAndAdd(bytes);
    // An item larger than the limit is accepted if the inbox is empty. Otherwise, it could never be
    // processed.
    if (before > 0 && before + bytes > bytesMax) {
      waitingBytes.addAndGet(-bytes);
      return false;
    }
    put(item);
    return true;
  }

  /** Adds an item regardless of the limit. Thread-safe. */
  void put(InboxItem item) {
    putQuietly(item);
    onItem.run();
  }

  /** Like {@link #put}, but without a wake-up. The item waits for the next iteration. */
  void putQuietly(InboxItem item) {
    queue.add(item);
    if (isClosed) {
      discardAll();
    }
  }

  /** Returns the size of all waiting items. Thread-safe. */
  long waitingBytes() {
    return waitingBytes.get();
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  /** Moves up to {@code max} items to {@code target}, which must be empty. Called only on the event loop. */
  void drainTo(List<InboxItem> target, int max) {
    long drained = 0;
    while (target.size() < max) {
      InboxItem item = queue.poll();
      if (item == null) {
        break;
      }
      target.add(item);
      drained += item.bytes();
    }
    waitingBytes.addAndGet(-drained);
  }

  /** Discards all items, including those that are added later. Thread-safe. */
  void close() {
    isClosed = true;
    discardAll();
  }

  private void discardAll() {
    for (InboxItem item = queue.poll(); item != null; item = queue.poll()) {
      item.onDiscard(stopReason.get());
    }
  }

  boolean isClosed() {
    return isClosed;
  }
}
