package io.balsa.raft.server.host;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.OfflineLog;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.RaftWitness;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.events.EventBuffer;
import io.balsa.raft.server.events.EventMemory;
import io.balsa.raft.server.host.ReplicaTasks.Kind;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens, closes and recovers the replicas of a host. Used on the lane of the {@link HostAgent}, and by its {@link ReplicaTasks}. */
final class Replicas {
  private static final Logger log = LoggerFactory.getLogger(Replicas.class);

  /** A replica that has heard no leader for this many election timeouts can be recovered. */
  private static final int LEADERLESS_ELECTIONS = 3;

  private static final Duration RESTORE_RETRY_PAUSE = Duration.ofSeconds(10);

  final ReplicaFiles files;
  final Machines machines;
  final Rehearsals rehearsals;
  final ReplicaTasks tasks;
  final ReplicaFailures failures;
  final ReplicaDeletions deletions;
  final OutvotingMonitor outvotings;

  private final Map<Long, Replica> open = new ConcurrentSkipListMap<>();

  private final Set<Long> hadCaughtUp = ConcurrentHashMap.newKeySet();

  private final ServerContext server;
  private final RaftHost host;
  private final Archives archives;
  private final Listener listener;

  private final EventMemory eventMemory;

  /** The groups that this process has last begun to open, by their names. */
  private final Map<String, Long> lastOpened = new ConcurrentHashMap<>();

  /** The actions that close the replicas which a background task has loaded, and which the lane has yet to start. */
  private final Map<Long, Runnable> unstarted = new ConcurrentSkipListMap<>();

  private volatile Optional<RaftNode<Boolean>> metadataNode = Optional.empty();
  private boolean hasJoined;

  interface Listener {
    /** Called before a replica with data starts. */
    void onOpen(
        String name,
        RaftNode<SessionResult<Bytes>> node,
        StateMachine<Bytes> machine,
        EventBuffer events,
        DivergenceCheck check);

    void onStatusChange(long group);

    /** Called if the metadata group has failed, for another reason than damage. */
    void onFailure(NodeStoppedException failure);
  }

  Replicas(
      ServerContext server,
      Archives archives,
      RaftRuntime.Lane lane,
      RaftRuntime.Lane timers,
      Listener listener) {
    this.server = server;
    this.host = server.host();
    this.archives = archives;
    this.machines = new Machines(server, lane, () -> listener.onStatusChange(Metadata.GROUP));
    this.rehearsals = new Rehearsals(server.name(), open, timers);
    this.failures = new ReplicaFailures(timers);
    this.listener = listener;
    this.eventMemory = new EventMemory(server.settings().eventBytesMax());
    this.tasks = new ReplicaTasks(server.runtime(), listener::onStatusChange);
    this.files = new ReplicaFiles(server, lane, this::isHealthy);
    this.deletions = new ReplicaDeletions(server, this);
    this.outvotings = new OutvotingMonitor(server, open, files);
  }

  /** Returns this host's replica of the metadata group; empty until the host belongs to a cluster. Thread-safe. */
  Optional<RaftNode<Boolean>> metadataNode() {
    return metadataNode;
  }

  /** Returns the group's replica, or null unless it is open. Thread-safe. */
  @Nullable Replica get(long group) {
    return open.get(group);
  }

  /** Returns a live view of the open replicas, in the order of their groups' ids. Thread-safe. */
  Collection<Replica> all() {
    return Collections.unmodifiableCollection(open.values());
  }

  /** Returns whether a stored replica had caught up before this process closed it. Thread-safe. */
  boolean hadCaughtUp(long group) {
    return hadCaughtUp.contains(group);
  }

  /** Opens the metadata group. Its first voters are the founders of the cluster. */
  void openMetadata(Membership founders) {
    GroupId id = GroupId.of(Metadata.GROUP);

    server.metadata().reset();
    hasJoined = true;
    finishDeletion(id);
    RaftNode<Boolean> node;
    try {
      files.requireUndamaged(Metadata.GROUP);
      node = host.createGroup(id, server.metadata(), ifFirstVoter(id, founders));
    } catch (StorageException e) {
      if (DataCorruptionException.findIn(e).isEmpty()) {
        throw e;
      }
      onFailure(Metadata.GROUP, Metadata.NAME, "open", e);
      return;
    }
    node.onFailure(failure -> {
      if (DataCorruptionException.findIn(failure).isEmpty()) {
        listener.onFailure(failure);
      }
    });
    node.onRemoved(
        () -> log.info("{}: this host isn't a part of the cluster at present", server.name()));
    register(id, node::status, node::addListener, Optional.of(node), node.stopped(), node::close);
    node.start();
    metadataNode = Optional.of(node);
  }

  /** Opens the replicas that ran before the last stop. */
  void openStored() {
    new TreeMap<>(files.running).forEach((group, name) -> openNow(group, name));
  }

  /**
   * Starts to open a replica, unless it is open or has failed. The group must have no background task. The replica bootstraps the
   * group if this directory is one of the initial voters.
   */
  void ensureOpen(GroupRecord group) {
    Replica replica = open.get(group.getId());
    if (replica != null && replica.hasRunOutOfMemory()) {
      closeThen(
          group.getId(),
          () -> failures.addOutOfMemory(group.getId(), replica.failure().orElseThrow()));
      return;
    }
    boolean isImported = !group.getImporter().isEmpty();
    // An open replica that has never been used may still need its initial membership. A crash
    // between its marker file and its first write leaves such a replica.
    boolean isUnused = replica == null || (replica.isUnused() && !isImported);
    if (!isUnused || failures.contains(group.getId()) || isNameInUse(group)) {
      return;
    }
    Membership initial = initialMembership(group);
    if (replica == null || !initial.voters().isEmpty()) {
      close(group.getId());
      lastOpened.put(group.getName(), group.getId());
      Runnable opening = () -> openSoon(group, isImported ? Membership.NONE : initial);
      if (initial.voters().isEmpty() || !(isImported || group.hasRestoreMillis())) {
        opening.run();
      } else {
        tasks.start(
            group.getId(),
            isImported ? Kind.OPEN : Kind.RESTORE,
            () -> prepare(group, initial, opening));
      }
    }
  }

  private void openSoon(GroupRecord group, Membership initial) {
    tasks.start(
        group.getId(),
        Kind.OPEN,
        () -> {
          files.markRunning(group.getId(), group.getName());
          return tryLoad(group.getId(), group.getName(), initial);
        });
  }

  private void openNow(long group, String name) {
    lastOpened.put(name, group);
    tryLoad(group, name, Membership.NONE).ifPresent(Runnable::run);
  }

  /** Returns the initial membership if this directory may bootstrap the group, and otherwise one without members. */
  Membership initialMembership(GroupRecord group) {
    return group.getFirstMembership().isEmpty()
        ? Membership.NONE
        : ifFirstVoter(
            GroupId.of(group.getId()),
            Membership.decode(Protobuf.unwrap(group.getFirstMembership())));
  }

  /**
   * Returns whether an earlier group with the same name still has a replica here. That replica must stop first, because clients
   * find a replica by its name.
   */
  private boolean isNameInUse(GroupRecord group) {
    Long former = lastOpened.get(group.getName());
    return !files.running.containsKey(group.getId())
        && ((former != null && tasks.isBusy(former))
            || files.running.containsValue(group.getName()));
  }

  private Membership ifFirstVoter(GroupId id, Membership first) {
    return isOwnVoter(first) && !host.deletedGroups().contains(id) ? first : Membership.NONE;
  }

  /**
   * Prepares the stores of a new group's first voter: restores them from the archive, or discards the data of an interrupted
   * import. Returns {@code next}, or empty after a failure.
   */
  private Optional<Runnable> prepare(GroupRecord group, Membership first, Runnable next) {
    return attempt(
        group.getId(),
        group.getName(),
        group.hasRestoreMillis() ? "restore" : "open",
        () -> {
          if (group.hasRestoreMillis()) {
            restore(group, first);
          } else {
            fillIfEmpty(group, (store, snapshots) -> {});
          }
          return next;
        });
  }

  private void restore(GroupRecord group, Membership first) {
    long cluster = host.identity().cluster();
    fillIfEmpty(
        group,
        (store, snapshots) ->
            withMachine(
                group.getId(),
                group.getName(),
                machine -> archives.restore(cluster, group, first, machine, store, snapshots)));
  }

  /**
   * Closes a replica that has never been used, lets a background task write its initial log and snapshot, and opens it again. The
   * future is complete by the time that the group has no background task.
   */
  CompletableFuture<Void> fill(GroupRecord group, BiConsumer<LogStore, SnapshotStore> task) {
    CompletableFuture<Void> filled = new CompletableFuture<>();
    close(group.getId());
    tasks.start(
        group.getId(),
        Kind.IMPORT,
        () -> {
          runInto(() -> fillIfEmpty(group, task), filled);
          return Optional.of(() -> ensureOpen(group));
        });
    return filled;
  }

  private static void runInto(Runnable work, CompletableFuture<Void> result) {
    try {
      work.run();
      result.complete(null);
    } catch (RuntimeException | Error e) {
      result.completeExceptionally(e);
    }
  }

  /** If the log of a closed replica is empty, deletes its other data, and runs a task that must write the log last. */
  private void fillIfEmpty(GroupRecord group, BiConsumer<LogStore, SnapshotStore> task) {
    GroupId id = GroupId.of(group.getId());
    // Marks the replica as deleted while it is filled: a restart must not open the partial data,
    // and a purge must find it.
    files.markDeleted(group.getId(), group.getName());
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

  /**
   * Loads a replica from its stored data, on any thread. Returns the step that starts it on the agent's lane, or empty after a
   * failure.
   */
  private Optional<Runnable> tryLoad(long group, String name, Membership initial) {
    return attempt(group, name, "open", () -> load(GroupId.of(group), name, initial))
        .map(start ->
            () -> {
              var _ =
                  attempt(
                      group,
                      name,
                      "open",
                      () -> {
                        start.run();
                        return true;
                      });
            });
  }

  /**
   * Runs a step for one group, and returns empty if it fails, so that the other groups continue. A full disk or an error of an
   * object store doesn't count as a permanent failure.
   */
  private <T> Optional<T> attempt(long group, String name, String action, Supplier<T> step) {
    server.labels().add(group, name);
    try {
      return Optional.of(step.get());
    } catch (NodeStoppedException e) {
      throw e;
    } catch (RuntimeException | LinkageError | VirtualMachineError e) {
      onFailure(group, name, action, e);
      return Optional.empty();
    }
  }

  private void onFailure(long group, String name, String action, Throwable e) {
    log.error("{}: can't {} its replica of {} (g{})", server.name(), action, name, group, e);
    if (!StorageException.isShortage(e)) {
      String failure = "can't " + action + " it: " + e.getMessage();
      if (e.getCause() instanceof ArchiveReads.UnavailableException) {
        failures.addTemporary(group, failure, RESTORE_RETRY_PAUSE);
      } else if (Replica.isOutOfMemory(e)) {
        failures.addOutOfMemory(group, failure);
      } else if (DataCorruptionException.findIn(e).isPresent()
          && !files.deleted.containsKey(group)) {
        failures.addDamage(group, failure);
      } else if (action.equals("restore")) {
        failures.addFailedRestore(group, failure);
      } else {
        failures.addLasting(group, failure);
      }
    }
  }

  /** Returns the groups whose replicas don't run because of damage. Omits groups with a running background task. */
  SortedSet<Long> damaged() {
    SortedSet<Long> groups = new TreeSet<>(failures.damaged());
    open.values().stream()
        .filter(replica -> replica.damage().isPresent())
        .forEach(replica -> groups.add(replica.id().value()));
    groups.removeIf(tasks::isBusy);
    return groups;
  }

  private Runnable load(GroupId id, String name, Membership initial) {
    finishDeletion(id);
    files.requireUndamaged(id.value());
    if (server.settings().isWitness()) {
      return loadWitness(id, initial);
    }
    StateMachine<Bytes> machine = machines.open(name, files.state(id.value()));
    EventBuffer events = new EventBuffer(eventMemory);
    RaftNode<SessionResult<Bytes>> node;
    SessionStateMachine<Bytes> sessions;
    try {
      sessions = SessionStateMachine.of(machine, ResultCodec.BYTES);
      sessions.publishTo(events);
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
    unstarted.put(id.value(), closer);
    return () -> {
      DivergenceCheck check =
          server
              .checks()
              .add(
                  name,
                  node,
                  sessions,
                  files.divergence(id.value()),
                  finding -> files.markDivergedSoon(id.value(), finding, node.stopped()),
                  (meta, state) -> files.superseded.keepUncompared(id, name, meta, state));
      rehearsals.onOpen(name, node, machine.describeClass());
      node.onRemoved(() -> {}); // A move is no reason for a warning.
      register(id, node::status, node::addListener, Optional.of(node), node.stopped(), closer);
      unstarted.remove(id.value());
      log.info("{}: opened its replica of {} (g{})", server.name(), name, id.value());
      listener.onOpen(name, node, machine, events, check);
      var _ = node.startAsync().thenRun(() -> listener.onStatusChange(id.value()));
      archives.startArchiver(name, node, check);
    };
  }

  private Runnable loadWitness(GroupId id, Membership initial) {
    RaftWitness witness = host.openWitness(id, initial);
    return () ->
        register(
            id,
            witness::status,
            witness::addListener,
            Optional.empty(),
            witness.stopped(),
            witness::close);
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

  private void register(
      GroupId id,
      Supplier<NodeStatus> statuses,
      Consumer<Consumer<NodeStatus>> addListener,
      Optional<RaftNode<?>> node,
      CompletableFuture<Void> stopped,
      Runnable closer) {
    AtomicLong leaderSeenAt = new AtomicLong(server.runtime().nanoTime());
    AtomicBoolean hadLeader = new AtomicBoolean();
    open.put(
        id.value(),
        new Replica(id, statuses, node, stopped, closer, leaderSeenAt, new AtomicReference<>()));
    var _ = stopped.whenComplete((done, failure) -> listener.onStatusChange(id.value()));
    addListener.accept(status -> {
      if (hadLeader.getAndSet(status.leader().isPresent())) {
        leaderSeenAt.set(server.runtime().nanoTime());
      }
      listener.onStatusChange(id.value());
    });
  }

  /** Returns whether a task is opening, filling or deleting a replica, so that its marker files and failures may change at any time. */
  boolean isInTransition(long group) {
    return tasks.isBusy(group) && !open.containsKey(group);
  }

  /** Returns why a replica has stopped, or can't be opened. Thread-safe. */
  Optional<String> failureOf(long group) {
    return Optional.ofNullable(open.get(group))
        .flatMap(Replica::failure)
        .or(() -> failures.reasonOf(group));
  }

  /** Returns whether damaged data has stopped the group's replica, or keeps it from opening. Thread-safe. */
  boolean isDamaged(long group) {
    return failures.isDamaged(group)
        || Optional.ofNullable(open.get(group)).flatMap(Replica::damage).isPresent();
  }

  /** Returns whether this host's replica has caught up, votes and has a leader. Thread-safe. */
  boolean isReady(GroupRecord group) {
    Replica replica = open.get(group.getId());
    return replica != null
        && replica.isRunning()
        && replica.hasLeader()
        && !replica.isBlank()
        && replica.hasCaughtUp()
        && isOwnVoter(replica.status().committedMembership());
  }

  private boolean isOwnVoter(Membership members) {
    NodeId self = server.settings().self();
    return members.isVoter(self)
        && members.directories().getOrDefault(self, NO_DIRECTORY) == host.identity().directory();
  }

  /** Returns whether a group is purged, or has finished moving to its assigned hosts, as far as this host can see. */
  private boolean isHealthy(GroupRecord group) {
    return group.getState() == GroupRecord.State.PURGED
        || (group.getState() == GroupRecord.State.LIVE
            && Metadata.isSettled(group)
            && (isReady(group) || !group.getPlacesList().contains(server.name())));
  }

  /**
   * Stops a replica on another thread, because its state machine may block for good. The lane then takes the next
   * step. Has no effect while the group has a task.
   */
  void closeThen(long group, Runnable next) {
    Replica replica = open.get(group);
    Runnable closed =
        () -> {
          forgetClosed(group);
          next.run();
        };
    if (tasks.isBusy(group)) {
      return;
    } else if (replica == null) {
      closed.run();
    } else {
      tasks.start(
          group,
          Kind.CLOSE,
          () -> {
            replica.closer().run();
            return Optional.of(closed);
          });
    }
  }

  /** Stops a replica, keeps its data, and waits for its state machine. The group must have no background task. */
  private void close(long group) {
    Optional.ofNullable(open.get(group)).map(Replica::closer).ifPresent(Runnable::run);
    forgetClosed(group);
  }

  private void forgetClosed(long group) {
    unregister(group);
    failures.clear(group);
  }

  private void unregister(long group) {
    if (Optional.ofNullable(open.get(group)).filter(Replica::hasCaughtUp).isPresent()) {
      hadCaughtUp.add(group);
    }
    outvotings.remember(group);
    open.remove(group);
  }

  void closeAll() {
    tasks.close();
    machines.awaitProbes();
    unstarted.values().forEach(Runnable::run);
    List.copyOf(open.keySet()).forEach(this::close);
    outvotings.close();
  }

  /** Durably marks a replica as damaged, or as outvoted if it was. */
  void markDamaged(long group, String reason) {
    outvotings.remember(group);
    files.markDamaged(group, reason);
  }

  /** Stops a running replica for good. The next attempt to open it finds it damaged, which begins its repair. */
  void giveUp(long group, String reason) {
    markDamaged(group, reason);
    closeThen(group, () -> {});
  }

  /** Drops what this process remembers of a replica that has been deleted. */
  void forgetDeleted(long group) {
    hadCaughtUp.remove(group);
    lastOpened.values().remove(group);
  }

  /** Starts to open a stored replica again that {@link #closeThen} has closed. */
  void reopen(GroupRecord group) {
    openSoon(group, Membership.NONE);
  }

  /**
   * Makes a replica the only voter of its group, after the loss of the majority. The group gets a new archive timeline, and an
   * epoch (range of terms) above both the replica's own and the highest known one. The future completes on the lane.
   */
  CompletableFuture<Void> recover(long group, long epoch, long knownEpoch) {
    Replica replica = requireLeaderless(group, epoch);
    String name =
        group == Metadata.GROUP ? Metadata.NAME : Objects.requireNonNull(files.running.get(group));
    String timeline = "g" + NewGroups.newId(server.runtime());
    Function<Membership, Membership.Data> data =
        old ->
            GroupTags.data(
                GroupTags.branch(GroupTags.of(old), timeline, replica.status().lastIndex()));
    Consumer<StateMachine<?>> recovery =
        machine -> {
          requireNoRecentLeader(replica); // It may have heard one while it was stopping.
          log.warn(
              "{}: becoming the only voter of {}, as an administrator has requested",
              server.name(),
              name);
          Optional<EntryId> applied =
              machine instanceof DurableStateMachine<?> durable
                  ? Optional.of(durable.lastApplied())
                  : Optional.empty();
          host.useStores(
              replica.id(),
              (store, snapshots) ->
                  OfflineLog.makeOnlyVoter(
                      store,
                      snapshots,
                      replica.id(),
                      server.settings().self(),
                      applied,
                      data,
                      knownEpoch));
        };
    if (group != Metadata.GROUP) {
      return rewrite(replica, name, () -> withMachine(group, name, recovery));
    }
    rewriteMetadata(replica, () -> recovery.accept(server.metadata()));
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Closes, changes and reopens a replica in the background. It stays in the host's reports meanwhile, so that the administrator
   * doesn't recover another replica instead. If it is found damaged or outvoted before it has stopped, it is left to the repair.
   */
  private CompletableFuture<Void> rewrite(Replica replica, String name, Runnable change) {
    long group = replica.id().value();
    CompletableFuture<Void> reopened = new CompletableFuture<>();
    CompletableFuture<Void> changed = new CompletableFuture<>();
    tasks.start(
        group,
        Kind.RECOVER,
        () -> {
          replica.closer().run();
          if (replica.damage().isPresent()) {
            return Optional.of(
                () -> reopened.completeExceptionally(failedMeanwhile(replica, name)));
          }
          runInto(change, changed);
          Optional<Runnable> start = tryLoad(group, name, Membership.NONE);
          return Optional.of(() -> {
            unregister(group);
            start.ifPresent(Runnable::run);
            if (!files.running.containsKey(group)) { // It was deleted meanwhile.
              closeThen(group, () -> {});
            }
            reopened.complete(null);
          });
        });
    return reopened.thenCompose(done -> changed);
  }

  /** Like {@link #rewrite}, but blocks the lane, because the agent has nothing to follow without the metadata. */
  private void rewriteMetadata(Replica replica, Runnable change) {
    replica.closer().run();
    if (replica.damage().isPresent()) {
      throw failedMeanwhile(replica, Metadata.NAME);
    }
    forgetClosed(Metadata.GROUP);
    try {
      change.run();
    } finally {
      reopenMetadata();
    }
  }

  private IllegalStateException failedMeanwhile(Replica replica, String name) {
    return new IllegalStateException(
        "the replica of %s on %s wasn't recovered, because it has failed meanwhile: %s"
            .formatted(name, server.name(), replica.failure().orElseThrow()));
  }

  /** Empties this host's replica of the metadata group, so that it can join a recovered one. */
  void discardMetadata(long epoch) {
    Replica replica = requireLeaderless(Metadata.GROUP, epoch);
    rewriteMetadata(
        replica,
        () -> {
          requireNoRecentLeader(replica);
          host.deleteGroup(replica.id());
        });
  }

  /** Opens the metadata group if a recovery or a repair has closed it. A full disk can make several calls necessary. */
  void reopenMetadata() {
    if (hasJoined
        && !tasks.isBusy(Metadata.GROUP)
        && !failures.contains(Metadata.GROUP)
        && !open.containsKey(Metadata.GROUP)) {
      openMetadata(server.runtime().join(host.cluster()));
    }
  }

  private Replica requireLeaderless(long group, long epoch) {
    Replica replica = open.get(group);
    if (replica == null
        || !replica.isRunning()
        || tasks.isBusy(group)
        || replica.isBlank()
        || replica.epoch() != epoch) {
      throw notYet(
          server.name()
              + " has no running replica of "
              + server.labels().of(group)
              + " in epoch "
              + epoch);
    }
    requireNoRecentLeader(replica);
    Optional<Stall> stall = replica.status().stall();
    if (stall.isPresent()) { // It might never stop.
      throw notYet(
          "the replica of "
              + server.labels().of(group)
              + " on "
              + server.name()
              + " is stalled: "
              + stall.get());
    }
    return replica;
  }

  private RefusedException notYet(String why) {
    return new RefusedException(Obstacles.inProgress(why).withHost(server.name()));
  }

  private void requireNoRecentLeader(Replica replica) {
    long silence = server.runtime().nanoTime() - replica.leaderSeenAt().get();
    if (replica.status().leader().isPresent()
        || silence < server.electionTimeouts(LEADERLESS_ELECTIONS).toNanos()) {
      throw notYet(
          server.name()
              + " has recently started, or heard a leader of "
              + server.labels().of(replica.id()));
    }
  }

  private void withMachine(long group, String name, Consumer<StateMachine<?>> task) {
    StateMachine<Bytes> machine = machines.open(name, files.state(group));
    try {
      task.accept(SessionStateMachine.of(machine, ResultCodec.BYTES));
    } finally {
      machines.close(machine);
    }
  }
}
