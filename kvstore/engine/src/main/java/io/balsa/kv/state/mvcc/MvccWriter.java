package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.PagedRows;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.raft.invariant.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the changes that together form one revision, such as those of a transaction. The changes are numbered in the
 * order in which they are made. Confined to the apply thread.
 */
public final class MvccWriter {
  /** The approximate heap size of an event without its keys and values. */
  private static final long EVENT_OVERHEAD_BYTES = 256;

  private final BatchOverlay rows;

  /** The revision that is created if at least one key changes. */
  private final long newRevision;

  private final Stamp stamp;
  private final long compacted;
  private final long eventBytesMax;

  /** The events so far, in order; empty once their total size has exceeded {@link #eventBytesMax}. */
  private final List<Event> events = new ArrayList<>();

  /**
   * For each of the {@link #events}, the position of a {@code prev_kv} that wasn't read; see {@link
   * RevisionEvents#omittedPrevKvs}.
   */
  private final List<HistoryPosition> omittedPrevKvs = new ArrayList<>();

  private long eventBytes;
  private int changes;
  private int puts;
  private int creates;
  private int deletes;
  private long writtenBytes;

  /** @param eventBytesMax the maximum size of the events in memory; if they exceed it, listeners read the history */
  public MvccWriter(
      BatchOverlay rows, long currentRevision, long compacted, long eventBytesMax, Stamp stamp) {
    this.stamp = stamp;
    this.rows = rows;
    this.eventBytesMax = eventBytesMax;
    this.newRevision = currentRevision + 1;
    this.compacted = compacted;
  }

  /** Returns a reader that sees the changes made so far. Old revisions stay readable. */
  public MvccReader reader() {
    return MvccReader.applying(rows, revision(), compacted);
  }

  /** The new revision if a key has changed, otherwise the previous revision. */
  public long revision() {
    return changes == 0 ? newRevision - 1 : newRevision;
  }

  public boolean hasChanged() {
    return changes > 0;
  }

  /** The number of written keys. */
  public int puts() {
    return puts;
  }

  /** The number of written keys that didn't exist. */
  public int creates() {
    return creates;
  }

  /** The size of the rows that were added to the history. */
  public long writtenBytes() {
    return writtenBytes;
  }

  /** The number of deleted keys. */
  public int deletes() {
    return deletes;
  }

  /** Whether there are events to report. False if nothing has changed or the events are too large. */
  public boolean hasEvents() {
    return !events.isEmpty();
  }

  public RevisionEvents events() {
    return new RevisionEvents(newRevision, events, omittedPrevKvs);
  }

  public long eventBytes() {
    return events.isEmpty() ? 0 : eventBytes;
  }

  private boolean fitsInMemory() {
    return eventBytes <= eventBytesMax;
  }

  /** Writes a key. Returns the replaced version; null if the key didn't exist. */
  public @Nullable VersionRow put(ByteString key, ByteString value, long lease) {
    VersionRow prev = reader().latest(key);
    HistoryPosition position = nextPosition();
    VersionRow written =
        prev == null
            ? VersionRow.of(position, newRevision, 1, lease, value)
            : VersionRow.of(position, prev.create(), prev.version() + 1, lease, value);
    return put(key, value, written, prev);
  }

  private @Nullable VersionRow put(
      ByteString key, ByteString value, VersionRow written, @Nullable VersionRow prev) {
    puts++;
    creates += prev == null ? 1 : 0;
    EventRow event =
        append(
            EventRow.put(
                key, prev == null ? HistoryPosition.NONE : prev.position(), written, value),
            prev);
    byte[] row = Tables.latest(key);
    rows.put(row, written.encode());
    VersionRow replaced = withValue(prev, rows.versionCache().onPut(row, written, value));
    LeaseTable.move(rows, key, prev == null ? 0 : prev.lease(), written.lease());
    addEvent(event, replaced);
    return replaced;
  }

  private static @Nullable VersionRow withValue(
      @Nullable VersionRow version, @Nullable ByteString cached) {
    return version == null || cached == null ? version : version.withValue(cached);
  }

  /**
   * Writes an event of another store as the {@code sub}-th change of this revision. The create revision and the version
   * are those of the other store. They can't be derived from the previous version, because earlier events may have been
   * compacted there.
   *
   * @param isNew whether the key is known not to exist, which saves a lookup
   */
  public void replay(int sub, boolean isDelete, KeyValue event, boolean isNew) {
    Invariant.check(sub >= changes, "change %d of revision %d is repeated", sub, newRevision);
    changes = sub;
    ByteString key = event.getKey();
    if (key.isEmpty()) {
      addEvent(append(EventRow.revisionOnly(), null), null);
      return;
    }
    VersionRow prev = isNew ? null : reader().latest(key);
    if (!isDelete) {
      long create = event.getCreateRevision();
      ByteString value = event.getValue();
      put(
          key,
          value,
          VersionRow.of(nextPosition(), create, event.getVersion(), event.getLease(), value),
          prev);
    } else if (prev != null) {
      delete(key, prev);
    } else {
      addEvent(append(EventRow.delete(key, HistoryPosition.NONE), null), null);
    }
  }

  /** Deletes a range in key order, passes each key with its last version to {@code onDeleted}, and returns their number. */
  public long deleteRange(
      ByteString key, ByteString end, BiConsumer<ByteString, VersionRow> onDeleted) {
    int deletesBefore = deletes;
    if (end.isEmpty()) {
      VersionRow prev = reader().latest(key);
      if (prev != null) {
        onDeleted.accept(key, delete(key, prev));
      }
    } else {
      for (var row : PagedRows.of(rows, Tables.latest(key, end), Map::entry)) {
        ByteString next = Tables.latestKey(row.getKey());
        onDeleted.accept(next, delete(next, VersionRow.decode(row.getValue())));
      }
    }
    return deletes - deletesBefore;
  }

  /** Deletes the keys of a lease in key order. */
  public void deleteAttached(long lease) {
    for (ByteString key : LeaseTable.keys(rows, lease)) {
      long deleted = deleteRange(key, ByteString.EMPTY, (same, prev) -> {});
      Invariant.check(deleted == 1, "lease %x has a key that doesn't exist", lease);
    }
  }

  /** Returns the deleted version, with its value if that was cached. */
  private VersionRow delete(ByteString key, VersionRow prev) {
    deletes++;
    HistoryPosition position = nextPosition();
    EventRow event = append(EventRow.delete(key, prev.position()), prev);
    byte[] row = Tables.latest(key);
    rows.delete(row);
    ByteString cached = rows.versionCache().onDelete(row, position);
    VersionRow deleted = cached == null ? prev : prev.withValue(cached);
    LeaseTable.move(rows, key, prev.lease(), 0);
    addEvent(event, deleted);
    return deleted;
  }

  private HistoryPosition nextPosition() {
    return new HistoryPosition(newRevision, changes);
  }

  /** Adds an event to the history. Must precede the change of its key, which the undo log reverts by this event. */
  private EventRow append(EventRow event, @Nullable VersionRow prev) {
    HistoryPosition position = nextPosition();
    changes++;
    writtenBytes += event.rowBytes(stamp);
    EventRow stored = rows.putEvent(position, event, stamp);
    if (prev != null) {
      HistoryPosition at = prev.position();
      rows.effects()
          .add(
              Effect.REPLACED,
              at.revision(),
              at.sub(),
              prev.create(),
              prev.version(),
              prev.lease());
    }
    if (event.isIndexed() && prev != null) {
      rows.put(
          Tables.index(event.key(), position.revision(), position.sub()),
          prev.withoutInlineValue().encode());
    }
    return stored;
  }

  /**
   * Adds an event for the listeners. Doesn't read a replaced value from the store, because there may be no watcher that
   * needs it. If this revision changes the key a second time, however, {@code prev_kv} is always read.
   */
  private void addEvent(EventRow event, @Nullable VersionRow prev) {
    if (!fitsInMemory()) {
      return;
    }
    eventBytes += EVENT_OVERHEAD_BYTES + event.key().size() + event.value().size();
    KeyValue prevKv = null;
    HistoryPosition omitted = HistoryPosition.NONE;
    if (prev != null && prev.position().revision() == newRevision) {
      prevKv = reader().prevKv(event, newRevision);
    } else if (prev != null && prev.knownValue() != null) {
      prevKv = reader().keyValue(event.key(), prev);
    } else if (prev != null) {
      omitted = prev.position();
    }
    Event.Builder built = event.toEvent(newRevision);
    if (prevKv != null) {
      eventBytes += event.key().size() + prevKv.getValue().size();
      built.setPrevKv(prevKv);
    }
    if (fitsInMemory()) {
      events.add(built.build());
      omittedPrevKvs.add(omitted);
    } else {
      events.clear();
      omittedPrevKvs.clear();
    }
  }
}
