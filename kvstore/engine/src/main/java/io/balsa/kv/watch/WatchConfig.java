package io.balsa.kv.watch;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import java.time.Duration;

/**
 * The settings of the watch hub. Immutable.
 *
 * @param historyRevisionsMax the maximum number of revisions in one response, because the objects of small events occupy
 *     much more memory than their encoded size
 * @param responseBytesMax the size limit of a response, which ends with the revision that reaches this size
 * @param fragmentBytes the size from which a response is split into fragments, for watchers that support them
 * @param streamBufferBytesMax the maximum size of the responses buffered for a client; watchers whose live events don't
 *     fit into the buffer receive them from the history later
 * @param liveQueueBytesMax the maximum size of the live events that are queued for the hub; if it is exceeded, the hub
 *     reads the events from the history
 * @param progressInterval the interval of progress notifications for idle watchers that requested them
 */
public record WatchConfig(
    int historyRevisionsMax,
    long responseBytesMax,
    long fragmentBytes,
    long streamBufferBytesMax,
    long liveQueueBytesMax,
    Duration progressInterval) {
  private static final long KIB = 1024;
  private static final long MIB = 1024 * KIB;

  public static final WatchConfig DEFAULT = of(MemoryPlan.DEFAULT);

  public WatchConfig {
    positive(historyRevisionsMax, "historyRevisionsMax");
    positive(responseBytesMax, "responseBytesMax");
    positive(fragmentBytes, "fragmentBytes");
    positive(streamBufferBytesMax, "streamBufferBytesMax");
    positive(liveQueueBytesMax, "liveQueueBytesMax");
    positive(progressInterval.toNanos(), "progressInterval");
  }

  public static WatchConfig of(MemoryPlan memory) {
    return new WatchConfig(
        2000, MIB, 2 * MIB, MIB, memory.bytes(Part.WATCH_QUEUE), Duration.ofMinutes(10));
  }

  private static void positive(long value, String name) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be greater than 0, not " + value);
    }
  }

  /** Sets the fragment size as in etcd: the maximum request size plus 512 KiB. */
  public WatchConfig withMaxRequestBytes(long maxRequestBytes) {
    return new WatchConfig(
        historyRevisionsMax,
        responseBytesMax,
        maxRequestBytes + 512 * KIB,
        streamBufferBytesMax,
        liveQueueBytesMax,
        progressInterval);
  }

  public WatchConfig withProgressInterval(Duration interval) {
    return new WatchConfig(
        historyRevisionsMax,
        responseBytesMax,
        fragmentBytes,
        streamBufferBytesMax,
        liveQueueBytesMax,
        interval);
  }
}
