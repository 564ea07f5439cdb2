package io.balsa.kv.state;

import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.command.FollowedRevision;
import io.balsa.kv.state.mvcc.MvccWriter;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.model.DataCorruptionException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The events that a standby has received for revisions that aren't complete yet (decision 22). Stateless.
 *
 * <p>Each event has its own row, so followers may repeat pieces and cut them differently. Invariant: the rows of a
 * revision are numbered from 0 without gaps, and only future revisions have rows.
 */
final class StagedEvents {
  private static final int ROWS_PER_STEP = 4096;

  private StagedEvents() {}

  /** Returns whether all events of a revision that precede this piece of it are stored already. */
  static boolean reach(OrderedReader rows, FollowedRevision piece) {
    int offset = piece.getOffset();
    return offset == 0 || (offset > 0 && exists(rows, piece.getRevision(), offset - 1));
  }

  private static boolean exists(OrderedReader rows, long revision, int sub) {
    return rows.getValuePrefix(Tables.staged(revision, sub), 0) != null;
  }

  /**
   * Stores some events of an incomplete revision. Overwrites existing rows, because they may stem from a cluster that the standby
   * no longer follows.
   */
  static void add(BatchOverlay rows, FollowedRevision piece) {
    int sub = piece.getOffset();
    for (Event event : piece.getEventsList()) {
      rows.put(Tables.staged(piece.getRevision(), sub++), event.toByteArray());
    }
  }

  /** Writes a whole revision, given its last piece, and removes its staged events. */
  static void complete(BatchOverlay rows, FollowedRevision last, MvccWriter writer) {
    int sub = 0;
    while (sub < last.getOffset()) {
      byte[] row = Tables.staged(last.getRevision(), sub);
      replay(sub++, decode(Objects.requireNonNull(rows.get(row))), writer);
      rows.delete(row);
    }
    for (Event event : last.getEventsList()) {
      replay(sub++, event, writer);
    }
    // Also delete the rows beyond this offset, which another follower may have staged.
    for (int rest = last.getOffset(); exists(rows, last.getRevision(), rest); rest++) {
      rows.delete(Tables.staged(last.getRevision(), rest));
    }
  }

  private static void replay(int sub, Event event, MvccWriter writer) {
    // Never assume that the key is new: a source that has lost writes may create a key that already
    // exists here.
    writer.replay(
        sub, event.getType() == Event.EventType.DELETE, event.getKv(), /* isNew= */ false);
  }

  private static Event decode(byte[] row) {
    try {
      return Event.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new DataCorruptionException("a staged event is damaged", e);
    }
  }

  /** Removes all staged events as part of a command. */
  static void discard(BatchOverlay rows) {
    inSteps(rows, keys -> keys.forEach(rows::delete));
  }

  /** Removes all staged events of a store that isn't in use, given its current rows. */
  static void discard(OrderedReader rows, OrderedStore store) {
    inSteps(
        rows,
        keys -> {
          StoreWrites writes = new StoreWrites();
          keys.forEach(writes::delete);
          store.write(writes);
        });
  }

  /** Passes on the keys of all rows while no cursor is open. The order is descending, so that no step leaves a gap. */
  private static void inSteps(OrderedReader rows, Consumer<List<byte[]>> step) {
    Span all = Tables.allStaged();
    byte[] end = all.toKey();
    while (true) {
      List<byte[]> keys = new ArrayList<>();
      try (StoreCursor cursor = rows.cursor(all.fromKey(), end, Direction.DOWN)) {
        while (keys.size() < ROWS_PER_STEP && cursor.next()) {
          keys.add(cursor.key());
        }
      }
      if (keys.isEmpty()) {
        return;
      }
      step.accept(keys);
      end = keys.get(keys.size() - 1);
    }
  }
}
