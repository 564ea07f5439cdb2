package io.balsa.kv.maintenance;

import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.ConcurrencyLimit;
import io.balsa.kv.rpc.LimitException;
import io.balsa.kv.state.StateSpace;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites database files on a separate lane to free the disk space of deleted data, when the {@link io.balsa.kv.model.DiskPlan}
 * or an operator demands it. A run may take minutes. All
 * requests that arrive during a run share the next run. Closing the state makes all runs fail. Thread-safe.
 */
final class SpaceReclaimer {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(10);

  /** The pause after an automatic run, as a multiple of its duration. It limits the work that is wasted on rows that a snapshot keeps. */
  private static final int PAUSE_FACTOR = 9;

  private static final Duration PAUSE_MAX = Duration.ofMinutes(5);

  /** Limits the calls that wait for a run, which can take minutes. Cancelled ones still count. */
  private final ConcurrencyLimit waiters =
      new ConcurrencyLimit(() -> 100, () -> new LimitException(Reason.TOO_MANY_ADMIN_CALLS));

  private final RaftRuntime runtime;
  private final StateSpace space;
  private final DiskMonitor disk;
  private final Lane lane;

  /** The queued run; null if there is none. */
  private @Nullable CompletableFuture<Void> queued;

  // The end and the duration of the latest automatic run. Confined to the lane.
  private long endNanos;
  private long runNanos;

  /** The size of all history that was removed before the latest automatic run. */
  private long removedBytes;

  /**
   * The earliest time of the next measurement. Measurements are spaced out because each reads the end of every file that isn't
   * open, which could keep a large store's volume busy.
   */
  private long nextMeasureNanos;

  SpaceReclaimer(RaftRuntime runtime, StateSpace space, DiskMonitor disk) {
    this.runtime = runtime;
    this.space = space;
    this.disk = disk;
    this.lane = runtime.lane("kv-reclaim");
    this.endNanos = runtime.nanoTime();
  }

  /** Starts the automatic runs, which end when the state is closed. */
  void start() {
    lane.schedule(CHECK_INTERVAL, this::check);
  }

  private void check() {
    try {
      long start = runtime.nanoTime();
      boolean underPressure = disk.isUnderPressure();
      long pauseNanos =
          Math.min(PAUSE_MAX.toNanos(), runNanos * (underPressure ? 1 : PAUSE_FACTOR));
      boolean hasNewExcess =
          space.removedBytes() - removedBytes
              > disk.plan().deadBytes(space.liveBytes(), underPressure);
      if (hasNewExcess || start - endNanos >= pauseNanos) {
        removedBytes = space.removedBytes();
        space.reclaimExcess(disk.plan(), underPressure);
        endNanos = runtime.nanoTime();
        runNanos = endNanos - start;
      } else if (start >= nextMeasureNanos) {
        space.measure();
        nextMeasureNanos = start + (PAUSE_FACTOR + 1) * (runtime.nanoTime() - start);
      }
      lane.schedule(CHECK_INTERVAL, this::check);
    } catch (NodeStoppedException e) {
      LOG.debug("the state is closed", e);
    } catch (StorageException e) {
      LOG.warn(
          "can't reclaim disk space: {}; retrying in {} s",
          e.getMessage(),
          RETRY_PAUSE.toSeconds());
      lane.schedule(RETRY_PAUSE, this::check);
    }
  }

  /** Queues a run, unless one is already queued, and returns a future that completes when the queued run has ended. */
  synchronized CompletableFuture<Void> reclaim() {
    if (queued == null) {
      queued = CompletableFuture.runAsync(this::run, lane);
    }
    return waiters.admit(queued::copy).copy();
  }

  private void run() {
    synchronized (this) {
      queued = null;
    }
    space.reclaimAll();
  }
}
