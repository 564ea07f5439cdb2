package io.balsa.kv.daemon;

import io.balsa.kv.server.config.JvmHeap;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Keeps the server's heap close to the size of its live data. Confined to its own thread.
 *
 * <p>The serial collector of JDK 25 enlarges the old generation up to its maximum before it collects it, and every JDK shrinks
 * the heap only after such a collection. A member with 20 MB of live data would therefore occupy its whole heap (decision 15).
 */
final class HeapTrimmer implements Runnable {
  static final long PERIOD_SECONDS = 5;

  /** The default size. Larger heaps are left alone, because their collection could take as long as an election timeout. */
  private static final long HEAP_BYTES_MAX = 512L << 20;

  /** The heap is collected when it has grown by this factor. */
  private static final double GROWTH_MAX = 1.5;

  /** The minimum time between two collections, as a multiple of the duration of the first one. */
  static final int PAUSE_FACTOR = 500;

  /** A heap that remains large is collected again after this time, because its data may no longer be live. */
  static final Duration RETRY_INTERVAL = Duration.ofMinutes(5);

  private final LongSupplier heapBytes;
  private final Runnable collector;
  private final LongSupplier nanoClock;
  private final long initialBytes;
  private long trimmedBytes;
  private long trimmedAt;
  private long pauseNanos;

  /**
   * @param heapBytes returns the current size of the heap, including its free space
   * @param collector collects the whole heap
   */
  HeapTrimmer(LongSupplier heapBytes, Runnable collector, LongSupplier nanoClock) {
    this.heapBytes = heapBytes;
    this.collector = collector;
    this.nanoClock = nanoClock;
    this.initialBytes = heapBytes.getAsLong();
    this.trimmedBytes = initialBytes;
    this.trimmedAt = nanoClock.getAsLong();
  }

  /** Returns no trimmer if the heap is large or can't grow. */
  static Optional<HeapTrimmer> ofJvm() {
    Runtime runtime = Runtime.getRuntime();
    if (JvmHeap.bytesMax() > HEAP_BYTES_MAX
        || runtime.totalMemory() * GROWTH_MAX >= JvmHeap.bytesMax()) {
      return Optional.empty();
    }
    return Optional.of(new HeapTrimmer(runtime::totalMemory, System::gc, System::nanoTime));
  }

  @Override
  public void run() {
    long start = nanoClock.getAsLong();
    long elapsed = start - trimmedAt;
    boolean isRetry = elapsed >= RETRY_INTERVAL.toNanos();
    boolean isLarge = heapBytes.getAsLong() > GROWTH_MAX * (isRetry ? initialBytes : trimmedBytes);
    if (isLarge && elapsed >= PAUSE_FACTOR * pauseNanos) {
      collector.run();
      trimmedAt = nanoClock.getAsLong();
      pauseNanos = trimmedAt - start;
      trimmedBytes = heapBytes.getAsLong();
    }
  }
}
