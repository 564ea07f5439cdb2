package io.balsa.examples.bench.kubernetes;

import io.balsa.examples.bench.measure.Latency;

/**
 * Measures the time from the start of a write until all watchers of its key have received the event. The response to the
 * writer may arrive before or after the events. Not thread-safe.
 */
final class EventDelays {
  /** More than the number of revisions between a write and its last event. A power of two. */
  private static final int SLOTS = 1 << 17;

  private final int watchers;
  private final Latency latency = new Latency();
  private final long[] revisions = new long[SLOTS];
  private final long[] starts = new long[SLOTS];
  private final long[] lastArrivals = new long[SLOTS];
  private final int[] arrivals = new int[SLOTS];

  /** @param watchers the number of watchers of each key */
  EventDelays(int watchers) {
    this.watchers = watchers;
  }

  Latency latency() {
    return latency;
  }

  /** @param start the time at which the write was sent, from {@link System#nanoTime} */
  void written(long revision, long start) {
    int slot = slot(revision);
    starts[slot] = start;
    recordIfComplete(slot);
  }

  void arrived(long revision) {
    int slot = slot(revision);
    arrivals[slot]++;
    lastArrivals[slot] = System.nanoTime();
    recordIfComplete(slot);
  }

  private int slot(long revision) {
    int slot = (int) revision & (SLOTS - 1);
    if (revisions[slot] != revision) {
      revisions[slot] = revision;
      starts[slot] = 0;
      arrivals[slot] = 0;
    }
    return slot;
  }

  private void recordIfComplete(int slot) {
    if (arrivals[slot] == watchers && starts[slot] != 0) {
      latency.record(lastArrivals[slot] - starts[slot]);
    }
  }
}
