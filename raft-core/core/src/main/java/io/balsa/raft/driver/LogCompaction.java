package io.balsa.raft.driver;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotParts;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateGuard;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts one group's log periodically, and when the application requests it. First makes the state durable, by writing
 * a snapshot or by flushing a durable state machine. Then tells the core which entries can be deleted. Unless documented
 * otherwise, the methods are called on the apply thread. The writes run on the snapshot pool, one at a time.
 */
final class LogCompaction {
  private static final Logger log = LoggerFactory.getLogger(LogCompaction.class);

  /** The log's size is recorded this many times per {@code bytesMax}, which sets the precision of a compaction by size. */
  private static final int MARKS = 64;

  private final String group;
  private final StateMachine<?> stateMachine;
  private final GroupSnapshots snapshots;
  private final HostContext host;
  private final GroupExecutors executors;
  private final GroupMetrics metrics;
  private final Consumer<Input> inbox;
  private final FatalErrorHandler failStop;

  private final SnapshotRequests requests = new SnapshotRequests();
  private final AtomicBoolean flushing = new AtomicBoolean();
  private volatile boolean stopped;
  private volatile @Nullable StateGuard guard;

  /** The applied index at the last snapshot or flush. Accessed only on the apply thread. */
  private long lastSnapshotIndex;

  // The number and size of the entries that were applied since the last snapshot or flush. Accessed
  // only on the apply thread.
  private long recentEntries;
  private long recentBytes;

  /** The setting {@code keepBytes} as a number of entries of recent average size, which the next compaction keeps in the log. */
  private volatile long entriesInKeepBytes;

  /** The size limit for the log's applied entries; see {@link io.balsa.raft.model.RaftConfig.Builder#logBytesMax}. */
  private volatile long bytesMax;

  /** The size of the applied entries in the log. Changed only on the apply thread. */
  private volatile AppliedBytes applied;

  /** The last entry of the latest snapshot or flush that has completed since the start. */
  private volatile long durableIndex;

  // The indexes through which the next compaction removes entries to enforce the log's limits:
  // excessThrough normally, and requiredThrough even while a follower recovers from a snapshot.
  private volatile long excessThrough;
  private volatile long requiredThrough;

  /** Where the last snapshot or flush would have compacted the log, if no entries were {@linkplain #holdAfter held}. */
  private volatile long unheldThrough;

  private volatile long heldAfter = Long.MAX_VALUE;

  LogCompaction(GroupContext<?> context, long lastSnapshotIndex, AppliedBytes applied) {
    this.applied = applied;
    this.bytesMax = context.host().config().logBytesMax();
    this.group = context.name();
    this.stateMachine = context.stateMachine();
    this.snapshots = context.snapshots();
    this.host = context.host();
    this.executors = context.executors();
    this.metrics = context.metrics();
    this.failStop = context.failStop();
    this.inbox = context.inbox();
    this.lastSnapshotIndex = lastSnapshotIndex;
  }

  void onApplied(Entry entry) {
    recentEntries++;
    recentBytes += entry.sizeBytes();
    applied.add(entry, bytesMax / MARKS);
  }

  /** Returns the current limit for the size of the log. Thread-safe. */
  long bytesMax() {
    return bytesMax;
  }

  /** Replaces the limit for the size of the log. Thread-safe. */
  void setBytesMax(long bytes) {
    bytesMax = bytes;
  }

  /**
   * Shortens the log to half of its size limit, as far as the last snapshot or flush allows. Takes no new snapshot, so it also
   * works on a full disk. Thread-safe.
   */
  void removeDurableExcess() {
    remove(applied.indexKeeping(bytesMax / 2));
  }

  /** Compacts the log through this index, but no further than the last snapshot or flush. Thread-safe. */
  void remove(long throughIndex) {
    long durable = durableIndex;
    long through = Math.min(durable, throughIndex);
    inbox.accept(new Input.SnapshotTaken(durable, through, through));
  }

  /** Lets a guard postpone snapshots. It can't postpone flushes, because a durable state machine writes on its own. Thread-safe. */
  void guard(StateGuard value) {
    guard = value;
  }

  private boolean isLogFull(long appliedIndex) {
    return appliedIndex - lastSnapshotIndex >= host.config().logEntriesMax()
        || applied.bytes() > bytesMax;
  }

  /**
   * Keeps the entries after this index within the log's limits, and removes those that only a lower index has kept. Thread-safe.
   */
  void holdAfter(long index) {
    long former = heldAfter;
    heldAfter = index;
    long through = Math.min(index, unheldThrough);
    if (through > former) {
      inbox.accept(new Input.SnapshotTaken(through, through));
    }
  }

  boolean isDue(long appliedIndex) {
    return appliedIndex - lastSnapshotIndex >= host.config().snapshotEveryEntries()
        || appliedIndex - lastSnapshotIndex >= host.config().logEntriesMax()
        || recentBytes > bytesMax / 4
        || applied.bytes() > bytesMax;
  }

  /** Returns the application's requests, which the next snapshot or flush serves. Thread-safe. */
  SnapshotRequests requests() {
    return requests;
  }

  /** Cancels a flush that is waiting for disk space, and fails all requests. Thread-safe. */
  void stop(NodeStoppedException reason) {
    stopped = true;
    requests.stop(reason);
  }

  /** Called after a snapshot from the leader has replaced the state. */
  void onInstalled(long index) {
    lastSnapshotIndex = index;
    applied = new AppliedBytes(index, index, 0);
  }

  /** Makes the state durable, unless a snapshot or flush is running. {@code meta} describes the last applied entry. */
  void start(SnapshotMeta meta) {
    Failpoints.at(RaftFailpoint.SNAPSHOT_BEFORE_TAKEN);
    if (stateMachine instanceof DurableStateMachine<?> durable) {
      if (flushing.compareAndSet(false, true)) {
        onStarted(meta);
        executors.snapshot(() -> flush(durable, meta.index(), new StorageRetry()));
      }
    } else if (guard != null && !guard.maySave(isLogFull(meta.index()))) {
      requests.refuseWaiting(
          () -> new IllegalStateException("the replica has diverged, or hasn't been compared yet"));
    } else if (snapshots.tryReserve()) {
      onStarted(meta);
      Snapshot captured = stateMachine.capture();
      executors.snapshot(() -> write(meta, captured));
    }
  }

  private void onStarted(SnapshotMeta meta) {
    lastSnapshotIndex = meta.index();
    requests.onStarted();
    long quarter = bytesMax / 4;
    long tooManyThrough = meta.index() - host.config().logEntriesMax();
    requiredThrough = Math.max(tooManyThrough, applied.trimTo(3 * quarter));
    excessThrough = Math.max(tooManyThrough, applied.indexKeeping(2 * quarter));
    if (recentEntries > 0) {
      entriesInKeepBytes = host.config().keepBytes() / (recentBytes / recentEntries);
      recentEntries = 0;
      recentBytes = 0;
    }
  }

  /**
   * Flushes the state machine. The flushed state may include entries that weren't yet reported to the core as applied,
   * so the log is compacted only up to {@code appliedIndex}.
   */
  private void flush(DurableStateMachine<?> durable, long appliedIndex, StorageRetry retry) {
    if (stopped) {
      return; // The state machine may have failed in the middle of an entry.
    }
    long start = host.now();
    try {
      EntryId flushed = durable.flush();
      retry.onSuccess();
      onDurable(Math.min(flushed.index(), appliedIndex), start);
    } catch (StorageException.Retryable e) {
      Runnable again = () -> executors.snapshot(() -> flush(durable, appliedIndex, retry));
      host.timers().schedule(retry.onFailure("flush the state", e), again);
      return;
    } catch (RuntimeException | Error e) {
      failStop.fail(group + ": can't flush the state machine", e);
    }
    flushing.set(false);
    snapshots.notifyReleased();
  }

  private void write(SnapshotMeta meta, Snapshot captured) {
    long start = host.now();
    try (captured;
        SnapshotStore.Writer writer = snapshots.create(meta)) {
      SnapshotParts.split(
          captured,
          host.config().snapshotChunkBytes(),
          part -> {
            writer.write(part);
            executors.snapshotWork().nextStep();
          });
      snapshots.commit(writer, meta);
      onDurable(meta.index(), start);
    } catch (StorageException.Retryable e) {
      log.warn(
          "{}: can't write the snapshot that ends at {}: {}. Free up disk space: the log keeps"
              + " growing until a snapshot succeeds",
          group,
          meta.last(),
          e.getMessage());
      requests.onFailed(e);
    } catch (InvalidConfigException e) {
      log.error(
          "{}: skipped the snapshot that ends at {}. Correct the state with a command, or upgrade the"
              + " application: the log keeps growing beyond its limits until a snapshot succeeds",
          group,
          meta.last(),
          e);
      requests.onFailed(e);
    } catch (IOException | RuntimeException | Error e) {
      failStop.fail(group + ": can't write the snapshot that ends at " + meta.last(), e);
    } finally {
      snapshots.release();
    }
  }

  private void onDurable(long index, long startNanos) {
    Failpoints.at(RaftFailpoint.SNAPSHOT_AFTER_TAKEN);
    long kept = Math.max(host.config().keepEntries(), entriesInKeepBytes);
    unheldThrough = Math.min(index, Math.max(excessThrough, index - kept));
    long through = Math.min(unheldThrough, Math.max(excessThrough, heldAfter));
    inbox.accept(new Input.SnapshotTaken(index, through, requiredThrough));
    durableIndex = index;
    long nanos = host.now() - startNanos;
    metrics.report(to -> to.onSnapshotTaken(nanos));
    requests.onDurable(index);
  }
}
