package io.balsa.kv.watch;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import java.time.Duration;

/**
 * The settings of the watch hub. Immutable.
 *
 * @param historyRowsMax the maximum number of events that one read of the history visits
 * @param responseBytesMax the heap size of the events at which a response is full; it still has at least one revision
 * @param fragmentBytes the size from which a response is split into fragments, for watchers that support them
 * @param streamBufferBytesMax the maximum size of the responses buffered for a client; watchers whose live events don't
 *     fit into the buffer receive them from the history later
 * @param liveQueueBytesMax the maximum size of the live events that are queued for the hub; if it is exceeded, the hub
 *     reads the events from the history
 * @param progressInterval the interval of progress notifications for idle watchers that requested them
 */
public record WatchConfig(
    int historyRowsMax,
    long responseBytesMax,
    long fragmentBytes,
    long streamBufferBytesMax,
    long liveQueueBytesMax,
    Duration progressInterval) {
  private static final long KIB = 1024;
  private static final long MIB = 1024 * KIB;

  public static final WatchConfig DEFAULT =
      of(MemoryPlan.DEFAULT, 1536 * KIB, Duration.ofMinutes(10));

  public WatchConfig {
    positive(historyRowsMax, "historyRowsMax");
    positive(responseBytesMax, "responseBytesMax");
    positive(fragmentBytes, "fragmentBytes");
    positive(streamBufferBytesMax, "streamBufferBytesMax");
    positive(liveQueueBytesMax, "liveQueueBytesMax");
    positive(progressInterval.toNanos(), "progressInterval");
  }

  /** Returns the settings for a memory plan. As in etcd, a fragment may be 512 KiB larger than a request. */
  public static WatchConfig of(MemoryPlan memory, long requestBytesMax, Duration progressInterval) {
    return new WatchConfig(
        /* historyRowsMax= */ 20_000,
        /* responseBytesMax= */ MIB,
        /* fragmentBytes= */ requestBytesMax + 512 * KIB,
        /* streamBufferBytesMax= */ MIB,
        memory.bytes(Part.WATCH_QUEUE),
        progressInterval);
  }

  /** Returns the maximum heap size of the events that the hub collects for all synced watchers. */
  long pendingBytesMax() {
    return 2 * responseBytesMax + liveQueueBytesMax / 2;
  }

  private static void positive(long value, String name) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be greater than 0, not " + value);
    }
  }
}
