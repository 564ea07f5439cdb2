package io.balsa.raft.archive;

import io.balsa.raft.model.Entry;
import java.time.Instant;

/**
 * The index and {@linkplain Entry#timeMillis time} of an entry. It also serves as the limit of a restore, which gives either an
 * index or a time.
 */
public record LogPoint(long index, long timeMillis) {
  /** The limit that includes all entries. */
  public static final LogPoint LATEST = new LogPoint(Long.MAX_VALUE, Long.MAX_VALUE);

  public static LogPoint ofIndex(long index) {
    return new LogPoint(index, Long.MAX_VALUE);
  }

  public static LogPoint ofTime(long timeMillis) {
    return new LogPoint(Long.MAX_VALUE, timeMillis);
  }

  public static LogPoint of(Entry entry) {
    return new LogPoint(entry.index(), entry.timeMillis());
  }

  @Override
  public String toString() {
    return Instant.ofEpochMilli(timeMillis) + " (index " + index + ")";
  }
}
