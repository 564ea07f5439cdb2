package io.balsa.kv.state.history;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.Event.EventType;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.history.EventFilter.Selection;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.raft.model.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the published history in log order. */
public final class HistoryReader implements EventSource {
  /** The maximum size of the rows that a read skips, so that a search for rare events doesn't occupy the thread. */
  private static final long SKIPPED_BYTES_MAX = 16 << 20;

  private final StatePublisher publisher;
  private final boolean mayReadDisk;

  public HistoryReader(StatePublisher publisher) {
    this(publisher, true);
  }

  private HistoryReader(StatePublisher publisher, boolean mayReadDisk) {
    this.publisher = publisher;
    this.mayReadDisk = mayReadDisk;
  }

  @Override
  public EventSource inMemory() {
    return new HistoryReader(publisher, false);
  }

  private MvccReader readerOf(PublishedState now) {
    return mayReadDisk ? now.reader() : now.memoryReader();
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
      HistoryPosition from, long throughRevision, EventFilter filter, int rowsMax, long bytesMax) {
    if (rowsMax < 1) {
      throw new IllegalArgumentException("rowsMax must be positive: " + rowsMax);
    }
    return publisher.read(
        now -> new Scan(readerOf(now), filter, bytesMax).read(from, throughRevision, rowsMax));
  }

  @Override
  public @Nullable KeyValue readVersion(HistoryPosition position) {
    byte[] key = Tables.log(position.revision(), position.sub());
    // Bypass the cache. Watchers read superseded versions, which would only evict current ones.
    byte[] row = publisher.read(now -> readerOf(now).rows().uncachedGet(key));
    return row == null ? null : EventRow.decode(row).toKeyValue(position.revision());
  }

  @Override
  public void keepValue(KeyValue written, int sub) {
    HistoryPosition position = new HistoryPosition(written.getModRevision(), sub);
    publisher.versionCache().keep(Tables.latest(written.getKey()), position, written.getValue());
  }

  private static final class Scan {
    private final MvccReader reader;
    private final EventFilter filter;
    private final long bytesMax;
    private final List<Event> events = new ArrayList<>();
    private long bytes;
    private long skippedBytes;

    Scan(MvccReader reader, EventFilter filter, long bytesMax) {
      this.reader = reader;
      this.filter = filter;
      this.bytesMax = bytesMax;
    }

    HistoryBatch read(HistoryPosition from, long throughRevision, int rowsMax) {

      if (from.revision() < reader.compacted()) {
        throw new HistoryCompactedException(from.revision(), reader.compacted());
      }
      long last = Math.min(throughRevision, reader.revision());
      if (from.revision() > last) {
        return new HistoryBatch(events, from);
      }
      Span span = Tables.log(Math.max(1, from.revision()), from.sub(), last);
      try (StoreCursor cursor = reader.rows().cursor(span.fromKey(), span.toKey(), Direction.UP)) {
        for (int rows = 0; cursor.next(); rows++) {
          HistoryPosition at = Tables.logPosition(cursor.key());
          boolean isFull = rows >= rowsMax || skippedBytes >= SKIPPED_BYTES_MAX;
          if (isFull || !tryAdd(cursor.value(), at)) {
            return at.revision() == from.revision()
                ? new HistoryBatch(events, at)
                : endBefore(at.revision());
          }
        }
      }
      return new HistoryBatch(events, HistoryPosition.startOf(last + 1));
    }

    private HistoryBatch endBefore(long revision) {
      events.removeIf(event -> event.getKv().getModRevision() == revision);
      return new HistoryBatch(events, HistoryPosition.startOf(revision));
    }

    /** Adds an event to the batch if the filter selects it. Returns false if it is selected, but doesn't fit. */
    private boolean tryAdd(byte[] encoded, HistoryPosition at) {
      EventRow row = EventRow.decode(encoded);
      EventType type = row.isDelete() ? EventType.DELETE : EventType.PUT;
      Selection selection = filter.select(Bytes.wrap(row.key().toByteArray()), type);
      if (selection == Selection.NONE) {
        skippedBytes += encoded.length;
        return true;
      }
      boolean withPrev = selection == Selection.EVENT_WITH_PREV_KV;
      Event event = toEvent(row, at.revision(), withPrev);
      if (withPrev && row.value().size() > VersionRow.SMALL_VALUE_BYTES_MAX) {
        // Cache this value as the prev_kv of the key's next event. If that had to be read from the
        // disk, the watcher would fall behind again.
        reader.cache().keep(Tables.latest(row.key()), at, row.value());
      }
      bytes += RevisionEvents.sizeOf(event);
      return (events.isEmpty() || bytes <= bytesMax) && events.add(event);
    }

    /**
     * Converts a row to an event. Events of the compacted revision get no {@code prev_kv}, because the previous versions may have
     * been removed.
     */
    private Event toEvent(EventRow row, long revision, boolean withPrev) {
      Event.Builder event = row.toEvent(revision);
      if (withPrev && revision > reader.compacted()) {
        KeyValue replaced = reader.prevKv(row, revision);
        if (replaced != null) {
          event.setPrevKv(replaced);
        }
      }
      return event.build();
    }
  }
}
