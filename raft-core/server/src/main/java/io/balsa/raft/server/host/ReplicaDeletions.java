package io.balsa.raft.server.host;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.host.ReplicaTasks.Kind;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes replicas in the background. Whatever the reason, an outvoted replica is first copied to the {@link SupersededReplicas},
 * because it may have the only copy of some commands (decision 85). Used on the lane of the {@link HostAgent}.
 */
final class ReplicaDeletions {
  private static final Logger log = LoggerFactory.getLogger(ReplicaDeletions.class);

  /** When a deletion keeps a copy of the replica. */
  private enum Copy {
    ALWAYS,
    IF_OUTVOTED
  }

  private final ServerContext server;
  private final Replicas replicas;

  ReplicaDeletions(ServerContext server, Replicas replicas) {
    this.server = server;
    this.replicas = replicas;
  }

  /** Deletes a replica that its group no longer needs. */
  void delete(long group) {
    start(group, () -> deleteClosed(group, Copy.IF_OUTVOTED));
  }

  /** Deletes a replica that is damaged, or whose history a recovery has replaced, and keeps a copy. */
  void setAside(long group) {
    start(group, () -> deleteClosed(group, Copy.ALWAYS));
  }

  /**
   * Deletes a replica that has moved away, unless its log shows that it was added again in a later generation. It is closed
   * first, so that it can't become a voter after the check.
   */
  void deleteIfNotAfter(GroupRecord group) {
    Predicate<Membership> isAfter =
        members -> GroupTags.of(members).getGeneration() > group.getSettled();
    long id = group.getId();
    Replica replica = replicas.get(id);
    if (replica != null && isAfter.test(replica.status().membership())) {
      return;
    }
    Optional<Runnable> reopening =
        replica == null ? Optional.empty() : Optional.of(() -> replicas.reopen(group));
    start(
        id,
        () -> isAfter.test(storedMembership(id)) ? reopening : deleteClosed(id, Copy.IF_OUTVOTED));
  }

  /** Closes a replica, and then runs the deletion as its task. Has no effect during the pause after a failed copy. */
  private void start(long group, Supplier<Optional<Runnable>> deletion) {
    if (!replicas.failures.hasFailedCopy(group)) {
      replicas.closeThen(group, () -> replicas.tasks.start(group, Kind.DELETE, deletion));
    }
  }

  /** Returns the step that follows on the lane; empty if the replica stays because its copy has failed. */
  private Optional<Runnable> deleteClosed(long group, Copy copy) {
    GroupId id = GroupId.of(group);
    // After an interrupted deletion, a second copy would replace the first with an empty one.
    boolean mayBeOnlyCopy =
        replicas.files.isOutvoted(group) && !server.host().deletedGroups().contains(id);
    if ((copy == Copy.ALWAYS || mayBeOnlyCopy) && !tryCopy(id)) {
      return Optional.empty();
    }
    server.host().deleteGroup(id);
    replicas.files.forget(group);
    return Optional.of(() -> replicas.forgetDeleted(group));
  }

  private boolean tryCopy(GroupId id) {
    ReplicaFiles files = replicas.files;
    try {
      files.storeOutvoting(id.value()); // Otherwise, a crash would leave a copy that expires.
      server
          .host()
          .useStores(
              id,
              (store, snapshots) ->
                  files.superseded.begin(
                      id,
                      files.nameOf(id.value()),
                      files.reasonToKeep(id.value()),
                      store,
                      snapshots));
      return true;
    } catch (StorageException e) {
      String failure = replicas.failures.addFailedCopy(id.value(), e);
      log.error("{}: its replica of {} has stopped: {}", server.name(), id, failure);
      return false;
    }
  }

  /** Returns the newest membership in the log of a closed replica. */
  private Membership storedMembership(long group) {
    GroupId id = GroupId.of(group);
    AtomicReference<RestoredState> read = new AtomicReference<>();
    server.host().useStores(id, (store, snapshots) -> read.set(store.open(id)));
    RestoredState stored = Objects.requireNonNull(read.get());
    return stored.membershipAt(stored.lastIndex()).membership();
  }
}
