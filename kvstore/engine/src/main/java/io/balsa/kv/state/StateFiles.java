package io.balsa.kv.state;

import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.AlarmTable;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.kv.state.rows.UndoLog;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.model.EntryId;
import java.nio.file.Path;
import java.util.List;

/**
 * Operations on the state directory of a member that isn't running: inspecting it, and
 * converting it for a new cluster. Stateless. Only one thread at a time may work on a directory.
 *
 * <p>All methods throw {@link io.balsa.raft.model.StorageException} if the directory is unusable, damaged, or in use.
 * They create an empty state if the directory contains none.
 */
public final class StateFiles {
  /** The maximum initial revision of a new cluster. It leaves half of the value range for later revisions. */
  static final long REVISION_MAX = Long.MAX_VALUE / 2;

  private StateFiles() {}

  /**
   * A summary of a state.
   *
   * @param hash the {@code HashKV} checksum at the current revision; equal states have equal hashes
   * @param compacted the compacted revision; -1 before the first compaction
   * @param rows the number of rows of all tables, including history
   */
  public record Summary(
      int hash, long revision, long compacted, long keys, long rows, EntryId applied) {}

  /** Returns the row of a state's timeline; the default instance if there is none. */
  public static TimelineRow timeline(Path dir, KvStateConfig config) {
    try (KvStateMachine state = KvStateMachine.open(dir, config)) {
      return state.timeline();
    }
  }

  /** Summarizes a state. Slow: reads every row. */
  public static Summary summary(Path dir, KvStateConfig config) {
    try (KvStateMachine state = KvStateMachine.open(dir, config)) {
      int hash = hash(state);
      return state.readRows((rows, row) ->
          new Summary(
              hash,
              row.revision(),
              row.compacted(),
              count(rows, Tables.allLatest()),
              count(rows, Tables.allState()),
              row.applied()));
    }
  }

  private static int hash(KvStateMachine state) {
    try {
      return state.hashKv(0).hash();
    } catch (KvException e) {
      throw new AssertionError("the current revision is always readable", e);
    }
  }

  private static long count(OrderedReader rows, Span span) {
    return rows.count(span.fromKey(), span.toKey());
  }

  /** How the revisions of a new cluster relate to those of the old one. */
  public sealed interface History {
    /** The cluster continues the old one's revisions, which is right only if that one has no later writes. */
    record Continued() implements History {}

    /** The cluster follows the old one until it is promoted. */
    record Standby() implements History {}

    /** The cluster jumps to a higher revision at its first start. */
    record New(PendingHistory mark) implements History {}
  }

  /**
   * The parameters for starting a new cluster with the state of an old cluster.
   *
   * @param applied the log position of the state in the new cluster
   * @param alarms the active alarms
   */
  public record NewCluster(EntryId applied, List<Alarm> alarms, History history) {}

  /**
   * Converts a state into the initial state of a new cluster. Replaces the old cluster's alarms; keeps
   * keys, leases, users and roles. Returns the new state.
   *
   * @throws IllegalArgumentException if the new revision would be too high
   */
  public static AppliedStateRow startNewCluster(
      Path dir, KvStateConfig config, NewCluster newCluster) {
    try (OrderedStore store = config.openStore(dir)) {
      // Opening the undo log rolls back a partly written batch, which a backup may contain.
      var _ = UndoLog.open(store, config.limits().stepBytes());
      StoreWrites writes = new StoreWrites();
      AppliedStateRow started;
      try (StoreSnapshot rows = store.snapshot()) {
        AppliedStateRow old = AppliedStateRow.decode(rows.get(Tables.STATE));
        started = old.withApplied(newCluster.applied());
        writes.put(Tables.STATE, started.encode());

        // Clear the deadlines, because the old cluster may have renewed a lease after this state
        // was saved.
        LeaseTable.clearDeadlines(rows, store, config.limits().stepBytes());
        writes.delete(Tables.JOIN_FENCE); // An index of the former log.
        deleteAll(rows, Tables.allAlarms(), writes);
        StagedEvents.discard(rows, store);
        TimelineTable.end(rows, old.applied().index(), writes);

        switch (newCluster.history()) {
          case History.Continued() -> writes.delete(Tables.STANDBY);
          case History.Standby() -> writes.put(Tables.STANDBY, positionOf(rows, old).toByteArray());
          case History.New(PendingHistory mark) -> {
            requireRoomAbove(Math.max(old.revision(), mark.highestRevision()));
            writes.put(Tables.STANDBY, mark.toRow().toByteArray());
          }
        }
        newCluster.alarms().forEach(alarm -> AlarmTable.store(writes, alarm));
      }
      store.write(writes);
      store.flush();
      return started;
    }
  }

  /** Durably removes a {@link PendingHistory}, for a member whose cluster has continued the old revisions without it. */
  public static void continueHistory(Path dir, KvStateConfig config) {
    try (OrderedStore store = config.openStore(dir)) {
      StoreWrites writes = new StoreWrites();
      try (StoreSnapshot rows = store.snapshot()) {
        AlarmTable.standby(rows)
            .flatMap(PendingHistory::of)
            .ifPresent(_ -> writes.delete(Tables.STANDBY));
      }
      store.write(writes);
      store.flush();
    }
  }

  /** Returns the archived log entry after which a standby with this state continues; the default instance if there is none. */
  private static StandbyPosition positionOf(OrderedReader rows, AppliedStateRow state) {
    TimelineRow timeline = TimelineTable.load(rows);
    if (!TimelineTable.isOpen(timeline)) {
      return AlarmTable.standby(rows)
          .filter(own -> PendingHistory.of(own).isEmpty())
          .orElse(StandbyPosition.getDefaultInstance());
    }
    return StandbyPosition.newBuilder()
        .setTimeline(timeline.getId())
        .setIndex(state.applied().index())
        .setStateHash(state.hash())
        .build();
  }

  private static void requireRoomAbove(long revision) {
    if (revision > REVISION_MAX / 2) {
      throw new IllegalArgumentException("can't begin a new cluster above revision " + revision);
    }
  }

  private static void deleteAll(OrderedReader rows, Span span, StoreWrites writes) {
    try (StoreCursor cursor = rows.cursor(span.fromKey(), span.toKey(), Direction.UP)) {
      while (cursor.next()) {
        writes.delete(cursor.key());
      }
    }
  }
}
