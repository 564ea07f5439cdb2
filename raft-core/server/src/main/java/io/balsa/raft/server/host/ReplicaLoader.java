package io.balsa.raft.server.host;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.RaftWitness;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.events.EventBuffer;
import io.balsa.raft.server.events.EventMemory;
import io.balsa.raft.server.host.ReplicaEvent.Loaded;
import io.balsa.raft.server.host.ReplicaEvent.Result;
import io.balsa.raft.server.host.ReplicaState.Failure;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.stored.ReplicaRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds replicas from their stored data, and writes the first data of new ones. Methods block; calls for one group must not overlap. */
final class ReplicaLoader {
  private static final Logger log = LoggerFactory.getLogger(ReplicaLoader.class);

  private final ServerContext server;
  private final RaftHost host;
  private final ReplicaFiles files;
  private final Machines machines;
  private final Rehearsals rehearsals;
  private final Archives archives;
  private final Replicas.Listener listener;
  private final EventMemory eventMemory;

  private volatile Optional<RaftNode<Boolean>> metadataNode = Optional.empty();

  enum Action {
    OPEN("open", Failure.Kind.LASTING),
    RESTORE("restore", Failure.Kind.RESTORE);

    private final String verb;
    private final Failure.Kind lasting;

    Action(String verb, Failure.Kind lasting) {
      this.verb = verb;
      this.lasting = lasting;
    }
  }

  ReplicaLoader(
      ServerContext server,
      ReplicaFiles files,
      Machines machines,
      Rehearsals rehearsals,
      Archives archives,
      Replicas.Listener listener) {
    this.server = server;
    this.host = server.host();
    this.files = files;
    this.machines = machines;
    this.rehearsals = rehearsals;
    this.archives = archives;
    this.listener = listener;
    this.eventMemory = new EventMemory(server.settings().eventBytesMax());
  }

  Optional<RaftNode<Boolean>> metadataNode() {
    return metadataNode;
  }

  /** Loads a replica. Only for the metadata group, a failure other than damage is thrown. */
  Result load(long group, String name, Membership initial) {
    GroupId id = GroupId.of(group);
    if (group == Metadata.GROUP) {
      return loadMetadata(id, initial);
    }
    return attempt(
        group,
        name,
        Action.OPEN,
        () -> {
          finishDeletion(id);
          files.records.requireUndamaged(group);
          return server.settings().isWitness()
              ? loadWitness(id, initial)
              : loadWithData(id, name, initial);
        });
  }

  private Result loadMetadata(GroupId id, Membership initial) {
    server.metadata().reset();
    finishDeletion(id);
    RaftNode<Boolean> node;
    try {
      files.records.requireUndamaged(Metadata.GROUP);
      node = host.createGroup(id, server.metadata(), initial);
    } catch (StorageException e) {
      if (DataCorruptionException.findIn(e).isEmpty()) {
        throw e;
      }
      return resultOf(Metadata.GROUP, Metadata.NAME, Action.OPEN, e);
    }
    Replica replica = replica(id, node::status, Optional.of(node), node.stopped(), node::close);
    return new Loaded(
        replica,
        () -> {
          node.onFailure(failure -> {
            if (DataCorruptionException.findIn(failure).isEmpty()) {
              listener.onFailure(failure);
            }
          });
          node.onRemoved(() ->
              log.info("{}: this host isn't a part of the cluster at present", server.name()));
          observe(replica, node::addListener);
          node.start();
          metadataNode = Optional.of(node);
        });
  }

  private Loaded loadWithData(GroupId id, String name, Membership initial) {
    StateMachine<Bytes> machine = machines.open(name, files.state(id.value()));
    EventBuffer events = new EventBuffer(eventMemory);
    RaftNode<SessionResult<Bytes>> node;
    SessionStateMachine<Bytes> sessions;
    try {
      sessions = SessionStateMachine.of(machine, ResultCodec.BYTES);
      sessions.publishTo(events);
      sessions.withholdNode();
      node = host.createGroup(id, sessions, initial);
    } catch (RuntimeException | Error e) {
      machines.close(machine);
      throw e;
    }
    AtomicBoolean isClosed = new AtomicBoolean();
    Runnable closer =
        () -> {
          node.close();
          if (!isClosed.getAndSet(true)) {
            machines.close(machine);
          }
        };
    Replica replica = replica(id, node::status, Optional.of(node), node.stopped(), closer);
    return new Loaded(
        replica,
        () -> {
          DivergenceCheck check =
              server
                  .checks()
                  .add(
                      name,
                      node,
                      sessions,
                      files.records.of(id.value()).flatMap(ReplicaRecord::divergence),
                      files.divergenceWriter(id.value(), node.stopped()),
                      (meta, state) -> files.superseded.keepUncompared(id, name, meta, state));
          if (machine instanceof RaftNode.Aware aware) {
            aware.onNodeCreated(check.guardedNode());
          }
          rehearsals.onOpen(name, node, machine.describeClass());
          node.onRemoved(() -> {}); // A move is no reason for a warning.
          observe(replica, node::addListener);
          log.info("{}: opened its replica of {} (g{})", server.name(), name, id.value());
          listener.onOpen(name, node, machine, events, check);
          var _ = node.startAsync().thenRun(() -> listener.onStatusChange(id.value()));
          archives.startArchiver(name, node, check);
        });
  }

  private Loaded loadWitness(GroupId id, Membership initial) {
    RaftWitness witness = host.openWitness(id, initial);
    Replica replica =
        replica(id, witness::status, Optional.empty(), witness.stopped(), witness::close);
    return new Loaded(replica, () -> observe(replica, witness::addListener));
  }

  /**
   * Cleans up after a crash: finishes an interrupted deletion of the replica, or else discards the partial copy that was to
   * precede the deletion.
   */
  private void finishDeletion(GroupId id) {
    if (host.deletedGroups().contains(id)) {
      files.deleteState(id.value());
    } else {
      files.superseded.abandon(id);
    }
  }

  private Replica replica(
      GroupId id,
      Supplier<NodeStatus> statuses,
      Optional<RaftNode<?>> node,
      CompletableFuture<Void> stopped,
      Runnable closer) {
    AtomicLong leaderSeenAt = new AtomicLong(server.runtime().nanoTime());
    return new Replica(id, statuses, node, stopped, closer, leaderSeenAt, new AtomicReference<>());
  }

  private void observe(Replica replica, Consumer<Consumer<NodeStatus>> addListener) {
    long group = replica.id().value();
    AtomicBoolean hadLeader = new AtomicBoolean();
    replica.leaderSeenAt().set(server.runtime().nanoTime());
    var _ = replica.stopped().whenComplete((_, _) -> listener.onStatusChange(group));
    addListener.accept(status -> {
      if (hadLeader.getAndSet(status.leader().isPresent())) {
        replica.leaderSeenAt().set(server.runtime().nanoTime());
      }
      listener.onStatusChange(group);
    });
  }

  /** Prepares the stores of a new group's first voter: restores them from the archive, or discards the data of an interrupted import. */
  void prepare(GroupRecord group, Membership first) {
    if (group.hasRestoreMillis()) {
      var _ = restore(group, first);
    } else {
      fillIfEmpty(group, (_, _) -> {});
    }
  }

  /** Fills the stores of a closed first voter from the archive. Returns the last entry; empty if the stores were filled before. */
  Optional<LogPoint> restore(GroupRecord group, Membership first) {
    long cluster = host.identity().cluster();
    AtomicReference<LogPoint> last = new AtomicReference<>();
    fillIfEmpty(
        group,
        (store, snapshots) ->
            withMachine(
                group.getId(),
                group.getName(),
                machine ->
                    last.set(archives.restore(cluster, group, first, machine, store, snapshots))));
    return Optional.ofNullable(last.get());
  }

  /** If the log of a closed replica is empty, deletes its other data, and runs a task that must write the log last. */
  void fillIfEmpty(GroupRecord group, BiConsumer<LogStore, SnapshotStore> task) {
    GroupId id = GroupId.of(group.getId());
    // Marks the replica as deleted while it is filled: a restart must not open the partial data,
    // and a purge must find it.
    files.records.markDeleted(group.getId(), group.getName());
    host.useStores(
        id,
        (store, snapshots) -> {
          if (store.open(id).isEmpty()) {
            files.deleteState(group.getId());
            snapshots.delete(id);
            task.accept(store, snapshots);
          }
        });
  }

  /** Runs a task with the state machine of a closed replica. */
  void withMachine(long group, String name, Consumer<StateMachine<?>> task) {
    if (group == Metadata.GROUP) {
      task.accept(server.metadata());
      return;
    }
    StateMachine<Bytes> machine = machines.open(name, files.state(group));
    try {
      task.accept(SessionStateMachine.of(machine, ResultCodec.BYTES));
    } finally {
      machines.close(machine);
    }
  }

  /** Runs a step for one group, and turns its failure into a result, so that the other groups continue. */
  Result attempt(long group, String name, Action action, Supplier<Result> step) {
    server.labels().add(group, name);
    try {
      return step.get();
    } catch (NodeStoppedException e) {
      throw e;
    } catch (RuntimeException | LinkageError | VirtualMachineError e) {
      return resultOf(group, name, action, e);
    }
  }

  /** Logs and classifies a failure. A full disk or an error of an object store doesn't count as a lasting one. */
  Result resultOf(long group, String name, Action action, Throwable e) {
    log.error("{}: can't {} its replica of {} (g{})", server.name(), action.verb, name, group, e);
    String reason = "can't " + action.verb + " it: " + e.getMessage();
    Optional<DataCorruptionException> damage = DataCorruptionException.findIn(e);
    if (StorageException.isShortage(e)) {
      return new ReplicaEvent.Aborted();
    } else if (e.getCause() instanceof ArchiveReads.UnavailableException) {
      return new ReplicaEvent.Failed(new Failure(Failure.Kind.ARCHIVE_UNAVAILABLE, reason));
    } else if (Replica.isOutOfMemory(e)) {
      return new ReplicaEvent.Failed(new Failure(Failure.Kind.OUT_OF_MEMORY, reason));
    } else if (damage.isPresent() && files.records.isRunning(group)) {
      return new ReplicaEvent.DamageFound(Damage.of(damage.get(), reason));
    }
    return new ReplicaEvent.Failed(new Failure(action.lasting, reason));
  }
}
