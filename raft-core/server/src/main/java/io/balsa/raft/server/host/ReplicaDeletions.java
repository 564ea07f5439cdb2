package io.balsa.raft.server.host;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.host.Proofs.Proof;
import io.balsa.raft.server.host.ReplicaEvent.Disposal;
import io.balsa.raft.server.host.ReplicaEvent.Result;
import io.balsa.raft.server.host.ReplicaState.Failure;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.stored.ReplicaRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes closed replicas from the stores. Without {@linkplain Proofs proof} that its group has its history, a replica is first
 * copied to the {@link SupersededReplicas} (decision 85). Methods block; calls for the same group must not overlap.
 */
record ReplicaDeletions(ServerContext server, ReplicaFiles files) {
  private static final Logger log = LoggerFactory.getLogger(ReplicaDeletions.class);

  /** Returns whether a membership is newer than the group's last finished move, which this host's metadata may not know yet. */
  static boolean isAfter(Membership members, GroupRecord group) {
    return GroupTags.of(members).getGeneration() > group.getSettled();
  }

  Result delete(long group, Disposal disposal) {
    GroupId id = GroupId.of(group);
    if (disposal instanceof Disposal.Repaired(Damage damage)) {
      files.records.markDamaged(group, damage);
      files.superseded.keepOnlyLatest(id);
    }
    // The replica is closed by now, so it can't become a voter after this check.
    Optional<StoredLog> stored = read(id);
    if (disposal instanceof Disposal.MovedAway(GroupRecord record, boolean wasOpen)
        && stored.filter(it -> isAfter(it.membership().membership(), record)).isPresent()) {
      return wasOpen ? new ReplicaEvent.StillNeeded() : new ReplicaEvent.Aborted();
    }
    try {
      Optional<Reason> reason = reasonToKeep(id, disposal, stored);
      reason.ifPresent(present -> copy(id, present));
      // A quorum without the replica doesn't prove that the group has its commands.
      if (reason.equals(Optional.of(Reason.DAMAGED)) && !server.settings().isWitness()) {
        stored
            .map(StoredLog::committed)
            .filter(committed -> committed.index() > 0)
            .ifPresent(committed -> files.superseded.requireProof(id, committed));
      }
    } catch (StorageException e) {
      String failure =
          "it must be replaced, but the host "
              + e.getMessage()
              + ". Make room for its log and snapshot; the host tries again every minute";
      log.error(
          "{}: its replica of {} has stopped: {}",
          server.name(),
          files.records.nameOf(group),
          failure);
      return new ReplicaEvent.Failed(new Failure(Failure.Kind.NO_COPY, failure));
    }
    server.host().deleteGroup(id);
    files.forget(group);
    return new ReplicaEvent.Deleted();
  }

  /** Deletes the replica of the metadata group after a recovery without it. Its next opening finishes the copy. */
  void discardMetadata() {
    GroupId id = GroupId.of(Metadata.GROUP);
    copy(id, Reason.RECOVERY);
    server.host().deleteGroup(id);
  }

  private Optional<Reason> reasonToKeep(GroupId id, Disposal disposal, Optional<StoredLog> stored) {
    // After an interrupted deletion, a second copy would replace the first with an empty one.
    if (server.host().deletedGroups().contains(id) && !(disposal instanceof Disposal.Repaired)) {
      return Optional.empty();
    } else if (files.records.of(id.value()).filter(ReplicaRecord::isOutvoted).isPresent()) {
      return Optional.of(Reason.OUTVOTED);
    }
    Proof proof =
        server.settings().isWitness()
            ? Proof.WHOLE_LOG // It has no commands.
            : stored.map(found -> proofFor(disposal, found)).orElse(Proof.NONE);
    return switch (disposal) {
      case Disposal.Repaired _ -> Optional.of(Reason.DAMAGED);
      case Disposal.Superseded _ ->
          Optional.of(proof == Proof.NONE ? Reason.UNPROVEN : Reason.RECOVERY);
      case Disposal.MovedAway _, Disposal.Purged _, Disposal.Forgotten _ ->
          switch (proof) {
            case WHOLE_LOG -> Optional.empty();
            case COMMITTED_ENTRIES -> Optional.of(Reason.UNCOMMITTED);
            case NONE -> Optional.of(Reason.UNPROVEN);
          };
    };
  }

  private Proof proofFor(Disposal disposal, StoredLog stored) {
    NodeId self = server.settings().self();
    return switch (disposal) {
      case Disposal.MovedAway(GroupRecord group, _) -> Proofs.ofLiveGroup(group, stored, self);
      case Disposal.Superseded(GroupRecord group) -> Proofs.ofLiveGroup(group, stored, self);
      // It has never run, and has only what the archive had.
      case Disposal.Purged(GroupRecord group) when Restores.isAttempt(group) -> Proof.WHOLE_LOG;
      case Disposal.Purged(GroupRecord group) -> Proofs.ofPurgedGroup(group, stored, self);
      case Disposal.Forgotten _, Disposal.Repaired _ ->
          stored.whole().index() == 0 ? Proof.WHOLE_LOG : Proof.NONE;
    };
  }

  private void copy(GroupId id, Reason reason) {
    String name = files.records.nameOf(id.value());
    server
        .host()
        .useStores(
            id, (store, snapshots) -> files.superseded.begin(id, name, reason, store, snapshots));
  }

  /** Returns the entries that a replica knows to be committed; none if its log is unreadable. */
  History committed(long group) {
    return read(GroupId.of(group)).map(StoredLog::committed).orElse(History.NONE);
  }

  /** Returns empty if the log is damaged. */
  private Optional<StoredLog> read(GroupId id) {
    AtomicReference<StoredLog> stored = new AtomicReference<>();
    try {
      server
          .host()
          .useStores(id, (store, snapshots) -> stored.set(StoredLog.read(id, store, snapshots)));
    } catch (DataCorruptionException e) {
      log.warn("{}: can't read the log of {}", server.name(), files.records.nameOf(id.value()), e);
    }
    return Optional.ofNullable(stored.get());
  }
}
