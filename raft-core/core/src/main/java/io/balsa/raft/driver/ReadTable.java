package io.balsa.raft.driver;

import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.protocol.ReadDecision;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** One group's open reads, with limits on their number and duration. Thread-safe. */
final class ReadTable {
  private static final int OPEN_READS_MAX = 100_000;

  private final long timeoutNanos;
  private final AtomicInteger open = new AtomicInteger();

  /** The open reads, roughly ordered by deadline. Completed reads are removed when they reach the head of the queue. */
  @SuppressWarnings("JdkObsolete") // An ArrayDeque loses its elements if it has no memory to grow.
  private final Deque<PendingRead<?>> byDeadline = new LinkedList<>();

  private final Map<Long, List<PendingRead<?>>> byBarrier = new HashMap<>();
  private long nextBarrierId;
  private @Nullable NodeStoppedException stopped;

  /** Runs granted reads as soon as their index is applied. */
  @FunctionalInterface
  interface Applied {
    void runWhenApplied(long readIndex, List<PendingRead<?>> reads);
  }

  ReadTable(long firstBarrierId, long timeoutNanos) {
    this.nextBarrierId = firstBarrierId;
    this.timeoutNanos = timeoutNanos;
  }

  /**
   * Opens a read. The returned read has already failed if too many reads are open or the group has stopped.
   * Thread-safe.
   *
   * @param future completes with the result of the query
   */
  <T> PendingRead<T> open(
      LongFunction<T> query,
      @Nullable Executor executor,
      CompletableFuture<T> future,
      long nowNanos) {
    PendingRead<T> read =
        new PendingRead<>(query, executor, future, nowNanos + timeoutNanos, open::decrementAndGet);
    if (open.incrementAndGet() > OPEN_READS_MAX) {
      read.fail(new ReadFailedException(RejectReason.OVERLOADED));
      return read;
    }
    NodeStoppedException reason;
    synchronized (this) {
      reason = stopped;
      if (reason == null) {
        byDeadline.add(read);
      }
    }
    if (reason != null) {
      read.fail(reason);
    }
    return read;
  }

  /** Combines reads into one barrier, which the core grants or rejects as a whole. Called only on the event loop. */
  synchronized long addBarrier(List<PendingRead<?>> reads) {
    long id = nextBarrierId++;
    byBarrier.put(id, List.copyOf(reads));
    return id;
  }

  /** Processes the core's decision on a read barrier. Called only on the event loop. */
  void onDecision(ReadDecision decision, Applied applied) {
    List<PendingRead<?>> reads;
    synchronized (this) {
      reads = byBarrier.remove(decision.readId());
    }
    if (reads == null) {
      return;
    }
    switch (decision) {
      case ReadDecision.Granted granted -> applied.runWhenApplied(granted.readIndex(), reads);
      case ReadDecision.Rejected rejected ->
          reads.forEach(read -> read.fail(new ReadFailedException(rejected.reason())));
    }
  }

  /** Fails expired reads and forgets finished ones. Called only on the event loop. */
  void expire(long nowNanos) {
    List<PendingRead<?>> expired = new ArrayList<>();
    synchronized (this) {
      for (PendingRead<?> head = byDeadline.peek(); head != null; head = byDeadline.peek()) {
        if (!head.isFinished() && head.deadlineNanos() > nowNanos) {
          break;
        }
        byDeadline.remove();
        if (!head.isFinished()) {
          expired.add(head);
        }
      }
    }
    expired.forEach(read -> read.fail(new ReadFailedException(RejectReason.TIMED_OUT)));
  }

  synchronized long nextDeadline() {
    PendingRead<?> head = byDeadline.peek();
    return head == null ? Long.MAX_VALUE : head.deadlineNanos();
  }

  /** Fails all open and future reads. Thread-safe; idempotent. */
  void stop(NodeStoppedException reason) {
    List<PendingRead<?>> all;
    synchronized (this) {
      stopped = reason;
      all = List.copyOf(byDeadline);
      byDeadline.clear();
      byBarrier.clear();
    }
    all.forEach(read -> read.fail(reason));
  }
}
