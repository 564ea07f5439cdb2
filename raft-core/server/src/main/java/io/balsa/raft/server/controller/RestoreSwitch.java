package io.balsa.raft.server.controller;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.Coverage;
import io.balsa.raft.server.metadata.Deletions;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord.Phase;
import io.balsa.raft.spi.RaftRuntime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Decides the next step of one pending restore; see {@link Restores}. The former group stops only when its replacement is built,
 * and the replacement starts only when all hosts of the former group have stopped it.
 *
 * @param epoch the current epoch of the metadata group
 */
record RestoreSwitch(
    Metadata metadata,
    long epoch,
    NewGroups groups,
    Liveness liveness,
    RaftRuntime runtime,
    GroupRecord attempt) {

  /** Returns the records that change. */
  List<GroupRecord> next() {
    if (restore().getEpoch() != epoch) {
      // A recovery of the metadata may have lost that the group has started, so its data is kept.
      return List.of(deleted(attempt.toBuilder().clearRestore().build()));
    } else if (restore().getPhase() == Phase.FAILED) {
      return undo();
    } else if (hasLostItsBuilder()) {
      return fail(Restores.builder(attempt) + " is down, leaving or has lost its data");
    } else if (restore().getPhase() == Phase.BUILDING) {
      return List.of();
    }
    return former()
        .filter(group -> group.getState() == State.LIVE)
        .map(this::stop)
        .orElseGet(() -> groups.obstacle(attempt).isPresent() ? List.of() : start());
  }

  /** Returns whether the step needs a new log entry, whose acknowledgements show which hosts run. */
  boolean needsProbe() {
    return liveness.isUnobserved(Restores.builder(attempt))
        || (restore().getPhase() == Phase.BUILT
            && !restore().getHasStoppedFormer()
            && liveness.needsProbe());
  }

  private boolean hasLostItsBuilder() {
    HostRecord host = metadata.host(Restores.builder(attempt));
    Membership first = Restores.firstMembership(attempt);
    return host.getLeaving()
        || liveness.isGone(host.getName())
        || host.getDirectory() != first.directories().getOrDefault(NodeId.of(host.getName()), -1L);
  }

  /** Stops the former group, unless a host is silent: the name could then neither pass on nor return. */
  private List<GroupRecord> stop(GroupRecord former) {
    List<String> needed =
        Stream.concat(former.getHoldersList().stream(), Stream.of(Restores.builder(attempt)))
            .toList();
    for (String host : needed) {
      if (liveness.isGone(host) || metadata.host(host).getReplaced()) {
        return fail(host + " can't confirm that the former group has stopped");
      }
    }
    return liveness.isCurrent() && needed.stream().allMatch(liveness::isResponsive)
        ? List.of(with(restore().toBuilder().setHasStoppedFormer(true)).build(), deleted(former))
        : List.of();
  }

  private List<GroupRecord> start() {
    Coverage coverage = coverage();
    if (coverage != Coverage.COMPLETE
        && restore().getHasStoppedFormer()
        && restore().getSource() == restore().getReplaces()
        && restore().getRequest() == attempt.getId()) {
      return buildAgain();
    } else if (coverage.needsConsent(attempt.getRestoreMillis()) && !restore().getAcceptsLoss()) {
      return List.of(
          Restores.failed(
              attempt, Cause.ARCHIVE_INCOMPLETE, coverage.describe(restore().getMillis())));
    }
    return List.of(
        with(restore().toBuilder()
                .setPhase(Phase.STARTED)
                .setIsComplete(coverage == Coverage.COMPLETE))
            .setState(State.LIVE)
            .addAllHolders(new TreeSet<>(attempt.getPlacesList()))
            .build());
  }

  private Coverage coverage() {
    GroupRecord source = metadata.groups().get(restore().getSource());
    if (restore().getIsComplete()) {
      return Coverage.COMPLETE;
    } else if (source == null || source.getId() == Metadata.GROUP) {
      return Coverage.UNKNOWN;
    }
    boolean isArchived = source.getTimeline().equals(attempt.getRestoreTimeline());
    return Coverage.of(metadata, source, isArchived ? restore().getIndex() : 0);
  }

  /** Begins a second attempt, for the commands that the former group has accepted during the first. */
  private List<GroupRecord> buildAgain() {
    GroupRecord draft =
        GroupRecord.newBuilder()
            .setId(NewGroups.newId(runtime))
            .setName(attempt.getName())
            .setRestoreMillis(attempt.getRestoreMillis())
            .setRestoreTimeline(attempt.getRestoreTimeline())
            .setRestore(restore().toBuilder().setPhase(Phase.BUILDING))
            .build();
    return groups
        .create(draft, 0) // A restored group takes its version from the archive.
        .map(second ->
            List.of(purged(with(restore().toBuilder().setPhase(Phase.OUTDATED)).build()), second))
        .orElseGet(() -> fail("too few hosts have joined"));
  }

  /** Discards a failed attempt, and brings the former group back if the restore has stopped it. */
  private List<GroupRecord> undo() {
    List<GroupRecord> records = new ArrayList<>(List.of(purged(attempt)));
    GroupRecord former = former().filter(group -> group.getState() == State.DELETED).orElse(null);
    if (former != null && restore().getHasStoppedFormer()) {
      if (groups.whyUnstopped(former).isPresent()) {
        return List.of();
      }
      records.addFirst(new Deletions(metadata).undeleted(former));
    }
    return records;
  }

  private List<GroupRecord> fail(String detail) {
    return List.of(Restores.failed(attempt, Cause.RESTORE_ABANDONED, detail));
  }

  private Optional<GroupRecord> former() {
    return restore().hasReplaces()
        ? Optional.ofNullable(metadata.groups().get(restore().getReplaces()))
        : Optional.empty();
  }

  private RestoreRecord restore() {
    return attempt.getRestore();
  }

  private GroupRecord.Builder with(RestoreRecord.Builder restore) {
    return attempt.toBuilder().setRestore(restore);
  }

  private GroupRecord deleted(GroupRecord group) {
    return new Deletions(metadata).deleted(group, runtime.currentTimeMillis());
  }

  private GroupRecord purged(GroupRecord group) {
    return deleted(group).toBuilder().setState(State.PURGED).clearFirstMembership().build();
  }
}
