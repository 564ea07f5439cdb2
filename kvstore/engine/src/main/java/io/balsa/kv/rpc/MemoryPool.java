package io.balsa.kv.rpc;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The memory of connections, calls and watches, which lend to each other (decision 37). Clients keep these for any time, so an
 * {@link Account} refuses what doesn't fit, where a {@link MemoryBudget} would let it wait. Thread-safe.
 */
public record MemoryPool(Account connections, Account calls, Account watches) {
  /**
   * As the pool fills, it first refuses connections, then watches, and calls last, so connected clients keep working. Connections and
   * watches also have memory outside the pool, so a leak of one can't lock the other out. Calls never get more than their part, because each
   * can hold small messages that no budget counts.
   */
  public static MemoryPool of(MemoryPlan plan) {
    long ownConnections = plan.keptBytes(Part.CONNECTIONS);
    long ownWatches = plan.keptBytes(Part.WATCHES);
    long total = Stream.of(Part.CONNECTIONS, Part.CALLS, Part.WATCHES).mapToLong(plan::bytes).sum();
    long common = total - ownConnections - ownWatches;
    long forCalls = plan.keptBytes(Part.CALLS);
    long forConnected = forCalls + ownWatches / 2;
    AtomicLong free = new AtomicLong(common);
    return new MemoryPool(
        new Account(ownConnections, common - forConnected, free, forConnected),
        new Account(0, plan.bytes(Part.CALLS), free, 0),
        new Account(ownWatches, common - forCalls, free, forCalls));
  }

  /** Returns this pool with a fixed limit for watches. */
  public MemoryPool withWatchBytes(long bytesMax) {
    return new MemoryPool(connections, calls, Account.fixed(bytesMax));
  }

  /** One use of the memory. It may have some memory of its own, and borrows the rest from the pool. */
  public static final class Account {
    private final long ownBytes;
    private final long borrowedBytesMax;

    /** The memory of the pool that no account has borrowed. */
    private final AtomicLong free;

    /** The free memory that this account leaves to more urgent ones. */
    private final long headroomBytes;

    /** Guarded by this. */
    private long used;

    private Account(long ownBytes, long borrowedBytesMax, AtomicLong free, long headroomBytes) {
      this.ownBytes = ownBytes;
      this.borrowedBytesMax = borrowedBytesMax;
      this.free = free;
      this.headroomBytes = headroomBytes;
    }

    /** Returns an account that neither lends nor borrows. */
    public static Account fixed(long bytesMax) {
      return new Account(bytesMax, 0, new AtomicLong(), 0);
    }

    /** Takes memory, which the caller must {@link #release}. Returns false if too little is free. */
    public synchronized boolean tryTake(long bytes) {
      long loan = borrowed(used + bytes) - borrowed(used);
      if (used + bytes > bytesMax() || (loan > 0 && !tryBorrow(loan))) {
        return false;
      }
      used += bytes;
      return true;
    }

    private boolean tryBorrow(long bytes) {
      long needed = bytes + headroomBytes;
      return free.getAndUpdate(now -> now >= needed ? now - bytes : now) >= needed;
    }

    /** Takes memory even beyond the limit. The caller must have evicted something that will soon release as much. */
    public void takeInAdvance(long bytes) {
      add(bytes);
    }

    public void release(long bytes) {
      add(-bytes);
    }

    private synchronized void add(long bytes) {
      free.addAndGet(borrowed(used) - borrowed(used + bytes));
      used += bytes;
    }

    private long borrowed(long total) {
      return Math.max(0, total - ownBytes);
    }

    public synchronized long used() {
      return used;
    }

    /** The limit while no other account borrows. */
    public long bytesMax() {
      return ownBytes + borrowedBytesMax;
    }

    /** The limit, less what the other accounts have borrowed. */
    public synchronized long currentBytesMax() {
      return Math.min(
          bytesMax(), ownBytes + borrowed(used) + Math.max(0, free.get() - headroomBytes));
    }
  }
}
