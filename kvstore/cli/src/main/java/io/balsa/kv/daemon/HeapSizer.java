package io.balsa.kv.daemon;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Sizes the old generation by the live data, and the young generation by the load (decision 52). Confined to its own thread.
 *
 * <p>The serial collector resizes the heap only in a full collection, which JDK 25 delays until the heap has reached its maximum.
 * This class therefore decides when to collect.
 */
final class HeapSizer implements Runnable {
  /** A heap with two generations. */
  interface Heap {
    /** The number of young collections since the start. */
    long youngCollections();

    /** The used part of the old generation, including garbage. */
    long oldBytes();

    /** Collects the whole heap. Afterwards, the young generation has its maximum size if the member is busy. */
    void collect(boolean isBusy);
  }

  static final long PERIOD_SECONDS = 1;

  /** A member becomes busy with this number of young collections in one period, and quiet with fewer in {@link #QUIET_PERIODS}. */
  static final int BUSY_COLLECTIONS = 4;

  static final int QUIET_PERIODS = 20;

  /** The minimum time between two collections that only save memory, as a multiple of the duration of the first one. */
  static final int PAUSE_FACTOR = 200;

  /** A large heap is collected again after this time, because its data may no longer be live. */
  static final Duration RETRY_INTERVAL = Duration.ofMinutes(5);

  /** A lack of CPU time postpones a collection that only saves memory by this time. */
  static final Duration STARVED_DELAY = Duration.ofSeconds(20);

  /**
   * The default {@linkplain io.balsa.kv.server.config.JvmHeap#baseBytes part of the heap that sizes the caches}, and the largest
   * for which this class is used. With larger caches, each collection could take as long as an election timeout.
   */
  static final long BASE_BYTES_MAX = 512L << 20;

  private static final long LARGE_BYTES = 32 << 20;

  /** The old generation is collected when it has grown by half, and at least by this size. */
  private static final long QUIET_GROWTH_BYTES = 4 << 20;

  private static final long BUSY_GROWTH_BYTES = 24 << 20;

  /** The live heap data of a new member, which is assumed until the first full collection. */
  private static final long IDLE_BYTES = 8 << 20;

  private final Heap heap;
  private final LongSupplier nanoClock;
  private final BooleanSupplier isStarved;

  /**
   * Whether the member is under load. Initially true, so that the pause for enlarging the heap falls into the start, before the
   * member catches up and its clients reconnect.
   */
  private boolean isBusy = true;

  private long youngCollections;
  private int periods;
  private long postponedUntil;

  // These fields describe the last full collection.
  private boolean wasBusy;
  private long liveBytes = IDLE_BYTES;
  private long collectedAt;
  private long pauseNanos;

  /** @param isStarved returns whether the process lacks CPU time; may be expensive */
  HeapSizer(Heap heap, LongSupplier nanoClock, BooleanSupplier isStarved) {
    this.heap = heap;
    this.nanoClock = nanoClock;
    this.isStarved = isStarved;
    this.youngCollections = heap.youngCollections();
    this.collectedAt = nanoClock.getAsLong();
    this.postponedUntil = collectedAt;
  }

  @Override
  public void run() {
    measureLoad();
    long elapsed = nanoClock.getAsLong() - collectedAt;
    if ((isBusy && !wasBusy)
        || hasOutgrownBase()
        || (elapsed >= PAUSE_FACTOR * pauseNanos && canShrink(elapsed) && canAffordPause())) {
      long start = nanoClock.getAsLong();
      heap.collect(isBusy);
      wasBusy = isBusy;
      liveBytes = heap.oldBytes();
      collectedAt = nanoClock.getAsLong();
      pauseNanos = collectedAt - start;
    }
  }

  private void measureLoad() {
    if (!isBusy || ++periods % QUIET_PERIODS == 0) {
      long before = youngCollections;
      youngCollections = heap.youngCollections();
      isBusy = youngCollections - before >= BUSY_COLLECTIONS;
    }
  }

  /**
   * Returns whether the old generation exceeds both {@link #BASE_BYTES_MAX} and twice the live data. It is then collected,
   * however long that takes.
   */
  private boolean hasOutgrownBase() {
    return heap.oldBytes() > Math.max(BASE_BYTES_MAX, 2 * liveBytes);
  }

  /**
   * Returns false for a while after the process has lacked CPU time. With a tenth of a processor, even a small heap's collection
   * would outlast the election timeout.
   */
  private boolean canAffordPause() {
    long now = nanoClock.getAsLong();
    if (now - postponedUntil >= 0 && isStarved.getAsBoolean()) {
      postponedUntil = now + STARVED_DELAY.toNanos();
    }
    return now - postponedUntil >= 0;
  }

  private boolean canShrink(long elapsedNanos) {
    long growthMax = Math.max(liveBytes / 2, isBusy ? BUSY_GROWTH_BYTES : QUIET_GROWTH_BYTES);
    return (wasBusy && !isBusy)
        || heap.oldBytes() - liveBytes > growthMax
        || (liveBytes > LARGE_BYTES && elapsedNanos >= RETRY_INTERVAL.toNanos());
  }
}
