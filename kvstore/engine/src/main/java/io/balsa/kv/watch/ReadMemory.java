package io.balsa.kv.watch;

import io.balsa.kv.rpc.MemoryBudget;
import java.util.concurrent.CompletableFuture;

/** The memory for a stream's next response from the history. Confined to the hub's lane. */
final class ReadMemory {
  private final MemoryBudget budget;
  private final Runnable onGranted;
  private MemoryBudget.Reservation reservation;
  private CompletableFuture<Void> granted = CompletableFuture.completedFuture(null);

  /** The size that is reserved or awaited. */
  private long bytes;

  private boolean isReading;
  private boolean isReleaseDue;

  /** @param onGranted called on any thread when a wait ends */
  ReadMemory(MemoryBudget budget, Runnable onGranted) {
    this.budget = budget;
    this.onGranted = onGranted;
    this.reservation = budget.open();
  }

  /**
   * Reserves memory for a batch of unknown size, like {@link #reserve}. Takes less than wanted once half of the budget is
   * in use. Otherwise, watchers would wait for large reads, and large reads for slow watchers.
   */
  boolean reserveUpTo(long wanted) {
    long plenty = Math.min(wanted, spareBytes());
    return (plenty > MemoryBudget.SMALL_BYTES && tryExtend(plenty))
        || reserve(Math.min(wanted, MemoryBudget.SMALL_BYTES));
  }

  /** Returns whether {@link #reserveUpTo} would try to take this much. */
  boolean allows(long wanted) {
    return wanted <= MemoryBudget.SMALL_BYTES || wanted <= spareBytes();
  }

  private long spareBytes() {
    return budget.bytesMax() / 2 - budget.used();
  }

  /** Reserves at least this size. Returns false if it must wait, and holds no memory meanwhile. */
  boolean reserve(long total) {
    if (tryExtend(total)) {
      return true;
    }
    bytes = total;
    granted = reservation.exchange(total);
    var _ = granted.thenRun(onGranted);
    return false;
  }

  private boolean tryExtend(long total) {
    boolean isExtended = reservation.tryExtend(total);
    if (isExtended) {
      bytes = Math.max(bytes, total);
    }
    return isExtended;
  }

  long bytes() {
    return bytes;
  }

  long bytesMax() {
    return budget.bytesMax();
  }

  boolean isWaiting() {
    return !granted.isDone();
  }

  /** Keeps the memory until {@link #onReadEnded}, because another thread fills it even if the watcher ends. */
  void onReadStarted() {
    isReading = true;
  }

  void onReadEnded() {
    isReading = false;
    if (isReleaseDue) {
      release();
    }
  }

  /** Frees the memory, or stops waiting for it. */
  void release() {
    isReleaseDue = isReading;
    if (bytes > 0 && !isReading) {
      reservation.close();
      reservation = budget.open();
      granted = CompletableFuture.completedFuture(null);
      bytes = 0;
    }
  }
}
