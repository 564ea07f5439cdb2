package io.balsa.kv.state.mvcc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import java.util.Optional;

/** Reads the times and users of revisions from their events. Stateless. */
public final class RevisionStamps {
  private record Stamped(long revision, Stamp stamp) {}

  private RevisionStamps() {}

  static Stamp of(long revision, MvccReader reader) {
    return first(revision, revision, reader).map(Stamped::stamp).orElse(Stamp.NONE);
  }

  /** Finds the last revision up to a time by binary search. Fails with COMPACTED unless its stamp proves the result. */
  public static long revisionAt(long timeMillis, MvccReader reader) {
    long low = Math.max(1, reader.compacted());
    long high = reader.revision();
    long found = 1;
    boolean isProven = low == 1;
    while (low <= high) {
      long middle = (low + high) >>> 1;
      Stamped next = first(middle, high, reader).orElse(null);
      if (next == null || next.stamp().timeMillis() > Math.max(0, timeMillis)) {
        high = middle - 1;
      } else {
        found = next.revision();
        isProven = next.stamp().timeMillis() != 0;
        low = found + 1;
      }
    }
    if (!isProven) {
      throw KvError.COMPACTED.exception();
    }
    return found;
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
