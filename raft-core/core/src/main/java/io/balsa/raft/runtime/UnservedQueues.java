package io.balsa.raft.runtime;

import org.jspecify.annotations.Nullable;

/**
 * The queues that wait for threads, the oldest first. The list is intrusive, because it must work while memory is
 * exhausted. Not thread-safe.
 */
final class UnservedQueues {
  /** A queue's place in the list. */
  static final class Link {
    private int missingThreads;
    private @Nullable TaskQueue next;
  }

  private @Nullable TaskQueue first;
  private @Nullable TaskQueue last;

  /** Records that the queue needs one more thread. */
  void add(TaskQueue queue) {
    if (queue.unserved.missingThreads++ == 0) {
      if (last == null) {
        first = queue;
      } else {
        last.unserved.next = queue;
      }
      last = queue;
    }
  }

  /** Returns the queue that gets the next thread, if any. */
  @Nullable TaskQueue poll() {
    TaskQueue queue = first;
    if (queue != null && --queue.unserved.missingThreads == 0) {
      first = queue.unserved.next;
      queue.unserved.next = null;
      if (first == null) {
        last = null;
      }
    }
    return queue;
  }
}
