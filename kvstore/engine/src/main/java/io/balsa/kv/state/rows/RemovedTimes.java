package io.balsa.kv.state.rows;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Keeps the timestamps of a few compacted revisions, which show where a clock was wrong. These are the last compacted revision,
 * the revision before each backward step of the clock, and between such steps the revision before the largest forward jump. Not
 * thread-safe.
 */
public final class RemovedTimes {
  private static final int POINTS_MAX = 32;

  private final NavigableMap<Long, Long> times = new TreeMap<>();

  /** The revision before the clock's largest forward jump since its last step back, and the size of this jump. */
  private long beforeJump;

  private long jumpMillis;

  /** Adds the next revision. Ignores one that has no time, or was added before. */
  public void add(long revision, long timeMillis) {
    Map.Entry<Long, Long> last = times.lastEntry();
    if (timeMillis == 0 || (last != null && revision <= last.getKey())) {
      return;
    } else if (last == null || timeMillis < last.getValue()) {
      beforeJump = revision;
      jumpMillis = 0;
    } else if (last.getKey() == beforeJump || timeMillis - last.getValue() > jumpMillis) {
      times.subMap(beforeJump, last.getKey()).clear();
      beforeJump = last.getKey();
      jumpMillis = timeMillis - last.getValue();
    } else {
      times.pollLastEntry();
    }
    times.put(revision, timeMillis);
    while (times.size() > POINTS_MAX) {
      times.pollFirstEntry();
    }
  }

  /** Returns a copy of the times, by revision. */
  public NavigableMap<Long, Long> toMap() {
    return new TreeMap<>(times);
  }

  int sizeBytes() {
    return 2 * Long.BYTES * (1 + times.size());
  }

  void writeTo(ByteBuffer out) {
    out.putLong(beforeJump).putLong(jumpMillis);
    times.forEach((revision, timeMillis) -> out.putLong(revision).putLong(timeMillis));
  }

  /** Decodes the timestamps from the rest of a buffer, which may be empty. */
  static RemovedTimes read(ByteBuffer in) {
    RemovedTimes result = new RemovedTimes();
    if (in.hasRemaining()) {
      result.beforeJump = in.getLong();
      result.jumpMillis = in.getLong();
    }
    while (in.hasRemaining()) {
      result.times.put(in.getLong(), in.getLong());
    }
    return result;
  }
}
