package io.balsa.kv.rpc;

import static io.balsa.kv.model.ResultMemory.UNCOUNTED_BYTES;

import io.balsa.kv.model.ResponseTooLargeException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The memory for a response, which is reserved until the socket has accepted the response. The size of the
 * response is unknown before the read, so the reservation grows while the read runs. Used by one thread at a time, except
 * for {@link #release}.
 */
public final class ResponseMemory {
  /** If a read runs out of memory, its next attempt reserves this multiple of the memory that it has needed so far. */
  private static final int GROWTH = 4;

  private final MemoryBudget budget;
  private final int copies;

  /** The memory that the current read needs so far. */
  private long needed;

  /** The size of the reservation. */
  private long reserved;

  // The reservation; null until one is needed, which it isn't for a small response. The client can
  // cancel the call during a read, so a thread that sets this field or {@code isReleased}, and
  // finds the other one set, closes the reservation.
  private volatile MemoryBudget.@Nullable Reservation reservation;
  private volatile boolean isReleased;

  /** The latest read that was queued for a thread, until it starts. */
  private volatile @Nullable AtomicReference<@Nullable Runnable> queuedRead;

  /** @param copies how many times the response is in memory at once */
  public ResponseMemory(MemoryBudget budget, int copies) {
    this.budget = budget;
    this.copies = copies;
  }

  /**
   * Reserves memory for a large response in steps, because all calls share the lock of the budget. Memory for a small
   * response is reserved when the response is complete. Returns false if too little is free.
   *
   * @throws ResponseTooLargeException if the response exceeds the whole budget
   */
  boolean tryReserve(long bytes) {
    needed += copies * bytes;
    if (needed <= Math.max(reserved, MemoryBudget.SMALL_BYTES)) {
      return true;
    }
    if (needed > budget.messageBytesMax()) {
      throw new ResponseTooLargeException(budget.messageBytesMax() / copies);
    }
    return tryExtend(Math.min(needed + needed / 4, budget.bytesMax())) || tryExtend(needed);
  }

  /** Begins a new response, which may use the memory that is already reserved. */
  void restart() {
    needed = 0;
  }

  private boolean tryExtend(long total) {
    boolean isExtended = reservation().tryExtend(total);
    if (isExtended) {
      reserved = total;
    }
    return isExtended;
  }

  /** Adjusts the reservation to the size of the complete response. Returns false if too little is free. */
  boolean trySettle() {
    if (reserved > needed) {
      reservation().set(needed);
      reserved = needed;
    } else if (needed > UNCOUNTED_BYTES && needed > reserved && !tryExtend(needed)) {
      return false;
    }
    budget.recordSize(needed);
    return true;
  }

  /** Gives up the reservation for a larger one. The future never completes if the memory is released first. */
  CompletableFuture<Void> awaitMore() {
    // Ask for at least the size of a recent large response, because clients that read at the same
    // time often read the same keys.
    reserved =
        needed <= MemoryBudget.SMALL_BYTES
            ? MemoryBudget.SMALL_BYTES
            : Math.min(Math.max(GROWTH * needed, budget.recentSize()), budget.bytesMax());
    return reservation().exchange(reserved);
  }

  /** Reserves memory for the response of a write, which can't wait. Returns false if the response must be dropped. */
  public boolean tryKeep(long bytes) {
    return bytes <= UNCOUNTED_BYTES || reservation().tryOverdraw(copies * bytes);
  }

  /** Returns the reservation, for a response whose size the caller knows. */
  public MemoryBudget.Reservation reservation() {
    MemoryBudget.Reservation current = reservation;
    if (current == null) {
      current = budget.open();
      reservation = current;
      if (isReleased) {
        current.close();
      }
    }
    return current;
  }

  /** Frees the memory between two reads of a stream. */
  public void clear() {
    if (reserved > 0) {
      reserved = 0;
      reservation().set(0);
    }
  }

  /** Opens a further reservation in the same budget, which the caller must close. */
  public MemoryBudget.Reservation openReservation() {
    return budget.open();
  }

  /** Returns how many times a response is in memory at once. */
  public int copies() {
    return copies;
  }

  /**
   * Returns a task that runs the read, unless this memory is released first. The task then drops its reference to the read, so
   * that a stuck queue doesn't retain it.
   */
  public Runnable untilReleased(Runnable read) {
    AtomicReference<@Nullable Runnable> holder = new AtomicReference<>(read);
    queuedRead = holder;
    if (isReleased) {
      holder.set(null);
    }
    return () -> Optional.ofNullable(holder.getAndSet(null)).ifPresent(Runnable::run);
  }

  boolean isReleased() {
    return isReleased;
  }

  /** Frees the memory, aborts a long read for it, and drops one that is queued. Thread-safe and idempotent. */
  public void release() {
    isReleased = true;
    AtomicReference<@Nullable Runnable> read = queuedRead;
    if (read != null) {
      read.set(null);
    }
    MemoryBudget.Reservation current = reservation;
    if (current != null) {
      current.close();
    }
  }
}
