package io.balsa.kv.state.history;

import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.raft.model.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the published history in log order. */
public final class HistoryReader implements EventSource {
  /** The maximum number of rows per read, so that a search for rare events doesn't occupy the thread for long. */
  private static final int SCANNED_ROWS_MAX = 20_000;

  private final StatePublisher publisher;

  public HistoryReader(StatePublisher publisher) {
    this.publisher = publisher;
  }

  @Override
  public long currentRevision() {
    return publisher.state().revision();
  }

  @Override
  public long compactedRevision() {
    return publisher.state().compacted();
  }

  @Override
  public AuthState auth() {
    return publisher.auth();
  }

  @Override
  public HistoryBatch read(
      long fromRevision, KeyRange range, boolean withPrev, int revisionsMax, long bytesMax) {
    if (revisionsMax < 1) {
      throw new IllegalArgumentException("revisionsMax must be positive: " + revisionsMax);
    }
    return publisher.read(
        now -> new Scan(now, range, withPrev).read(fromRevision, revisionsMax, bytesMax));
  }

  @Override
  public @Nullable KeyValue readVersion(HistoryPosition position) {
    byte[] key = Tables.log(position.revision(), position.sub());
    // Watchers need superseded versions, which would only evict current ones from the cache.
    byte[] row = publisher.read(now -> now.snapshot().uncachedGet(key));
    return row == null ? null : EventRow.decode(row).toKeyValue(position.revision());
  }

  @Override
  public void keepValue(KeyValue written, int sub) {
    HistoryPosition position = new HistoryPosition(written.getModRevision(), sub);
    publisher.versionCache().keep(Tables.latest(written.getKey()), position, written.getValue());
  }

  private static final class Scan {
    private final PublishedState now;
    private final KeyRange range;
    private final boolean withPrev;
    private final List<RevisionEvents> revisions = new ArrayList<>();
    private List<Event> events = new ArrayList<>();
    private long revision;
    private long bytes;
    private int rows;

    Scan(PublishedState now, KeyRange range, boolean withPrev) {
      this.now = now;
      this.range = range;
      this.withPrev = withPrev;
    }

    HistoryBatch read(long fromRevision, int revisionsMax, long bytesMax) {
      AppliedStateRow state = now.state();
      if (fromRevision < state.compacted()) {
        throw new HistoryCompactedException(fromRevision, state.compacted());
      }
      Span span = Tables.log(Math.max(1, fromRevision), 0, state.revision());
      try (StoreCursor cursor = now.snapshot().cursor(span.fromKey(), span.toKey(), Direction.UP)) {
        while (cursor.next()) {
          long next = Tables.logRevision(cursor.key());
          if (next != revision) {
            finishRevision();
            if (revisions.size() >= revisionsMax || bytes >= bytesMax || rows >= SCANNED_ROWS_MAX) {
              return new HistoryBatch(revisions, next);
            }
            revision = next;
          }
          add(cursor);
        }
      }
      finishRevision();
      return new HistoryBatch(revisions, Math.max(fromRevision, state.revision() + 1));
    }

    private void add(StoreCursor cursor) {
      rows++;
      EventRow row = EventRow.decode(cursor.value());
      if (range.contains(Bytes.wrap(row.key().toByteArray()))) {
        events.add(toEvent(row));
        bytes += row.key().size() + row.value().size();
      }
    }

    /** Events of the compacted revision have no {@code prev_kv}: the previous versions may have been removed. */
    private Event toEvent(EventRow row) {
      Event.Builder event = row.toEvent(revision);
      if (withPrev && revision > now.state().compacted()) {
        KeyValue replaced = now.reader().prevKv(row, revision);
        if (replaced != null) {
          bytes += replaced.getKey().size() + replaced.getValue().size();
          event.setPrevKv(replaced);
        }
      }
      return event.build();
    }

    private void finishRevision() {
      if (!events.isEmpty()) {
        revisions.add(new RevisionEvents(revision, events));
        events = new ArrayList<>();
      }
    }
  }
}
