package io.balsa.raft.driver;

import io.balsa.raft.model.NodeStoppedException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The queue of the event loop. Requests and messages are rejected if their total size exceeds a limit. Completions of
 * internal operations are always accepted, because only a limited number of these operations can be in progress.
 */
final class Inbox {
  private final long bytesMax;
  private final BlockingMailbox<InboxItem> mailbox;
  private final AtomicLong waitingBytes = new AtomicLong();

  /** Wakes the event loop after an item was added. */
  private final Runnable onItem;

  /** {@code stopReason} is called only after the host has started to stop. */
  Inbox(long bytesMax, Supplier<NodeStoppedException> stopReason, Runnable onItem) {
    this.bytesMax = bytesMax;
    this.onItem = onItem;
    this.mailbox = new BlockingMailbox<>(item -> item.onDiscard(stopReason.get()));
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
    mailbox.putQuietly(item);
    onItem.run();
  }

  /** Like {@link #put}, but without a wake-up. The item waits for the next iteration. */
  void putQuietly(InboxItem item) {
    mailbox.putQuietly(item);
  }

  /** Returns the size of all waiting items. Thread-safe. */
  long waitingBytes() {
    return waitingBytes.get();
  }

  boolean isEmpty() {
    return mailbox.isEmpty();
  }

  /** Wakes the thread "balsa-loop" from {@link #await}. Thread-safe. */
  void wake() {
    mailbox.wake();
  }

  /** Moves up to {@code max} items to {@code target}, which must be empty. Called only on the event loop. */
  void drainTo(List<InboxItem> target, int max) {
    mailbox.drainTo(target, max);
    long drained = 0;
    for (InboxItem item : target) {
      drained += item.bytes();
    }
    waitingBytes.addAndGet(-drained);
  }

  /** Sleeps until an item arrives, {@link #wake} is called, or the timeout expires. Called only on "balsa-loop". */
  void await(long nanos) {
    mailbox.await(nanos);
  }

  void close() {
    mailbox.close();
  }

  boolean isClosed() {
    return mailbox.isClosed();
  }
}
