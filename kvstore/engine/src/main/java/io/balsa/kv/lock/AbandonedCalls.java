package io.balsa.kv.lock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of the lock calls that have ended, but still have to leave their queue. No other limit counts them, and
 * they accumulate while this member can't apply commands. Thread-safe.
 */
final class AbandonedCalls {
  private static final int CALL_BYTES = 1024;

  /**
   * The number of copies of its request that an abandoned call keeps in memory: in the request itself, in its claim on the lock's
   * key, and in the command that withdraws the claim.
   */
  private static final int COPIES = 4;

  private final long bytesMax;
  private final AtomicLong bytes = new AtomicLong();

  AbandonedCalls(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Whether new calls must be refused. */
  boolean isFull() {
    return bytes.get() >= bytesMax;
  }

  void add(long requestBytes, CompletableFuture<Void> cleanedUp) {
    long size = CALL_BYTES + COPIES * requestBytes;
    bytes.addAndGet(size);
    var _ = cleanedUp.thenRun(() -> bytes.addAndGet(-size));
  }
}
