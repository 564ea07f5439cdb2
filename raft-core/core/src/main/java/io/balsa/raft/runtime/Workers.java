package io.balsa.raft.runtime;

import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that the {@link TaskQueue}s of a runtime share. A busy queue gets its previous thread back, with warm
 * caches and the right name. Other queues get the oldest idle thread, so that the younger ones end. Thread-safe.
 */
final class Workers {
  private static final Logger log = LoggerFactory.getLogger(Workers.class);

  /** A queue counts as busy if it needs a thread again within this time. */
  private static final long AFFINITY_NANOS = Duration.ofMillis(40).toNanos();

  private static final long IDLE_NANOS_MAX = Duration.ofSeconds(3).toNanos();

  /** All threads, the oldest first. Guarded by the monitor of this object. */
  private final ArrayList<Worker> workers = new ArrayList<>();

  /** The queues for which no thread could be started. Guarded by the monitor of this object. */
  private final UnservedQueues unserved = new UnservedQueues();

  private volatile boolean isStopped;

  /** Makes a thread call {@link TaskQueue#drain}. */
  void lendTo(TaskQueue queue) {
    LockSupport.unpark(assign(queue));
  }

  /** Returns the thread that must be woken, if any. */
  private synchronized @Nullable Worker assign(TaskQueue queue) {
    Worker chosen = null;
    // Avoids allocating an iterator: after an OutOfMemoryError here, the queue would wait for its
    // thread forever.
    for (int i = 0; i < workers.size(); i++) {
      Worker worker = workers.get(i);
      if (worker.queue == null && worker.hasJustServed(queue)) {
        chosen = worker;
        break;
      } else if (worker.queue == null && chosen == null) {
        chosen = worker;
      }
    }
    if (chosen == null) {
      start(queue);
    } else {
      chosen.queue = queue;
    }
    return chosen;
  }

  private void start(TaskQueue queue) {
    try {
      // Grows the list first. An OutOfMemoryError after the thread's start would give a serial
      // executor two threads.
      workers.ensureCapacity(workers.size() + 1);
      Worker worker = new Worker(queue);
      worker.start();
      workers.add(worker);
    } catch (OutOfMemoryError e) { // usually the limit for the threads of a process
      unserved.add(queue);
      log.warn("{} waits for a busy thread: {}", queue.name, e.getMessage());
    }
  }

  synchronized void stop() {
    isStopped = true;
    workers.forEach(LockSupport::unpark);
  }

  final class Worker extends Thread {
    // Both are written under the monitor of Workers. The queue is null while this thread is idle.
    private volatile @Nullable TaskQueue queue;
    private long idleSince;

    private Worker(TaskQueue first) {
      super(null, null, first.name, 0, /* inheritThreadLocals= */ false);
      setDaemon(true);
      queue = first;
    }

    boolean serves(TaskQueue other) {
      return queue == other;
    }

    private boolean hasJustServed(TaskQueue other) {
      return getName().equals(other.name) && System.nanoTime() - idleSince < AFFINITY_NANOS;
    }

    /** Makes this thread available to other queues. Called only on this thread. */
    void release() {
      synchronized (Workers.this) {
        queue = unserved.poll();
        idleSince = System.nanoTime();
      }
    }

    @Override
    public void run() {
      while (true) {
        TaskQueue next = queue;
        if (next != null) {
          if (!getName().equals(next.name)) {
            setName(next.name);
          }
          next.drain(this);
        } else if (!isStopped && System.nanoTime() - idleSince < IDLE_NANOS_MAX) {
          LockSupport.parkNanos(this, IDLE_NANOS_MAX);
          var _ = Thread.interrupted();
        } else if (retire()) {
          return;
        }
      }
    }

    private boolean retire() {
      synchronized (Workers.this) {
        return queue == null && workers.remove(this);
      }
    }
  }
}
