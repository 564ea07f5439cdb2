package io.balsa.raft.testkit.world;

import java.util.Arrays;
import java.util.List;

/** The pending events, ordered by virtual time and then by their scheduling order. Not thread-safe. */
final class EventQueue {
  /*
   * A binary heap in parallel arrays. A run schedules tens of thousands of events, and a PriorityQueue would need an
   * object and several virtual calls for each of them.
   */
  private static final int INITIAL_CAPACITY = 256;

  private long[] times = new long[INITIAL_CAPACITY];
  private long[] sequences = new long[INITIAL_CAPACITY];
  private Runnable[] actions = new Runnable[INITIAL_CAPACITY];
  private int size;

  private long sequence;
  private long nowNanos;

  long now() {
    return nowNanos;
  }

  void after(long delayNanos, Runnable action) {
    if (size == times.length) {
      times = Arrays.copyOf(times, 2 * size);
      sequences = Arrays.copyOf(sequences, 2 * size);
      actions = Arrays.copyOf(actions, 2 * size);
    }
    long at = nowNanos + Math.max(0, Math.min(delayNanos, World.FOREVER));
    int hole = size++;
    // The new event has the highest sequence number, so it moves up only past later events.
    while (hole > 0 && at < times[(hole - 1) / 2]) {
      move((hole - 1) / 2, hole);
      hole = (hole - 1) / 2;
    }
    put(hole, at, sequence++, action);
  }

  /** Returns the pending events in an arbitrary but reproducible order. */
  List<Runnable> pending() {
    return List.of(Arrays.copyOf(actions, size));
  }

  /** Removes the first event, and advances the time to it. The queue must not be empty. */
  Runnable next() {
    nowNanos = times[0];
    Runnable first = actions[0];
    int last = --size;
    int hole = 0;
    int child = 1;
    while (child < last) {
      if (child + 1 < last && isBefore(child + 1, child)) {
        child++;
      }
      if (!isBefore(child, last)) {
        break;
      }
      move(child, hole);
      hole = child;
      child = 2 * hole + 1;
    }
    move(last, hole);
    actions[last] = null;
    return first;
  }

  private boolean isBefore(int one, int other) {
    return times[one] != times[other]
        ? times[one] < times[other]
        : sequences[one] < sequences[other];
  }

  private void move(int from, int to) {
    put(to, times[from], sequences[from], actions[from]);
  }

  private void put(int position, long time, long number, Runnable action) {
    times[position] = time;
    sequences[position] = number;
    actions[position] = action;
  }
}
