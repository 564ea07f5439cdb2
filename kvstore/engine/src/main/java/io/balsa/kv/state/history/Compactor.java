package io.balsa.kv.state.history;

import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.RemovedHistoryRow;
import io.balsa.kv.state.rows.RemovedTimes;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.model.NodeStoppedException;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Removes compacted history in batches. Thread-safe; a step never overlaps another step or a restore.
 *
 * <p>Readers don't notice the removal: requests for compacted revisions fail as soon as the compaction command is
 * applied, and open snapshots keep their rows.
 */
public final class Compactor {
  /*
   * Each event names the version that it superseded. One scan of the history, from the end of the previous scan to the
   * compacted revision R, therefore finds every removable row:
   *
   *        log:   5 put a     6 put b    7 put a (prev 5)   8 delete b (prev 6)    R = 9     10 put a (prev 7)
   *                 ▲            ▲           │                  │ │
   *                 └────────────┼───────────┘ removes 5        │ └─ removes itself, being before R
   *                              └──────────────────────────────┘ removes 6
   *
   * - A version before R is removed if an event at or before R superseded it.
   * - A deletion before R is removed. The events of R itself are kept, because a watch may start at R.
   * - The remaining rows before R are the newest versions of the keys that existed at R.
   * - Index rows before R are removed. They refer to versions that are no longer readable.
   *
   * Events are processed in ascending order, so no event is removed before the version that it
   * superseded. After a crash, a repeated scan therefore finds all remaining removable versions.
   * The next compaction scans the events of R again, because it may remove them.
   */
  /** The maximum size of a step's deletions. It ends a step early if the keys of its index rows are long. */
  private static final long STEP_BYTES_MAX = 512 << 10;

  private final OrderedStore store;
  private final StatePublisher publisher;
  private final CompactionConfig config;

  private final RemovalWaiters waiters = new RemovalWaiters();

  /** The history before this revision is removed. Stored in the database. Never above the compacted revision. */
  private volatile long removedBefore;

  /** The size of all events that were ever removed. Stored with {@link #removedBefore}. */
  private volatile long removedBytes;

  /**
   * The size of the deletion events in the compacted revision itself, which only a later compaction removes. Stored with {@link
   * #removedBefore}.
   */
  private volatile long keptDeletionBytes;

  /** The times of those removed revisions that reveal a wrong clock. Stored with {@link #removedBefore}. */
  private RemovedTimes times = new RemovedTimes();

  /** The position after a step, and the new value of {@link #keptDeletionBytes}. */
  private record Step(HistoryPosition next, long keptDeletionBytes) {}

  /** The position at which the scan continues. */
  private HistoryPosition resumeAt = HistoryPosition.NONE;

  /** The compacted revision at which the current scan ends. */
  private long scanTarget;

  /**
   * Whether the last compaction was finished, so that {@link #removedBefore} is its revision. False after a restart in
   * the middle of a compaction.
   */
  private boolean isFinished;

  private final CompactionHashes hashes = new CompactionHashes();

  private boolean closed;

  public Compactor(OrderedStore store, StatePublisher publisher, CompactionConfig config) {
    this.store = store;
    this.publisher = publisher;
    this.config = config;
    reload();
  }

  /** Reloads the progress of the removal from the store. */
  synchronized void reload() {
    RemovedHistoryRow stored = publisher.read(now -> RemovedHistoryRow.load(now.snapshot()));
    removedBytes = stored.removedBytes();
    removedBefore = stored.before();
    times = stored.times();
    isFinished = removedBefore >= publisher.state().compacted();
    // Start at 0 after an unfinished scan, because the scan is repeated and counts the deletions
    // again.
    keptDeletionBytes = isFinished ? stored.keptDeletionBytes() : 0;
    hashes.clear();
    scanTarget = removedBefore;
    resumeAt = startOf(removedBefore);
    waiters.onRemoved(removedBefore);
  }

  /** Replaces the store's contents while no step is running. */
  public synchronized void runExclusively(StoreReplacement replacement) throws IOException {
    replacement.run();
    reload();
  }

  @FunctionalInterface
  public interface StoreReplacement {
    void run() throws IOException;
  }

  /**
   * Removes one batch of history. Returns whether there is more to remove.
   * If {@link #hashAt} was called recently, the first step of a compaction also scans the complete history for its
   * checksum.
   */
  public boolean step() {
    try {
      storeHash();
      return removeBatch();
    } catch (RuntimeException | Error e) {
      waiters.fail(e); // The history remains until a retry succeeds, which may take long.
      throw e;
    }
  }

  /**
   * Returns the checksum of the history at a recently compacted revision, as it was before the compaction. The checksum
   * exists only if this method was called before that compaction, and not more than ten compactions earlier.
   */
  public Optional<HashKv> hashAt(long revision) {
    return hashes.request(revision);
  }

  /** Computes the checksum before the first removal. Other calls don't wait, although this can take seconds. */
  private void storeHash() {
    OptionalLong previous = previousCompaction();
    if (previous.isEmpty()) {
      return;
    }
    HashKv hash;
    try {
      hash = publisher.read(now -> StateHash.beforeCompaction(now, previous.getAsLong()));
    } catch (NodeStoppedException e) {
      return; // The compactor was closed.
    }
    synchronized (this) {
      if (previous.equals(previousCompaction())) { // Not if a snapshot has replaced the history.
        hashes.add(hash);
      }
    }
  }

  /** Returns the revision of the previous compaction if the checksum of the next one can and must be computed. */
  private synchronized OptionalLong previousCompaction() {
    if (closed || !isFinished) {
      return OptionalLong.empty();
    }
    long target = publisher.state().compacted();
    return removedBefore < target && hashes.isMissing(target)
        ? OptionalLong.of(removedBefore)
        : OptionalLong.empty();
  }

  private boolean hasWork() {
    return !closed && removedBefore < publisher.state().compacted();
  }

  /**
   * Removes one batch of history, and returns whether more remains. The progress advances only after the write has succeeded, so
   * that a failed step is repeated.
   */
  private synchronized boolean removeBatch() {
    if (!hasWork()) {
      waiters.onRemoved(removedBefore); // The last step may have failed after its write.
      return false;
    }
    Failpoints.at(KvFailpoint.COMPACTION_BEFORE_BATCH);
    long target = publisher.read(this::scan);
    // Refresh the published snapshot, which would otherwise keep the deleted rows on disk.
    publisher.refresh(store::snapshot);
    Failpoints.at(KvFailpoint.COMPACTION_AFTER_BATCH);
    waiters.onRemoved(removedBefore);
    return removedBefore < target;
  }

  private static HistoryPosition startOf(long revision) {
    return new HistoryPosition(Math.max(1, revision), 0);
  }

  /** Scans a batch of events, and deletes the rows that they make removable. Returns the compacted revision at which the scan ends. */
  private long scan(PublishedState now) {
    OrderedReader rows = now.snapshot();
    if (now.state().compacted() != scanTarget && resumeAt.revision() >= scanTarget) {
      // The events of the previous target revision were kept but are removable now.
      resumeAt = startOf(scanTarget);
    }
    scanTarget = now.state().compacted();
    StoreWrites writes = new StoreWrites();
    Step step = collectDeletions(rows, writes);
    HistoryPosition next = step.next();
    long removed = Math.max(removedBefore, next.revision() - 1);
    long bytes = removedBytes + deletedEventBytes(writes);
    writes.put(
        Tables.HISTORY_REMOVED,
        new RemovedHistoryRow(removed, bytes, step.keptDeletionBytes(), times).encode());
    store.write(writes);
    removedBytes = bytes;
    keptDeletionBytes = step.keptDeletionBytes();
    resumeAt = next;
    removedBefore = removed;
    isFinished = removed >= scanTarget;
    return scanTarget;
  }

  /** Adds the deletions of one step. */
  private Step collectDeletions(OrderedReader rows, StoreWrites writes) {
    long kept = keptDeletionBytes;
    Span span = Tables.log(resumeAt.revision(), resumeAt.sub(), scanTarget);
    try (StoreCursor cursor = rows.uncachedCursor(span.fromKey(), span.toKey())) {
      for (int scanned = 0; cursor.next(); scanned++) {
        HistoryPosition at = Tables.logPosition(cursor.key());
        if (scanned == config.scanRows() || writes.bytes() >= STEP_BYTES_MAX) {
          return new Step(at, kept);
        }
        byte[] start = cursor.valuePrefix(EventRow.TIME_END);
        EventRow header = EventRow.decodeHeader(start);
        times.add(at.revision(), EventRow.timeIn(start));
        byte[] row = header.isIndexed() ? cursor.value() : Tables.EMPTY_VALUE;
        addDeletions(at, header.isIndexed() ? EventRow.decode(row) : header, writes);
        if (header.isDelete()) {
          // Add the deletions of the target revision, which are kept. Subtract earlier ones,
          // because a scan begins by removing those that the previous scan has kept.
          kept = at.revision() == scanTarget ? kept + row.length : Math.max(0, kept - row.length);
        }
      }
    }
    return new Step(startOf(scanTarget + 1), kept);
  }

  /** @param event an indexed event must contain its key */
  private void addDeletions(HistoryPosition at, EventRow event, StoreWrites writes) {
    HistoryPosition prev = event.prev();
    if (!prev.isNone() && prev.revision() < scanTarget) {
      writes.delete(Tables.log(prev.revision(), prev.sub()));
    }
    if (event.isDelete() && at.revision() < scanTarget) {
      writes.delete(Tables.log(at.revision(), at.sub()));
    }
    if (event.isIndexed() && at.revision() < scanTarget) {
      writes.delete(Tables.index(event.key(), at.revision(), at.sub()));
    }
  }

  /**
   * Returns the size of the events that the writes delete. A repeated scan deletes events again, so only existing ones count. The
   * published snapshot can't tell, because it may be older than the previous step.
   */
  private long deletedEventBytes(StoreWrites writes) {
    Span history = Tables.log(0, 0, scanTarget);
    try (StoreSnapshot rows = store.snapshot()) {
      return rows.valueBytes(writes.between(history.fromKey(), history.toKey(), Direction.UP));
    }
  }

  /** Returns whether all compacted history is removed. Doesn't wait for a step. */
  public boolean isUpToDate() {
    return removedBefore >= publisher.state().compacted();
  }

  /** Returns the size of all events that were ever removed. Doesn't wait for a step. */
  public long removedBytes() {
    return removedBytes;
  }

  /** Returns the size of the deletions in the compacted revision itself, which only a later compaction removes. Doesn't wait for a step. */
  public long keptDeletionBytes() {
    return keptDeletionBytes;
  }

  /** Returns a future that completes when the history before a revision is removed. Doesn't wait for a step. */
  public CompletableFuture<Void> whenRemoved(long revision) {
    return waiters.add(revision);
  }

  /** Prevents further steps and fails the futures of all waiting callers. No step writes after this method returns. */
  public synchronized void close() {
    closed = true;
    waiters.close();
  }
}
