package io.balsa.kv.state.mvcc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.RemovedHistoryRow;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import io.balsa.raft.model.Entry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;

/** Reads the times and users of revisions from their events. Stateless. */
public final class RevisionStamps {
  private static final int SAMPLES = 256;

  private record Stamped(long revision, Stamp stamp) {}

  private RevisionStamps() {}

  static Stamp of(long revision, MvccReader reader) {
    return first(revision, revision, reader).map(Stamped::stamp).orElse(Stamp.NONE);
  }

  /**
   * Finds the revisions directly before and after a time. Uses ever finer samples, because wrong clocks rule out a binary search.
   * Fails with COMPACTED unless the stored timestamps prove the result.
   *
   * @return points whose indexes are revisions. Without a point before the time, the store was still empty
   */
  public static LogTimes.Span locate(long timeMillis, long nowMillis, MvccReader reader) {
    // Start with the saved times of compacted revisions. The remaining history may begin while a
    // clock was behind, which only these earlier times reveal.
    RemovedHistoryRow removed = RemovedHistoryRow.load(reader.rows());
    NavigableMap<Long, Long> times = removed.times().toMap();
    // Ignore saved times in the future, or a clock that was far ahead would keep results ambiguous.
    if (timeMillis <= nowMillis) {
      times.values().removeIf(time -> time - Entry.SKEW_MILLIS > nowMillis);
    }
    // For each sampled revision, the lowest revision from which a search has found it. No event
    // lies between the two.
    Map<Long, Long> soughtFrom = new HashMap<>();
    long low = Math.max(1, removed.before());
    long high = reader.revision();
    while (true) {
      long step = Math.max(0, high - low) / SAMPLES + 1;
      for (long at = high; at >= low; at = at == low ? low - 1 : Math.max(low, at - step)) {
        Optional<Stamped> next = first(at, reader.revision(), reader);
        next.ifPresent(found -> times.put(found.revision(), found.stamp().timeMillis()));
        soughtFrom.merge(next.map(Stamped::revision).orElse(Long.MAX_VALUE), at, Math::min);
      }
      LogTimes.Span span = LogTimes.locate(stamped(times), timeMillis, nowMillis);
      long after = span.after().map(LogPoint::index).orElse(Long.MAX_VALUE);
      long before = span.before().map(LogPoint::index).orElse(0L);
      long unstamped =
          times.headMap(after).entrySet().stream()
              .filter(time -> time.getValue() == 0)
              .mapToLong(Map.Entry::getKey)
              .max()
              .orElse(0);
      long width = high - low;
      low = Math.max(low, Math.max(before, unstamped) + 1);
      high = Math.min(high, soughtFrom.getOrDefault(after, high + 1) - 1);
      if (step > 1 && high - low <= width / 2) {
        continue;
      } else if (unstamped > before || (reader.compacted() > 1 && before < reader.compacted())) {
        throw KvError.COMPACTED.exception();
      }
      return new LogTimes.Span(span.before(), span.after(), span.isResolved() && step == 1);
    }
  }

  private static List<LogPoint> stamped(NavigableMap<Long, Long> times) {
    return times.entrySet().stream()
        .filter(time -> time.getValue() != 0)
        .map(time -> new LogPoint(time.getKey(), time.getValue()))
        .toList();
  }

  /** Returns the first revision of a range that has an event. A restore can skip revisions. */
  private static Optional<Stamped> first(long from, long through, MvccReader reader) {
    Span span = Tables.log(from, 0, through);
    try (StoreCursor rows = reader.rows().cursor(span.fromKey(), span.toKey(), Direction.UP)) {
      return rows.next()
          ? Optional.of(new Stamped(Tables.logRevision(rows.key()), EventRow.stampAt(rows)))
          : Optional.empty();
    }
  }
}
