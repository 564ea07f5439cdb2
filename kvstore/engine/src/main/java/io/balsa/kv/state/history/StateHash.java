package io.balsa.kv.state.history;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.VersionCursor;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.RemovedHistoryRow;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.raft.model.NodeStoppedException;
import java.util.zip.CRC32C;

/**
 * Computes the checksums that {@code HashKV} returns. They equal etcd's for the same history, so that a migration can be
 * verified. Interrupting the thread ends a computation with a {@link NodeStoppedException}.
 */
public final class StateHash {
  /*
   * The checksum at revision R covers, in log order:
   *
   *   after the compacted revision C      all events through R, including deletions
   *   through C                           the versions that still exist at R, and no deletions
   *
   * If no key exists at R, etcd covers the versions that existed at C instead.
   *
   * Members remove compacted history at different speeds, so the checksum must not depend on whether
   * a removable version is still present. Each event names the version that it superseded, and an
   * event is never removed before that version. A first scan therefore finds the present versions
   * through C that must be skipped, starting at the events that the compactor hasn't processed yet.
   * A second scan computes the checksum.
   */

  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

  private final MvccReader reader;
  private final OrderedReader rows;
  private final long compacted;
  private final int filterBits;

  StateHash(MvccReader reader, long compacted, int filterBits) {
    this.reader = reader;
    this.rows = reader.rows();
    this.compacted = compacted;
    this.filterBits = filterBits;
  }

  /**
   * @param revision the last revision to include; 0 for the current one. As in etcd, the checksum at a negative revision
   *     covers no events
   * @throws io.balsa.kv.api.KvException for a future or compacted revision
   */
  public static HashKv of(PublishedState now, long revision) {
    now.reader().ensureReadable(revision);
    long through = revision == 0 ? now.state().revision() : revision;
    long compacted = now.state().compacted();
    boolean isEmpty = through > 0 && compacted > 0 && !hasKeys(now, through);
    long referenceRevision = isEmpty ? compacted : through;
    return new StateHash(now.reader(), compacted, SupersededVersions.FILTER_BITS)
        .compute(through, referenceRevision);
  }

  /**
   * Computes the checksum at the compacted revision as it was before the compaction. None of the history since the
   * previous compaction may have been removed yet.
   *
   * @param previous the revision of the previous compaction; -1 if there was none
   */
  static HashKv beforeCompaction(PublishedState now, long previous) {
    // Unlike for an ordinary HashKV, etcd has no special case here for a revision without keys.
    long through = now.state().compacted();
    return new StateHash(now.reader(), previous, SupersededVersions.FILTER_BITS)
        .compute(through, through);
  }

  private static boolean hasKeys(PublishedState now, long revision) {
    try (VersionCursor keys = now.reader().at(revision, ALL_KEYS, ALL_KEYS)) {
      return keys.next();
    }
  }

  public static int ofRows(OrderedReader rows) {
    CRC32C crc = new CRC32C();
    Span state = Tables.allState();
    try (StoreCursor cursor = rows.uncachedCursor(state.fromKey(), state.toKey())) {
      while (cursor.next()) {
        crc.update(cursor.key());
        crc.update(cursor.value());
      }
    }
    return (int) crc.getValue();
  }

  /** @param referenceRevision versions through the compacted revision are skipped if they don't exist at this revision */
  HashKv compute(long through, long referenceRevision) {
    KeyBucketChecksum checksum = new KeyBucketChecksum();
    if (through > 0) {
      add(through, supersededAt(referenceRevision), checksum);
    }
    return new HashKv(checksum.value(), through, compacted);
  }

  private SupersededVersions supersededAt(long referenceRevision) {
    SupersededVersions superseded = new SupersededVersions(reader, referenceRevision, filterBits);
    if (compacted < 1) {
      return superseded;
    }
    Span events =
        Tables.log(Math.max(1, RemovedHistoryRow.load(rows).before()), 0, referenceRevision);
    try (StoreCursor cursor = rows.uncachedCursor(events.fromKey(), events.toKey())) {
      while (cursor.next()) {
        failIfInterrupted();
        HistoryPosition prev = EventRow.prevIn(cursor.valuePrefix(EventRow.PREV_END));
        if (prev.revision() <= compacted) {
          superseded.add(prev);
        }
      }
    }
    return superseded;
  }

  private void add(long through, SupersededVersions superseded, KeyBucketChecksum checksum) {
    Span events = Tables.log(1, 0, through);
    try (StoreCursor cursor = rows.uncachedCursor(events.fromKey(), events.toKey())) {
      while (cursor.next()) {
        failIfInterrupted();
        HistoryPosition position = Tables.logPosition(cursor.key());
        boolean isCompacted = position.revision() <= compacted;
        EventRow event = EventRow.decode(cursor.value());
        if (!isCompacted || !(event.isDelete() || superseded.contains(position, event.key()))) {
          checksum.add(position, event);
        }
      }
    }
  }

  private static void failIfInterrupted() {
    if (Thread.currentThread().isInterrupted()) {
      throw new NodeStoppedException("the checksum was cancelled");
    }
  }
}
