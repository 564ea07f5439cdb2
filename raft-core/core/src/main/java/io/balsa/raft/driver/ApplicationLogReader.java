package io.balsa.raft.driver;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.LogCompactedException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.spi.RaftRuntime.Pool;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one group's entries for the application, up to a limit: the applied or the committed index. A read of later
 * entries waits until the limit has reached them. Thread-safe.
 *
 * <p>The log is read on the host's reader threads. The futures complete on the listener threads, so their continuations
 * may block without delaying the node.
 */
final class ApplicationLogReader {
  private static final int BATCH_ENTRIES_MAX = 1024;
  private static final long BATCH_BYTES_MAX = 1 << 20;

  /** The maximum number of reads that wait for new entries. */
  private static final int WAITING_MAX = 1000;

  private final LogView log;
  private final LongSupplier limit;
  private final LongSupplier firstIndex;
  private final Set<EntryId> skipped;
  private final GroupExecutors readers;
  private final Pool callbacks;

  /** The reads that wait for new entries. */
  private List<Read> waiting = new ArrayList<>();

  /** Whether {@code waiting} contains reads, so that the apply thread usually needs no lock. */
  private volatile boolean hasWaiting;

  private @Nullable NodeStoppedException stopped;

  private record Read(long fromIndex, CompletableFuture<List<Entry>> result) {}

  /** {@code firstIndex} returns the index of the first entry that the log still contains. */
  ApplicationLogReader(GroupContext<?> context, LongSupplier limit, LongSupplier firstIndex) {
    this.log = context.log();
    this.limit = limit;
    this.firstIndex = firstIndex;
    this.skipped = context.skipped();
    this.readers = context.executors();
    this.callbacks = context.host().listeners();
  }

  /**
   * Reads consecutive entries, starting with {@code fromIndex}. The future completes with at least one entry. It
   * fails with a {@link LogCompactedException} if the log no longer contains the entry {@code fromIndex}.
   */
  void read(long fromIndex, CompletableFuture<List<Entry>> result) {
    Read read = new Read(fromIndex, result);
    RuntimeException refusal = addWaiting(read);
    if (refusal != null) {
      result.completeExceptionally(refusal);
    } else if (fromIndex <= limit.getAsLong()) {
      // Checks again, because the entry may have become readable before onAdvanced could see this
      // read in the waiting list.
      startDueReads();
    }
  }

  private synchronized @Nullable RuntimeException addWaiting(Read read) {
    if (stopped != null) {
      return stopped;
    }
    if (waiting.size() >= WAITING_MAX) {
      waiting.removeIf(other -> other.result().isDone()); // cancelled by the application
    }
    if (waiting.size() >= WAITING_MAX) {
      return new ReadFailedException(RejectReason.OVERLOADED);
    }
    waiting.add(read);
    hasWaiting = true;
    return null;
  }

  /** Starts the waiting reads whose entries are now readable. Called after the applied or committed index has increased. */
  void onAdvanced() {
    if (hasWaiting) {
      startDueReads();
    }
  }

  private void startDueReads() {
    List<Read> due = new ArrayList<>();
    synchronized (this) {
      long through = limit.getAsLong();
      List<Read> remaining = new ArrayList<>();
      for (Read read : waiting) {
        (read.fromIndex() <= through ? due : remaining).add(read);
      }
      waiting = remaining;
      hasWaiting = !remaining.isEmpty();
    }
    for (Read read : due) {
      if (!readers.read(() -> run(read))) {
        read.result().completeExceptionally(new NodeStoppedException("the node is stopping"));
      }
    }
  }

  private void run(Read read) {
    long fromIndex = read.fromIndex();
    long toIndex = Math.min(limit.getAsLong() + 1, fromIndex + BATCH_ENTRIES_MAX);
    try {
      List<Entry> entries = log.read(fromIndex, toIndex, BATCH_BYTES_MAX);
      // Refuses compacted entries even if they are still cached, so that the outcome doesn't depend
      // on the cache.
      if (entries.isEmpty() || fromIndex < firstIndex.getAsLong()) {
        throw new LogCompactedException(fromIndex, firstIndex.getAsLong());
      }
      List<Entry> result = skipped.isEmpty() ? entries : withoutSkipped(entries);
      complete(() -> read.result().complete(result));
    } catch (RuntimeException | Error e) {
      complete(() -> read.result().completeExceptionally(e));
    }
  }

  private List<Entry> withoutSkipped(List<Entry> entries) {
    return entries.stream()
        .map(entry ->
            skipped.contains(entry.id())
                ? Entry.noop(entry.id()).withTime(entry.timeMillis())
                : entry)
        .toList();
  }

  private void complete(Runnable completion) {
    if (!callbacks.tryExecute(completion)) {
      completion.run(); // the host has stopped
    }
  }

  /** Fails all waiting and future reads. Idempotent. */
  void stop(NodeStoppedException reason) {
    List<Read> pending;
    synchronized (this) {
      stopped = reason;
      pending = waiting;
      waiting = new ArrayList<>();
      hasWaiting = false;
    }
    pending.forEach(read -> complete(() -> read.result().completeExceptionally(reason)));
  }
}
