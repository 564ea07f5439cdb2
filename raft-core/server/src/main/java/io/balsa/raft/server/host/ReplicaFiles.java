package io.balsa.raft.server.host;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.divergence.Finding;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.stored.ReplicaRecords;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A server's files outside of its log and snapshot stores: the records of the replicas, and the directories of the state machines.
 * Blocks; calls for the same group must not overlap.
 */
final class ReplicaFiles {
  /*
   *   log/, snapshots/   the stores
   *   state/ID/          the directory of a state machine
   *   replicas/ID        see ReplicaRecords
   *   superseded/        see FormerFolders
   *   imports/           the scratch directories of Imports
   *   probe/             the scratch directory of Machines
   *
   * HostDirectory, DirectoryFormat, DirectoryRepair and DirectoryLocation describe the other files.
   */
  static final String STATE = "state";
  private static final Duration SHORTAGE_PAUSE = Duration.ofMillis(250);

  final ReplicaRecords records;
  final SupersededReplicas superseded;

  private final Disk disk;
  private final Path root;
  private final RaftRuntime.Lane lane;

  private interface Step<T> {
    T run() throws IOException;
  }

  ReplicaFiles(ServerContext server, RaftRuntime.Lane lane, SupersededReplicas.Groups groups) {
    this.lane = lane;
    this.disk = server.settings().disk();
    this.root = server.settings().directory();
    this.records = onDisk(() -> ReplicaRecords.open(disk, root));
    this.superseded = onDisk(() -> SupersededReplicas.open(server, lane, groups));
  }

  /**
   * Returns a thread-safe function that stores a replica's latest finding of divergence, or its absence, on the lane. It does nothing
   * once the replica has stopped, because a new replica may have replaced it.
   */
  Consumer<Optional<Finding>> divergenceWriter(long group, CompletableFuture<Void> stopped) {
    AtomicReference<Finding> latest = new AtomicReference<>();
    return finding -> {
      latest.set(finding.orElse(null));
      lane.execute(() -> writeDivergence(group, latest, stopped));
    };
  }

  /** Retries while a copy-on-write file system is full, because the replica reports each finding only once. */
  private void writeDivergence(
      long group, AtomicReference<Finding> latest, CompletableFuture<Void> stopped) {
    try {
      if (!stopped.isDone()) {
        records.setDivergence(group, Optional.ofNullable(latest.get()));
      }
    } catch (StorageException e) {
      if (!StorageException.isShortage(e)) {
        throw e;
      }
      lane.schedule(SHORTAGE_PAUSE, () -> writeDivergence(group, latest, stopped));
    }
  }

  /** Deletes a replica's state, and then its record. In this order, a crash leaves no state without a record. */
  void forget(long group) {
    deleteState(group);
    if (group != Metadata.GROUP) {
      records.remove(group);
    }
  }

  /** Returns the directory of a state machine, and creates it if necessary. */
  Path state(long group) {
    Path directory = root.resolve(STATE).resolve(Long.toString(group));
    return onDisk(() -> {
      disk.createDirectory(root.resolve(STATE), Long.toString(group));
      return directory;
    });
  }

  /** Deletes the state of a replica that the stores no longer have, or moves it to the replica's copy. */
  void deleteState(long group) {
    Path state = root.resolve(STATE).resolve(Long.toString(group));
    var _ =
        onDisk(() -> {
          superseded.finish(GroupId.of(group), state);
          disk.deleteAll(state);
          disk.force(Objects.requireNonNull(state.getParent()));
          return state;
        });
    records.clearFindings(group);
  }

  private <T> T onDisk(Step<T> step) {
    try {
      return step.run();
    } catch (IOException e) {
      throw new StorageException("can't use " + root + ": " + e, e);
    }
  }
}
