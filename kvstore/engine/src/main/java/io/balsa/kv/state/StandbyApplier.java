package io.balsa.kv.state;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.FollowedRevision;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.proto.etcd.Lease;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.mvcc.MvccWriter;
import io.balsa.kv.state.rows.AlarmTable;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.raft.model.HostIdentity;

/**
 * Applies the command by which a standby cluster copies changes of its source, or is promoted. The command may be repeated or
 * delayed, so parts that were already applied have no effect. Confined to the apply thread.
 */
final class StandbyApplier {
  private final BatchOverlay rows;
  private final CommandBatch batch;

  StandbyApplier(BatchOverlay rows, CommandBatch batch) {
    this.rows = rows;
    this.batch = batch;
  }

  /** Applies changes of the followed cluster. Returns the position that the standby had in that cluster's history before them. */
  StandbyPosition apply(FollowedChanges changes) {
    StandbyPosition before = AlarmTable.standby(rows).orElseThrow(KvError.NOT_STANDBY::exception);
    StandbyPosition after = changes.getPosition();
    if (!continues(before, changes)) {
      throw KvError.OTHER_SOURCE.exception();
    }
    if (after.getTimeline().isEmpty() || after.getIndex() >= before.getIndex()) {
      // Never lower the number that a promotion must add to the revision. The sending process may
      // not know that a newer log (timeline) has been seen in the archive since its start.
      long safeBump = Math.max(before.getSafeBump(), after.getSafeBump());
      applyFollowed(changes, after.toBuilder().setSafeBump(safeBump).build());
    }
    return before;
  }

  /**
   * Returns whether the changes come from the timeline or cluster that this standby follows. The indexes and revisions of another
   * source would be meaningless here.
   */
  private static boolean continues(StandbyPosition before, FollowedChanges changes) {
    StandbyPosition after = changes.getPosition();
    return after.getTimeline().isEmpty()
        ? !HostIdentity.areForeign(before.getClusterId(), after.getClusterId())
        : after.getTimeline().equals(before.getTimeline())
            && changes.getAfterIndex() <= before.getIndex();
  }

  private void applyFollowed(FollowedChanges changes, StandbyPosition position) {
    checkFollowed(changes);
    rows.effects()
        .add(
            Effect.FOLLOWED, position.getIndex(), changes.getPromoteAt(), changes.getPromoteBump());
    if (changes.hasPosition() || changes.getRevisionsCount() + changes.getStagedCount() > 0) {
      rows.put(Tables.STANDBY, position.toByteArray());
      TimelineTable.branchAt(rows, position.getIndex());
      batch.onTimelineWritten();
    }
    if (changes.hasAuth()
        && changes.getAuth().getSettings().getRevision() >= batch.auth().revision()) {
      batch.storeAuth(AuthState.of(changes.getAuth()));
    }
    if (changes.hasLimits()) {
      batch.storeLimits(changes.getLimits());
    }
    for (Lease lease : changes.getGrantedLeasesList()) {
      batch.startLease(lease.getID(), lease.getTTL());
    }
    applyRevisions(changes);
    for (long id : changes.getRevokedLeasesList()) {
      if (LeaseTable.exists(rows, id) && !LeaseTable.hasKeys(rows, id)) {
        batch.removeLease(id);
      }
    }
    if (changes.getPromoteAt() != 0 || changes.getPromoteBump() != 0) {
      StagedEvents.discard(rows);
      promote();
    }
    // To readers and watchers, the skipped revisions look like compacted ones.
    batch.skipRevisions(changes.getPromoteBump());
    long oldest = changes.getPromoteBump() != 0 ? batch.revision() : changes.getCompacted();
    if (oldest > Math.max(0, batch.compacted())) {
      batch.compactTo(oldest);
    }
  }

  /** Makes the complete revisions visible, and stores the pieces of those that are still incomplete. */
  private void applyRevisions(FollowedChanges changes) {
    for (FollowedRevision next : changes.getRevisionsList()) {
      if (next.getRevision() == batch.revision() + 1) {
        MvccWriter writer = batch.writer();
        StagedEvents.complete(rows, next, writer);
        batch.adoptChanges(writer);
      }
    }
    for (FollowedRevision piece : changes.getStagedList()) {
      if (piece.getRevision() > batch.revision()) {
        StagedEvents.add(rows, piece);
      }
    }
  }

  private boolean followsGap(FollowedRevision piece, long appliedRevision) {
    return piece.getRevision() > appliedRevision && !StagedEvents.reach(rows, piece);
  }

  /** Rejects the whole command if a revision or a part of one is missing. */
  private void checkFollowed(FollowedChanges changes) {
    long last = batch.revision();
    for (FollowedRevision next : changes.getRevisionsList()) {
      boolean isEmpty = next.getOffset() == 0 && next.getEventsCount() == 0;
      if (next.getRevision() > last + 1 || isEmpty || followsGap(next, last)) {
        throw KvError.FUTURE_REVISION.exception();
      }
      last = Math.max(last, next.getRevision());
    }
    for (FollowedRevision piece : changes.getStagedList()) {
      if (followsGap(piece, last)) {
        throw KvError.FUTURE_REVISION.exception();
      }
    }
    if (changes.getCompacted() > last
        || changes.getPromoteBump() < 0
        || changes.getPromoteBump() > Math.max(0, StateFiles.REVISION_MAX - last)
        || (changes.getPromoteAt() != 0 && changes.getPromoteAt() != last)) {
      throw KvError.FUTURE_REVISION.exception();
    }
  }

  /** Ends the standby mode. All leases start again with their full TTL, because their renewals weren't followed. */
  private void promote() {
    rows.delete(Tables.STANDBY);
    batch.setAlarms(batch.alarms().withStandby(false));
    for (LeaseRecord lease : LeaseTable.all(rows)) {
      LeaseTable.store(
          rows, new LeaseRecord(lease.id(), lease.grantedTtlSeconds(), 0, batch.entry().index()));
    }
    batch.onLeasesRestarted();
  }
}
