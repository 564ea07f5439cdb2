package io.balsa.raft.driver;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An unbounded queue for many producers and one consumer thread. The consumer sleeps while the queue is empty. The
 * producers must limit the number of queued items themselves.
 *
 * <p>Only the consumer calls {@link #drainTo} and {@link #await}. All other methods are thread-safe.
 */
final class BlockingMailbox<T> {
  private final Queue<T> queue = new ConcurrentLinkedQueue<>();
  private final Consumer<T> discard;
  private final AtomicBoolean parked = new AtomicBoolean();
  private volatile @Nullable Thread consumer;
  private volatile boolean closed;

  /** After {@link #close}, {@code discard} receives all items that are still queued or are added later. */
  BlockingMailbox(Consumer<T> discard) {
    this.discard = discard;
  }

  void put(T item) {
    putQuietly(item);
    wake();
  }

  /** Adds an item without waking the consumer. */
  void putQuietly(T item) {
    queue.add(item);
    if (closed) {
      // The consumer may already have drained the queue for the last time.
      discardAll();
    }
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  void drainTo(List<T> target, int max) {
    for (int i = 0; i < max; i++) {
      T item = queue.poll();
      if (item == null) {
        return;
      }
      target.add(item);
    }
  }

  /** Sleeps until an item arrives, the mailbox is closed, or the timeout expires. May return early. */
  void await(long nanos) {
    consumer = Thread.currentThread();
    // The flag must be set before the queue is checked: a producer that adds an item after the
    // check then unparks this thread.
    parked.set(true);
    if (queue.isEmpty() && !closed && nanos > 0) {
      LockSupport.parkNanos(this, nanos);
    }
    parked.set(false);
  }

  void close() {
    closed = true;
    discardAll();
    wake();
  }

  boolean isClosed() {
    return closed;
  }

  void wake() {
    // The plain read avoids the cost of a compare-and-set while the consumer is running.
    if (parked.get() && parked.compareAndSet(true, false)) {
      LockSupport.unpark(consumer);
    }
  }

  private void discardAll() {
    for (T item = queue.poll(); item != null; item = queue.poll()) {
      discard.accept(item);
    }
  }
}
