package io.balsa.kv.rpc;

import io.balsa.kv.model.ResultMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A limit on the memory that clients can make this member allocate. Reservations that don't fit wait: those of one
 * owner in the order of their arrival, while different owners get about equally many bytes.
 * Small reservations never wait for large ones: they have their own queue, and large ones can use only a
 * part of the budget. Reservations that can't wait share an overdraft of a quarter of the budget. Thread-safe;
 * no method blocks.
 */
public final class MemoryBudget {
  /** The maximum size of a small reservation. */
  public static final long SMALL_BYTES = 64 << 10;

  /** The size of a message must fit into an {@code int}, with room for its envelope. */
  private static final long MESSAGE_BYTES_MAX = 2000L << 20;

  public static final MemoryBudget UNLIMITED = new MemoryBudget(Long.MAX_VALUE / 4);

  private final long bytesMax;

  /** The part of the budget that large reservations may use. */
  private final long largeBytesMax;

  private final long overdraftMax;

  // The following fields are guarded by `this`.
  private final ReservationQueue<Reservation> waitingSmall = new ReservationQueue<>();
  private final ReservationQueue<Reservation> waitingLarge = new ReservationQueue<>();
  private long used;
  private long overdraft;
  private long waits;

  private volatile long recentSize;

  /** Whether large reservations must wait. Written while holding the lock. */
  private volatile boolean isFull;

  public MemoryBudget(long bytesMax) {
    this.bytesMax = bytesMax;
    this.largeBytesMax = bytesMax - bytesMax / 4;
    this.overdraftMax = bytesMax / 4;
  }

  /** Opens an empty reservation, which the caller must close. All these reservations have the same owner. */
  public Reservation open() {
    return open(this);
  }

  /** Like {@link #open()}, for an owner, such as a connection, that shouldn't wait for the whole backlog of another. */
  public Reservation open(Object owner) {
    return new Reservation(owner);
  }

  /**
   * Returns a memory limit of the bytes that are free now, including the overdraft. For results that are created first, and
   * {@linkplain Reservation#tryOverdraw reserved} afterwards.
   */
  public synchronized ResultMemory spare() {
    return ResultMemory.of(
        Math.min(MESSAGE_BYTES_MAX, Math.max(0, bytesMax - used) + overdraftMax - overdraft));
  }

  /** Whether the budget is full, and more than half of the overdraft is in use. */
  public boolean isOverdrawn() {
    return isFull && overdraft() > overdraftMax / 2;
  }

  private synchronized long overdraft() {
    return overdraft;
  }

  public long bytesMax() {
    return bytesMax;
  }

  /** The most memory that a single message can get. */
  public long messageBytesMax() {
    return Math.min(bytesMax, MESSAGE_BYTES_MAX);
  }

  /** The reserved bytes. May exceed the budget, because some memory can be measured only after its allocation. */
  public synchronized long used() {
    return used;
  }

  /** Records the final size of a large reservation, as an estimate for the next ones. */
  void recordSize(long bytes) {
    if (!isSmall(bytes) && bytes != recentSize) {
      recentSize = bytes;
    }
  }

  /** The size of a recent large reservation; 0 if there was none. */
  long recentSize() {
    return recentSize;
  }

  /** Whether large reservations must wait. */
  public boolean isFull() {
    return isFull;
  }

  /** The number of reservations that wait for memory. */
  public synchronized int waiting() {
    return waitingSmall.size() + waitingLarge.size();
  }

  /** The number of times that a reservation had to wait. */
  public synchronized long waits() {
    return waits;
  }

  /** The memory of a call or connection. The owner must close the reservation when it no longer uses the memory. */
  public final class Reservation implements AutoCloseable {
    private final Object owner;

    // The following fields are guarded by the budget.
    private long bytes;
    private long overdrawn;
    private long requested;
    private @Nullable CompletableFuture<Void> granted;
    private boolean isClosed;

    private Reservation(Object owner) {
      this.owner = owner;
    }

    /**
     * Returns whether fewer than {@code waitingMax} reservations wait. Another quarter of that number is for the first
     * large reservation of each owner, so that one owner can't take all places.
     */
    public boolean mayWait(long total, int waitingMax) {
      synchronized (MemoryBudget.this) {
        return waiting() < waitingMax
            || (!isSmall(total)
                && !waitingLarge.hasOwner(owner)
                && waitingLarge.owners() <= waitingMax / 4);
      }
    }

    /** Extends the reservation to this size. Returns false if there is no room or another reservation is waiting. */
    public boolean tryExtend(long total) {
      synchronized (MemoryBudget.this) {
        if (isClosed) {
          return false;
        }
        if (Math.min(total, bytesMax) <= bytes) {
          return true;
        }
        boolean othersWait = !(isSmall(total) ? waitingSmall : waitingLarge).isEmpty();
        if (othersWait || !hasRoom(this, total)) {
          return false;
        }
        resize(total);
        updateIsFull();
        return true;
      }
    }

    /**
     * Sets the size of an empty reservation ahead of all waiting ones. Takes free memory, and the rest from the overdraft,
     * which other reservations can't use up. Returns false if both together are too small.
     */
    boolean tryOverdraw(long total) {
      synchronized (MemoryBudget.this) {
        long missing = Math.max(0, total - Math.max(0, bytesMax - used));
        if (isClosed || overdraft + missing > overdraftMax) {
          return false;
        }
        resize(total);
        setOverdrawn(missing);
        updateIsFull();
        return true;
      }
    }

    /**
     * Releases the reserved memory and requests another amount. The future completes when this amount is reserved. It
     * never completes if the reservation is closed first. Must not be called while an earlier request is pending.
     */
    public CompletableFuture<Void> exchange(long total) {
      CompletableFuture<Void> future = new CompletableFuture<>();
      List<CompletableFuture<Void>> ready;
      synchronized (MemoryBudget.this) {
        if (isClosed) {
          return future;
        }
        resize(0);
        requested = Math.min(total, bytesMax);
        granted = future;
        (isSmall(requested) ? waitingSmall : waitingLarge).add(owner, this, requested);
        ready = grant();
        if (!future.isDone() && !ready.contains(future)) {
          waits++;
        }
      }
      complete(ready);
      return future;
    }

    /** Sets the reserved size without waiting, for memory that is already allocated or was released. */
    public void set(long total) {
      List<CompletableFuture<Void>> ready;
      synchronized (MemoryBudget.this) {
        if (isClosed || total == bytes) {
          return;
        }
        resize(total);
        ready = grant();
      }
      complete(ready);
    }

    private void resize(long total) {
      if (overdrawn > 0 && total < bytes) {
        setOverdrawn(Math.max(0, overdrawn - (bytes - total)));
      }
      used += total - bytes;
      bytes = total;
    }

    private void setOverdrawn(long total) {
      overdraft += total - overdrawn;
      overdrawn = total;
    }

    /** Releases the memory and withdraws a pending request. Idempotent. */
    @Override
    public void close() {
      List<CompletableFuture<Void>> ready;
      synchronized (MemoryBudget.this) {
        if (isClosed) {
          return;
        }
        isClosed = true;
        resize(0);
        waitingSmall.remove(owner, this);
        waitingLarge.remove(owner, this);
        ready = grant();
      }
      complete(ready);
    }
  }

  private static boolean isSmall(long bytes) {
    return bytes <= SMALL_BYTES;
  }

  /**
   * Returns whether a reservation can have this size. A reservation that exceeds {@link #largeBytesMax} needs only that
   * many free bytes, because it might otherwise never be granted.
   */
  private boolean hasRoom(Reservation reservation, long total) {
    long limit = isSmall(total) || total > largeBytesMax ? bytesMax : largeBytesMax;
    return used - reservation.bytes + Math.min(total, largeBytesMax) <= limit;
  }

  private void updateIsFull() {
    boolean isNowFull = used >= largeBytesMax || !waitingLarge.isEmpty();
    if (isNowFull != isFull) {
      isFull = isNowFull;
    }
  }

  /** Grants pending requests while there is room. Returns the futures to complete after the lock is released. */
  private List<CompletableFuture<Void>> grant() {
    if (waitingSmall.isEmpty() && waitingLarge.isEmpty()) {
      updateIsFull();
      return List.of();
    }
    List<CompletableFuture<Void>> ready = new ArrayList<>();
    grant(waitingSmall, ready);
    grant(waitingLarge, ready);
    updateIsFull();
    return ready;
  }

  private void grant(ReservationQueue<Reservation> waiting, List<CompletableFuture<Void>> ready) {
    while (!waiting.isEmpty()) {
      Reservation next = waiting.first();
      if (!hasRoom(next, next.requested)) {
        return;
      }
      waiting.removeFirst();
      next.resize(next.requested);
      CompletableFuture<Void> future = next.granted;
      next.granted = null;
      if (future != null) {
        ready.add(future);
      }
    }
  }

  private static void complete(List<CompletableFuture<Void>> ready) {
    ready.forEach(future -> future.complete(null));
  }
}
