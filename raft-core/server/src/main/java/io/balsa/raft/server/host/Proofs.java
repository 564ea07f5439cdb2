package io.balsa.raft.server.host;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.host.History.Match;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The histories that the metadata records of a group, and what they prove about a replica that is to be deleted (decision 85). A
 * group that looks healthy may lack commands, because the disks of its majority may have been rolled back. Stateless.
 */
final class Proofs {
  private Proofs() {}

  /** How much of a replica's log its group is proved to have. */
  enum Proof {
    WHOLE_LOG,
    /**
     * The group has replaced the last entries, which the replica doesn't know to be committed. That is usual after the crash of a
     * leader, and a running replica would drop them too.
     */
    COMMITTED_ENTRIES,
    NONE
  }

  /** Returns the record with the log of a leader that has finished a move or a recovery, unless it has such a log already. */
  static GroupRecord withLeadersLog(GroupRecord group, History leader) {
    History recorded = History.of(group.getHistory());
    boolean isValid =
        isRecorded(group)
            && recorded.index() <= leader.index()
            && recorded.compare(leader) != Match.DIFFERENT;
    GroupRecord.Builder next =
        group.toBuilder().clearLastHistories().clearLastReporters().clearDisplaced();
    if (!isValid) {
      next.setHistory(leader.toRecord().setSettled(group.getSettled()).setEpoch(group.getEpoch()));
    }
    return next.build();
  }

  /** Returns whether a leader has reported its log since the last move and recovery. One of an earlier release doesn't. */
  static boolean isRecorded(GroupRecord group) {
    return group.hasHistory()
        && group.getHistory().getSettled() == group.getSettled()
        && group.getHistory().getEpoch() == group.getEpoch();
  }

  /** Returns the record of a deleted group with the committed entries of a replica that has stopped. */
  static GroupRecord withStoppedReplica(GroupRecord group, History committed, NodeId host) {
    if (committed.index() == 0) {
      return group;
    }
    GroupRecord.Builder next = group.toBuilder();
    if (!group.getLastReportersList().contains(host.value())) {
      next.addLastReporters(host.value());
    }
    List<History> histories = new ArrayList<>(lastHistories(group));
    if (histories.stream().anyMatch(each -> each.contains(committed))) {
      return next.build();
    }
    histories.removeIf(committed::contains);
    histories.add(committed);
    return next.clearLastHistories()
        .addAllLastHistories(histories.stream().map(each -> each.toRecord().build()).toList())
        .build();
  }

  /** Judges a replica of a group that continues without it. */
  static Proof ofLiveGroup(GroupRecord group, StoredLog log, NodeId self) {
    History recorded = isRecorded(group) ? History.of(group.getHistory()) : History.NONE;
    Membership members = log.membership().membership();
    // The entries after its removal may be newer than the record. The new voters alone commit them.
    boolean isRemoved =
        !members.contains(self) && GroupTags.of(members).getGeneration() == group.getSettled();
    long end = isRemoved ? log.membership().id().index() : Long.MAX_VALUE;
    if (recorded.contains(log.whole().through(end))) {
      return Proof.WHOLE_LOG;
    }
    return recorded.contains(log.committed().through(end)) ? Proof.COMMITTED_ENTRIES : Proof.NONE;
  }

  /**
   * Judges a replica of a purged group. The administrator has given up the group's commands, but can't have meant those of another
   * history. The replicas don't stop at the same entry, so this one may be the longest.
   */
  static Proof ofPurgedGroup(GroupRecord group, StoredLog log, NodeId self) {
    List<History> last = lastHistories(group);
    if (log.whole().index() == 0) {
      return Proof.WHOLE_LOG;
    } else if (group.getDisplaced() || !hasMajorityReported(group, self)) {
      return log.committed().index() == 0 ? Proof.COMMITTED_ENTRIES : Proof.NONE;
    } else if (agrees(last, log.whole())) {
      return Proof.WHOLE_LOG;
    }
    return agrees(last, log.committed()) ? Proof.COMMITTED_ENTRIES : Proof.NONE;
  }

  /**
   * Returns whether the known histories include one of each majority that may have continued without this replica. During a move,
   * the places aren't the voters yet, so this replica alone never suffices.
   */
  private static boolean hasMajorityReported(GroupRecord group, NodeId self) {
    List<String> reporters = group.getLastReportersList();
    long known =
        group.getPlacesList().stream()
            .filter(host -> host.equals(self.value()) || reporters.contains(host))
            .count();
    boolean isMoving = group.getSettled() > 0 && group.getGeneration() > group.getSettled();
    return 2 * known > group.getPlacesCount()
        && !(isMoving && reporters.stream().allMatch(self.value()::equals));
  }

  /** Returns whether a group has the committed entries of a replica that is gone; empty until it has left this host, or is purged. */
  static Optional<Boolean> ofFormerReplica(GroupRecord group, History committed, NodeId self) {
    if (group.getState() == GroupRecord.State.PURGED) {
      StoredLog log = new StoredLog(committed, committed, SnapshotMeta.NONE.membership());
      return Optional.of(ofPurgedGroup(group, log, self) == Proof.WHOLE_LOG);
    }
    boolean hasLeft =
        group.getState() == GroupRecord.State.LIVE
            && !group.getHoldersList().contains(self.value())
            && isRecorded(group);
    return hasLeft
        ? Optional.of(History.of(group.getHistory()).contains(committed))
        : Optional.empty();
  }

  /** A replica that has been down for too many elections can't prove its own history, but casts no doubt on the others. */
  private static boolean agrees(List<History> others, History own) {
    return others.stream()
        .allMatch(other ->
            switch (other.compare(own)) {
              case SAME -> true;
              case DIFFERENT -> false;
              case UNKNOWN -> other.index() < own.index();
            });
  }

  private static List<History> lastHistories(GroupRecord group) {
    return group.getLastHistoriesList().stream().map(History::of).toList();
  }
}
