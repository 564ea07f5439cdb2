package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.Prefetcher;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys at any revision that isn't compacted. A reader of a published state is thread-safe if {@code rows} is
 * thread-safe.
 *
 * @param rows the rows to read. While a command is being applied, they include the command's writes so far
 * @param compacted the oldest readable revision
 * @param isApplying whether the reader belongs to the command that is being applied, instead of a published state
 */
public record MvccReader(
    OrderedReader rows, long revision, long compacted, VersionCache cache, boolean isApplying) {

  /** Creates a reader for the command that is being applied. */
  public static MvccReader applying(BatchOverlay rows, long revision, long compacted) {
    return new MvccReader(rows, revision, compacted, rows.versionCache(), true);
  }

  /** Returns the newest version of a key; null if the key doesn't exist. */
  public @Nullable VersionRow latest(ByteString key) {
    byte[] row = Tables.latest(key);
    VersionRow cached = isApplying ? cache.get(row) : null;
    if (cached != null) {
      return cached == VersionCache.ABSENT ? null : cached;
    }
    byte[] found = rows.get(row);
    VersionRow version = found == null ? null : VersionRow.decode(found);
    if (isApplying) {
      cache.put(row, version == null ? VersionCache.ABSENT : version);
    }
    return version;
  }

  /** Returns the value of one of a key's versions. */
  public ByteString value(ByteString key, VersionRow version) {
    ByteString value = version.knownValue();
    if (value == null) {
      value = cache.value(Tables.latest(key), version.position());
    }
    return value != null ? value : EventRow.read(rows, version.position()).value();
  }

  public KeyValue keyValue(ByteString key, VersionRow version) {
    return version.toKeyValue(key, value(key, version));
  }

  /** Returns the value of a key's newest version, and caches it for further requests of this key. */
  ByteString valueInDemand(ByteString key, VersionRow newest) {
    if (isApplying) {
      return value(key, newest);
    }
    byte[] row = Tables.latest(key);
    ByteString value = newest.knownValue();
    if (value == null) {
      // If the version cache has room for the value, bypass the store's cache, so that the value
      // isn't cached twice.
      value =
          cache.hasRoomFor(row)
              ? EventRow.readUncached(rows, newest.position()).value()
              : EventRow.read(rows, newest.position()).value();
    }
    cache.offer(row, newest, value, revision);
    return value;
  }

  public boolean hasLease(long id) {
    return isApplying ? LeaseTable.exists(rows, cache, id) : LeaseTable.exists(rows, id);
  }

  /** Iterates over the current keys of a range in either direction. */
  public VersionCursor latest(ByteString key, ByteString end, Direction direction) {
    if (end.isEmpty()) {
      VersionRow cached = isApplying ? null : cache.read(Tables.latest(key), revision);
      return cached != null && cached.knownValue() != null
          ? new PointCursor(key, cached, this::value)
          : new PointCursor(key, cached != null ? cached : latest(key), this::valueInDemand);
    }
    Span span = Tables.latest(key, end);
    return new LatestCursor(this, rows.cursor(span.fromKey(), span.toKey(), direction));
  }

  /** Iterates in ascending order over the keys of a range, as they were at a revision. */
  public VersionCursor at(long atRevision, ByteString key, ByteString end) {
    VersionCursor keys = scan(atRevision, key, end);
    Prefetcher prefetcher = end.isEmpty() ? null : rows.prefetcher();
    return prefetcher == null
        ? keys
        : new ReadAheadCursor(keys, from -> scan(atRevision, from, end), prefetcher);
  }

  private VersionCursor scan(long atRevision, ByteString key, ByteString end) {
    if (isLatest(atRevision)) {
      return latest(key, end, Direction.UP);
    }
    if (end.isEmpty()) {
      VersionRow newest = latest(key);
      if (newest != null && newest.position().revision() <= atRevision) {
        return new PointCursor(key, newest, this::value);
      }
    }
    return new HistoricalCursor(this, key, end, atRevision);
  }

  /** Returns the position of a key's version at a revision; {@link HistoryPosition#NONE} if the key didn't exist. */
  public HistoryPosition positionAt(long atRevision, ByteString key) {
    VersionRow newest = latest(key);
    if (newest != null && newest.position().revision() <= atRevision) {
      return newest.position();
    }
    if (isLatest(atRevision)) {
      return HistoryPosition.NONE;
    }
    try (HistoricalCursor cursor = new HistoricalCursor(this, key, ByteString.EMPTY, atRevision)) {
      return cursor.next() ? cursor.version(false).position() : HistoryPosition.NONE;
    }
  }

  /**
   * Returns the {@code prev_kv} of an event: the key as it was before the event's revision, even if that revision
   * changed the key several times. Returns null if the key didn't exist before. Must only be called for events after
   * the compacted revision.
   */
  public @Nullable KeyValue prevKv(EventRow event, long eventRevision) {
    if (event.prev().isNone() || (!event.isDelete() && event.create() == eventRevision)) {
      return null;
    }
    if (event.prev().revision() < eventRevision) {
      return EventRow.read(rows, event.prev()).toKeyValue(event.prev().revision());
    }
    try (VersionCursor before = at(eventRevision - 1, event.key(), ByteString.EMPTY)) {
      return before.next() ? before.read() : null;
    }
  }

  /** Whether a request with this revision reads the current keys. */
  public boolean isLatest(long atRevision) {
    return atRevision <= 0 || atRevision == revision;
  }

  /** @throws io.balsa.kv.api.KvException for a future or compacted revision */
  public void ensureReadable(long atRevision) {
    if (atRevision > revision) {
      throw KvError.FUTURE_REVISION.exception();
    }
    if (atRevision > 0 && atRevision < compacted) {
      throw KvError.COMPACTED.exception();
    }
  }

  /**
   * Like {@link #ensureReadable}, but for a range within a transaction. As in etcd, a transaction rejects negative
   * revisions as compacted. The only exception is -1 before the first compaction.
   */
  public void ensureReadableInTxn(long atRevision) {
    ensureReadable(atRevision);
    if (atRevision < 0 && atRevision < compacted) {
      throw KvError.COMPACTED.exception();
    }
  }
}
