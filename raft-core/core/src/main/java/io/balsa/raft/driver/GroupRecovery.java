package io.balsa.raft.driver;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.spi.LogStore;
import java.util.List;
import java.util.Optional;

/**
 * The plan for starting a group from the state of its stores and its state machine. {@link #plan} has no side effects.
 *
 * @param write the batch to persist before anything else
 * @param restore the stored snapshot that the state machine must restore before it applies entries
 * @param log the content of the log after {@code write}
 * @param applied the last entry that the state machine's state includes after {@code restore}
 */
public record GroupRecovery(
    Optional<PersistBatch> write,
    Optional<SnapshotMeta> restore,
    RestoredState log,
    EntryId applied) {
  /*
   * The log ranges from base (exclusive) to last. S is the last entry of the stored snapshot, and D is the last entry
   * that a durable state machine has applied; each is 0 if it doesn't exist. Entries are applied only after they are
   * durable in the log. The log is compacted only up to an entry that a durable snapshot or state includes. The node
   * refuses to start in all states that neither a normal stop nor a crash can cause:
   *
   *   log                  S and D                      cause                                 action
   *   ───────────────────  ───────────────────────────  ────────────────────────────────────  ──────────────────────────
   *   never used           none                         first start                           write the initial voters
   *   never used           S or D                       the log was lost, with this node's    refuse
   *                                                     votes (a node stores a term before
   *                                                     its first snapshot)
   *   tombstone            none                         a deleted replica returns             lift the tombstone
   *   tombstone            S or D                       the state wasn't deleted              refuse
   *   used                 S < base and D < base        the state was lost or replaced by     refuse (trap L25)
   *                                                     an old backup
   *   used                 D ≥ S, base ≤ D ≤ last       normal with a durable state machine   continue after D
   *   used                 S > D, base ≤ S ≤ last       normal with an in-memory state        restore S, continue
   *                                                     machine; otherwise a crash before a   after S
   *                                                     received snapshot was restored
   *   used                 S > last, or the log has     a crash between storing a received    reset the log to S, then
   *                        a different entry at S       snapshot and resetting the log        as above
   *   used                 then D > last, or a          the log lost durable entries, or      refuse
   *                        different entry at D         belongs to another state
   *
   * Resetting the log to S loses no committed entry. The log's entries through S are either in the snapshot or were
   * never committed. If the log contains a different entry at the index of S, no entry in the log after that index can
   * be committed either (Log Matching).
   */

  public static GroupRecovery plan(
      GroupId group,
      RestoredState restored,
      Optional<SnapshotMeta> snapshot,
      Optional<EntryId> lastApplied,
      Membership initial) {
    EntryId snapshotEnd = snapshot.map(SnapshotMeta::last).orElse(EntryId.ZERO);
    EntryId stateEnd = lastApplied.orElse(EntryId.ZERO);
    if (restored.hardState().isTombstone()) {
      refuseIf(
          snapshotEnd.index() > 0 || stateEnd.index() > 0,
          group + " was deleted on this host, but its state still exists. Delete the state first");
      return returnAfterDeletion(group, restored, initial);
    }
    if (restored.isEmpty()) {
      refuseIf(
          snapshotEnd.index() > 0 || stateEnd.index() > 0,
          group
              + ": the log is empty, but the state contains entries through "
              + Math.max(snapshotEnd.index(), stateEnd.index())
              + ". The log was lost, including this node's votes");
      return bootstrap(group, restored, initial);
    }
    boolean mustRestore = snapshotEnd.index() > stateEnd.index();
    EntryId applied = mustRestore ? snapshotEnd : stateEnd;
    refuseIf(
        applied.index() < restored.base().index(),
        group
            + ": the log starts after "
            + restored.base().last()
            + ", but the state ends at "
            + applied
            + ". The entries between them are missing");
    Optional<SnapshotMeta> resetTo = snapshot.filter(meta -> mustReset(restored, meta));
    RestoredState log = resetTo.map(meta -> resetTo(restored, meta)).orElse(restored);
    refuseIf(
        applied.index() > log.lastIndex() || !idAt(log, applied.index()).equals(applied),
        group
            + ": the state ends at "
            + applied
            + ", but the log doesn't contain this entry and ends at "
            + log.lastIndex()
            + ". Either the log has lost entries, or the log and the state don't belong together");
    return new GroupRecovery(
        resetTo.map(meta -> resetBatch(group, restored, log)),
        mustRestore ? snapshot : Optional.empty(),
        log,
        applied);
  }

  /** Returns the latest membership at or before the last applied entry. */
  MembershipEntry membership() {
    return log.membershipAt(applied.index());
  }

  /** Describes the state at the last applied entry. */
  SnapshotMeta appliedMeta(LogStore store, GroupId group, Lineage lineage) {
    return new SnapshotMeta(
        applied,
        membership(),
        timeAt(store, group, applied.index()),
        lineage.through(applied.index()).encode());
  }

  /** Returns the time of an entry or of the log's base. {@link #write} must have been persisted. */
  public long timeAt(LogStore store, GroupId group, long index) {
    return index == log.base().index()
        ? log.base().timeMillis()
        : entryAt(store, group, index).timeMillis();
  }

  /** Reads the {@link Lineage}, which identifies the log's history, from the store. {@link #write} must have been persisted. */
  Lineage lineage(LogStore store, GroupId group) {
    return Lineage.of(log, index -> entryAt(store, group, index));
  }

  private static Entry entryAt(LogStore store, GroupId group, long index) {
    return store.read(group, index, index + 1, 1).get(0);
  }

  EntryId lastEntry() {
    return idAt(log, log.lastIndex());
  }

  private static GroupRecovery bootstrap(
      GroupId group, RestoredState restored, Membership membership) {
    if (membership.voters().isEmpty()) {
      return new GroupRecovery(Optional.empty(), Optional.empty(), restored, EntryId.ZERO);
    }
    SnapshotMeta initial = SnapshotMeta.initial(membership);
    RestoredState log = resetTo(restored, initial);
    return new GroupRecovery(
        Optional.of(resetBatch(group, restored, log)), Optional.empty(), log, EntryId.ZERO);
  }

  private static GroupRecovery returnAfterDeletion(
      GroupId group, RestoredState restored, Membership initial) {
    if (!initial.voters().isEmpty()) {
      throw new IllegalStateException(
          group
              + " was deleted on this host, and can't be created again. Give a new group a new id."
              + " To join the existing group, open it with Membership.NONE");
    }
    HardState kept = new HardState(restored.hardState().term(), restored.hardState().votedFor());
    RestoredState log =
        new RestoredState(restored.incarnation(), kept, SnapshotMeta.NONE, List.of(), 0, List.of());
    return new GroupRecovery(
        Optional.of(resetBatch(group, restored, log)), Optional.empty(), log, EntryId.ZERO);
  }

  private static boolean mustReset(RestoredState restored, SnapshotMeta snapshot) {
    return snapshot.index() > restored.lastIndex()
        || (snapshot.index() >= restored.base().index()
            && !idAt(restored, snapshot.index()).equals(snapshot.last()));
  }

  private static RestoredState resetTo(RestoredState restored, SnapshotMeta base) {
    HardState hardState = restored.hardState();
    if (hardState.term() < base.last().term()) {
      hardState = new HardState(base.last().term(), Optional.empty());
    }
    return new RestoredState(
        restored.incarnation(), hardState, base, List.of(), base.index(), List.of());
  }

  private static PersistBatch resetBatch(GroupId group, RestoredState restored, RestoredState log) {
    Optional<HardState> hardState =
        Optional.of(log.hardState()).filter(changed -> !changed.equals(restored.hardState()));
    return new PersistBatch(group, 1, hardState, Optional.of(log.base()), List.of());
  }

  /** Returns the id of the entry at this index, which may be the base of the log. */
  private static EntryId idAt(RestoredState log, long index) {
    EntryId start = log.base().last();
    if (index > start.index()) {
      for (EntryId termStart : log.termStarts()) {
        if (termStart.index() <= index) {
          start = termStart;
        }
      }
    }
    return new EntryId(start.term(), index);
  }

  private static void refuseIf(boolean condition, String message) {
    if (condition) {
      throw new DataCorruptionException(message);
    }
  }
}
