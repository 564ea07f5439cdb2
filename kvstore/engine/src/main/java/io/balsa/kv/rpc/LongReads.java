package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A queue of long reads, of which only a few run at the same time. The others wait, and each free thread takes a read of
 * the next client in turn (round-robin). Therefore a client that requests many long lists delays mainly itself.
 * Thread-safe.
 */
final class LongReads {
  /** The maximum number of reads of one client that wait. */
  static final int WAITING_PER_CLIENT_MAX = 1_000;

  /** The waiting time that leads to a warning. */
  private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final Logger LOG = LoggerFactory.getLogger(LongReads.class);

  private final Executor threads;
  private final int runningMax;

  // The following fields are guarded by `this`.
  /** The waiting reads of each client. The next client comes first. Invariant: no queue is empty. */
  private final Map<ClientId, Deque<Waiting>> clients = new LinkedHashMap<>();

  private int running;
  private long waitNanos;
  private long lastWarningNanos = System.nanoTime() - WARNING_INTERVAL_NANOS;

  /** A read that may wait for a long time before it starts. */
  interface Read extends Runnable {
    /** Whether the client no longer waits for the result. A cancelled read is never started. */
    boolean isCancelled();
  }

  private record Waiting(Read read, long sinceNanos) {}

  /** @param threads runs up to {@code runningMax} reads at the same time */
  LongReads(Executor threads, int runningMax) {
    this.threads = threads;
    this.runningMax = runningMax;
  }

  /** @throws KvException TOO_MANY_REQUESTS if too many reads of this client are waiting */
  void add(ClientId client, Read read) {
    synchronized (this) {
      Deque<Waiting> queue = clients.computeIfAbsent(client, first -> new ArrayDeque<>());
      if (queue.size() >= WAITING_PER_CLIENT_MAX) {
        queue.removeIf(waiting -> waiting.read().isCancelled());
      }
      if (queue.size() >= WAITING_PER_CLIENT_MAX) {
        throw KvError.TOO_MANY_REQUESTS.exception();
      }
      queue.add(new Waiting(read, System.nanoTime()));
      if (running == runningMax) {
        return;
      }
      running++;
    }
    try {
      threads.execute(this::runNext);
    } catch (KvException stopped) {
      onThreadFree();
      throw stopped;
    }
  }

  /**
   * Counts a read as running that has already begun on another thread. Returns false if it has to wait for its turn
   * instead. Otherwise, the caller must call {@link #end} after the read.
   */
  synchronized boolean tryBegin() {
    if (running == runningMax) {
      return false;
    }
    running++;
    return true;
  }

  /** Ends a read that {@link #tryBegin} has counted, and starts the next one. */
  void end() {
    synchronized (this) {
      if (clients.isEmpty()) {
        running--;
        return;
      }
    }
    try {
      threads.execute(this::runNext);
    } catch (KvException stopped) {
      runNext(); // Otherwise, the waiting reads would never be answered.
    }
  }

  /** Runs one read, and then passes the thread on, so that new threads aren't needed while reads are waiting. */
  private void runNext() {
    for (Read next = next(); next != null; next = next()) {
      try {
        next.run();
      } catch (RuntimeException | Error e) {
        // Errors are caught, too, because this thread counts as running until there are no more
        // reads.
        LOG.error("a long read failed, and its client may receive no response", e);
      }
    }
  }

  private synchronized void onThreadFree() {
    running--;
  }

  /** Removes the next read. If there is none, returns null and counts the thread as free. */
  private synchronized @Nullable Read next() {
    while (!clients.isEmpty()) {
      Map.Entry<ClientId, Deque<Waiting>> first = clients.entrySet().iterator().next();
      ClientId client = first.getKey();
      Deque<Waiting> queue = first.getValue();
      clients.remove(client);
      Waiting next = queue.remove();
      while (next.read().isCancelled() && !queue.isEmpty()) {
        next = queue.remove();
      }
      if (!queue.isEmpty()) {
        clients.put(client, queue); // The client's next turn comes after those of all others.
      }
      if (!next.read().isCancelled()) {
        onStart(client, next.sinceNanos());
        return next.read();
      }
    }
    running--;
    return null;
  }

  private void onStart(ClientId client, long sinceNanos) {
    long now = System.nanoTime();
    long waited = now - sinceNanos;
    waitNanos += waited;
    if (waited < WARNING_NANOS || now - lastWarningNanos < WARNING_INTERVAL_NANOS) {
      return;
    }
    lastWarningNanos = now;
    String mostWaiting =
        clients.entrySet().stream()
            .max(Comparator.comparingInt(queue -> queue.getValue().size()))
            .map(queue -> ", most of them (" + queue.getValue().size() + ") from " + queue.getKey())
            .orElse("");
    LOG.warn(
        "a long read of {} has waited {} s for a thread; {} others are waiting{}. Slow requests in"
            + " this log show which keys they read; smaller pages or fewer lists would help",
        client,
        TimeUnit.NANOSECONDS.toSeconds(waited),
        waiting(),
        mostWaiting);
  }

  synchronized int running() {
    return running;
  }

  /** The number of reads that wait, without cancelled ones. */
  synchronized int waiting() {
    return (int)
        clients.values().stream()
            .flatMap(Deque::stream)
            .filter(waiting -> !waiting.read().isCancelled())
            .count();
  }

  /** The total time that reads have waited before they started. */
  synchronized long waitNanos() {
    return waitNanos;
  }
}
