package io.balsa.raft.server.host;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.RaftNode;
import io.balsa.raft.lifecycle.QuorumProbe;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.events.EventBuffer;
import io.balsa.raft.server.host.ReplicaEffect.Task;
import io.balsa.raft.server.host.ReplicaEvent.Preparation;
import io.balsa.raft.server.host.ReplicaEvent.Result;
import io.balsa.raft.server.host.ReplicaLoader.Action;
import io.balsa.raft.server.host.ReplicaState.Failure;
import io.balsa.raft.server.host.ReplicaTasks.Kind;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.stored.ReplicaRecords;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link ReplicaLife} of each replica of a host: feeds it the events, and runs its effects. Used on the lane of the {@link
 * HostAgent}; any thread may read the states.
 */
final class Replicas implements SupersededReplicas.Groups {
  private static final Logger log = LoggerFactory.getLogger(Replicas.class);

  final ReplicaFiles files;
  final ReplicaRecords records;
  final Machines machines;
  final Rehearsals rehearsals;
  final ReplicaLoader loader;
  final ReplicaDeletions deletions;

  /** By group id. Omits the groups whose life is {@link ReplicaLife#INITIAL}. */
  private final Map<Long, ReplicaLife> lives = new ConcurrentSkipListMap<>();

  private final ServerContext server;
  private final RaftRuntime.Lane lane;
  private final ReplicaTasks tasks;
  private final Listener listener;

  /** The first voters of the metadata group; empty until the host belongs to a cluster. */
  private Optional<Membership> founders = Optional.empty();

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

  /** Where the tasks of an event run. */
  private enum Mode {
    BACKGROUND,
    /** On the calling thread, because the host can't do anything else before. */
    BLOCKING
  }

  Replicas(
      ServerContext server,
      Archives archives,
      RaftRuntime.Lane lane,
      RaftRuntime.Lane timers,
      Listener listener) {
    this.server = server;
    this.lane = lane;
    this.listener = listener;
    this.machines = new Machines(server, lane, () -> listener.onStatusChange(Metadata.GROUP));
    this.rehearsals = new Rehearsals(server.name(), this::get, timers);
    this.tasks = new ReplicaTasks(server.runtime(), listener::onStatusChange);
    this.files = new ReplicaFiles(server, lane, this);
    this.records = files.records;
    this.loader = new ReplicaLoader(server, files, machines, rehearsals, archives, listener);
    this.deletions = new ReplicaDeletions(server, files);
  }

  /** Returns this host's replica of the metadata group; empty until the host belongs to a cluster. Thread-safe. */
  Optional<RaftNode<Boolean>> metadataNode() {
    return loader.metadataNode();
  }

  private ReplicaLife lifeOf(long group) {
    return lives.getOrDefault(group, ReplicaLife.INITIAL);
  }

  /** Thread-safe. */
  ReplicaState stateOf(long group) {
    return lifeOf(group).state();
  }

  /** Passes each replica's state to the action, in the order of the groups' ids. Omits those never used. Thread-safe. */
  void forEachState(BiConsumer<Long, ReplicaState> action) {
    lives.forEach((group, life) -> action.accept(group, life.state()));
  }

  /** Returns the group's replica, or null unless it is open. Thread-safe. */
  @Nullable Replica get(long group) {
    return stateOf(group).opened().orElse(null);
  }

  /** Returns the open replicas, in the order of their groups' ids. Thread-safe. */
  List<Replica> all() {
    List<Replica> open = new ArrayList<>();
    lives.values().forEach(life -> life.state().opened().ifPresent(open::add));
    return open;
  }

  /** Returns whether a stored replica had caught up before this process closed it. Thread-safe. */
  boolean hadCaughtUp(long group) {
    return lifeOf(group).hadCaughtUp();
  }

  boolean isBusy(long group) {
    return stateOf(group) instanceof ReplicaState.Busy;
  }

  /** Returns whether a task is opening, filling or deleting a replica, so that its record may change at any time. */
  boolean isInTransition(long group) {
    return stateOf(group) instanceof ReplicaState.Busy busy && busy.opened().isEmpty();
  }

  /** Returns the groups that are {@linkplain #isInTransition in transition}. */
  List<Long> inTransition() {
    return lives.keySet().stream().filter(this::isInTransition).toList();
  }

  /** Returns whether the group's replica neither runs, nor can begin to, even after a restart. */
  boolean isStoppedForGood(long group) {
    return !lifeOf(group).usesName()
        && !records.isRunning(group)
        && !(stateOf(group) instanceof ReplicaState.Deleting);
  }

  /** Returns why a replica has stopped, or can't be opened. Thread-safe. */
  Optional<String> failureOf(long group) {
    ReplicaState state = stateOf(group);
    return state.opened().flatMap(Replica::failure).or(state::whyClosed);
  }

  /** Returns whether damaged data has stopped the group's replica, or keeps it from opening. Thread-safe. */
  boolean isDamaged(long group) {
    ReplicaState state = stateOf(group);
    return state instanceof ReplicaState.Damaged
        || state.opened().flatMap(Replica::damage).isPresent();
  }

  /** Returns whether this host's replica has caught up, votes and has a leader. Thread-safe. */
  boolean isReady(GroupRecord group) {
    Replica replica = get(group.getId());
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
        && members.directories().getOrDefault(self, NO_DIRECTORY)
            == server.host().identity().directory();
  }

  /** Returns whether a group is purged, or has finished moving to its assigned hosts, as far as this host can see. */
  @Override
  public boolean isHealthy(GroupRecord group) {
    return group.getState() == GroupRecord.State.PURGED
        || (group.getState() == GroupRecord.State.LIVE
            && Metadata.isSettled(group)
            && (isReady(group) || !group.getPlacesList().contains(server.name())));
  }

  @Override
  public Optional<Boolean> has(GroupRecord group, History committed) {
    Optional<RaftNode<?>> own = currentNode(group.getId());
    if (own.isPresent()) {
      return Optional.of(History.of(own.get().logEnd()).contains(committed));
    }
    return currentNode(Metadata.GROUP)
        .flatMap(_ -> Proofs.ofFormerReplica(group, committed, server.settings().self()));
  }

  /** Returns the group's replica if it runs, and has caught up. */
  private Optional<RaftNode<?>> currentNode(long group) {
    return stateOf(group)
        .opened()
        .filter(replica -> replica.isRunning() && replica.hasCaughtUp() && !replica.isBlank())
        .flatMap(Replica::node);
  }

  /** Opens the metadata group. Its first voters are the founders of the cluster. */
  void openMetadata(Membership first) {
    founders = Optional.of(first);
    reopenMetadata();
  }

  /** Opens the metadata group if a recovery or a repair has closed it. A full disk can make several calls necessary. */
  void reopenMetadata() {
    if (founders.isPresent() && stateOf(Metadata.GROUP) instanceof ReplicaState.Closed) {
      Membership initial = ifFirstVoter(GroupId.of(Metadata.GROUP), founders.get());
      on(Metadata.GROUP, new ReplicaEvent.Open(Metadata.NAME, initial), Mode.BLOCKING);
    }
  }

  /** Opens the replicas that ran before the last stop. Called by the thread that starts the host. */
  void openStored() {
    records
        .running()
        .forEach((group, name) ->
            on(group, new ReplicaEvent.Open(name, Membership.NONE), Mode.BLOCKING));
  }

  /** Starts to open a replica, unless it is open or has failed. It bootstraps the group if this directory is one of the initial voters. */
  void ensureOpen(GroupRecord group) {
    long id = group.getId();
    boolean isImported = !group.getImporter().isEmpty();
    switch (stateOf(id)) {
      case ReplicaState.Open(Replica replica) when replica.hasRunOutOfMemory() ->
          on(
              id,
              new ReplicaEvent.Failed(
                  new Failure(Failure.Kind.OUT_OF_MEMORY, replica.failure().orElseThrow())));
      // A crash between a replica's record and its first write leaves it without its initial
      // membership.
      case ReplicaState.Open(Replica replica)
          when replica.isUnused() && !isImported && !initialMembership(group).voters().isEmpty() ->
          on(id, opening(group));
      case ReplicaState.Closed _ when !isNameInUse(group) -> on(id, opening(group));
      default -> {}
    }
  }

  private ReplicaEvent.Open opening(GroupRecord group) {
    Membership initial = initialMembership(group);
    boolean isImported = !group.getImporter().isEmpty();
    if (initial.voters().isEmpty() || !(isImported || group.hasRestoreMillis())) {
      return new ReplicaEvent.Open(group.getName(), initial);
    }
    return new ReplicaEvent.Open(
        group.getName(),
        isImported ? Membership.NONE : initial,
        Optional.of(
            new Preparation(
                isImported ? Kind.OPEN : Kind.RESTORE, () -> loader.prepare(group, initial))));
  }

  /** Returns the initial membership if this directory may bootstrap the group, and otherwise one without members. */
  Membership initialMembership(GroupRecord group) {
    return group.getFirstMembership().isEmpty()
        ? Membership.NONE
        : ifFirstVoter(
            GroupId.of(group.getId()),
            Membership.decode(Protobuf.unwrap(group.getFirstMembership())));
  }

  private Membership ifFirstVoter(GroupId id, Membership first) {
    return isOwnVoter(first) && !server.host().deletedGroups().contains(id)
        ? first
        : Membership.NONE;
  }

  /**
   * Returns whether an earlier group with the same name still has a replica here. That replica must stop first, because clients
   * find a replica by its name.
   */
  private boolean isNameInUse(GroupRecord group) {
    String name = group.getName();
    return !records.isRunning(group.getId())
        && (records.isRunning(name)
            || lives.values().stream()
                .anyMatch(life -> life.name().equals(name) && life.usesName()));
  }

  /**
   * Closes a replica that has never been used, lets a background task write its initial log and snapshot, and opens it again. The
   * future is complete by the time that the group has no background task.
   */
  CompletableFuture<Void> fill(GroupRecord group, BiConsumer<LogStore, SnapshotStore> task) {
    CompletableFuture<Void> filled = new CompletableFuture<>();
    Runnable work =
        () -> {
          runInto(() -> loader.fillIfEmpty(group, task), filled);
          loader.prepare(group, Membership.NONE);
        };
    on(
        group.getId(),
        new ReplicaEvent.Open(
            group.getName(), Membership.NONE, Optional.of(new Preparation(Kind.IMPORT, work))));
    whenIdle(group.getId())
        .execute(() ->
            filled.completeExceptionally(
                new IllegalStateException(
                    "the replica of " + group.getName() + " has stopped. Nothing was imported")));
    return filled;
  }

  static void runInto(Runnable work, CompletableFuture<Void> result) {
    try {
      work.run();
      result.complete(null);
    } catch (RuntimeException | Error e) {
      result.completeExceptionally(e);
    }
  }

  /** Returns an executor that runs a step on the lane as soon as the group has no background task. */
  Executor whenIdle(long group) {
    return tasks.whenIdle(group);
  }

  /** Passes on the results of the tasks that have ended. Then throws the exception of a task, if one has failed. */
  void finishTasks() {
    tasks.finish(this::on);
  }

  /** Passes an event to a replica, and runs the effects. If one fails, the others still run before its exception is thrown. */
  void on(long group, ReplicaEvent event) {
    // The agent has nothing to follow without the metadata.
    boolean isUrgent = group == Metadata.GROUP && event instanceof ReplicaEvent.Recover;
    on(group, event, isUrgent ? Mode.BLOCKING : Mode.BACKGROUND);
  }

  private void on(long group, ReplicaEvent event, Mode mode) {
    List<ReplicaEffect> effects = new ArrayList<>();
    // Atomic, because the lane already runs while another thread opens the stored replicas.
    lives.compute(
        group,
        (_, before) -> {
          ReplicaLife.Step step = (before == null ? ReplicaLife.INITIAL : before).on(event);
          effects.clear();
          effects.addAll(step.effects());
          return step.life().equals(ReplicaLife.INITIAL) ? null : step.life();
        });
    StorageException failure = null;
    for (ReplicaEffect effect : effects) {
      try {
        run(group, effect, mode);
      } catch (StorageException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private void run(long group, ReplicaEffect effect, Mode mode) {
    switch (effect) {
      case Task task when mode == Mode.BLOCKING -> runBlocking(group, task);
      case Task task -> tasks.start(group, kindOf(task), () -> perform(group, task));
      case ReplicaEffect.Start(Runnable start) -> start(group, start, mode);
      case ReplicaEffect.RecordDeleted _ -> records.markDeleted(group, records.nameOf(group));
      case ReplicaEffect.RecordDamage(Damage damage) -> records.markDamaged(group, damage);
      case ReplicaEffect.RetryAfter(Duration pause, Failure failure) ->
          lane.schedule(
              pause,
              () -> {
                on(group, new ReplicaEvent.Retry(failure));
                listener.onStatusChange(group);
              });
      case ReplicaEffect.StartProbe _ -> startProbe(group);
      case ReplicaEffect.StopProbe _ -> server.transport().probes().remove(group);
      case ReplicaEffect.LogRefusal(String reason) ->
          log.error(
              "{}: its replica of {} is damaged. It stays stopped: {}",
              server.name(),
              records.nameOf(group),
              reason);
    }
  }

  private void runBlocking(long group, Task task) {
    Result result = new ReplicaEvent.Aborted();
    try {
      result = perform(group, task);
    } finally {
      on(group, result, Mode.BLOCKING);
    }
  }

  private static Kind kindOf(Task task) {
    return switch (task) {
      case ReplicaEffect.Prepare(Preparation preparation) -> preparation.kind();
      case ReplicaEffect.Load _ -> Kind.OPEN;
      case ReplicaEffect.Stop _, ReplicaEffect.ReadHistory _ -> Kind.CLOSE;
      case ReplicaEffect.Rewrite _ -> Kind.RECOVER;
      case ReplicaEffect.Erase _ -> Kind.DELETE;
    };
  }

  /** Does the work of a task, on any thread. Blocks. */
  private Result perform(long group, Task task) {
    String name = lifeOf(group).name();
    return switch (task) {
      case ReplicaEffect.Prepare(Preparation preparation) ->
          loader.attempt(
              group,
              name,
              preparation.kind() == Kind.RESTORE ? Action.RESTORE : Action.OPEN,
              () -> {
                preparation.work().run();
                return new ReplicaEvent.Prepared();
              });
      case ReplicaEffect.Load(Membership initial) -> {
        records.markRunning(group, name);
        yield loader.load(group, name, initial);
      }
      case ReplicaEffect.Stop(Replica replica) -> stop(replica);
      case ReplicaEffect.Rewrite(Replica replica, Runnable change) -> {
        ReplicaEvent.Stopped stopped = stop(replica);
        if (stopped.damage().isPresent()) {
          yield stopped;
        }
        change.run();
        yield loader.load(group, name, Membership.NONE);
      }
      case ReplicaEffect.ReadHistory _ -> new ReplicaEvent.Inspected(deletions.committed(group));
      case ReplicaEffect.Erase(ReplicaEvent.Disposal disposal) -> deletions.delete(group, disposal);
    };
  }

  private static ReplicaEvent.Stopped stop(Replica replica) {
    replica.closer().run();
    return new ReplicaEvent.Stopped(replica.hasCaughtUp(), replica.damage().map(Damage::of));
  }

  private void start(long group, Runnable start, Mode mode) {
    try {
      start.run();
    } catch (RuntimeException | LinkageError | VirtualMachineError e) {
      if (group == Metadata.GROUP || e instanceof NodeStoppedException) {
        throw e;
      }
      Result result = loader.resultOf(group, lifeOf(group).name(), Action.OPEN, e);
      on(group, result instanceof ReplicaEvent.Failed ? result : new ReplicaEvent.Close(), mode);
    }
  }

  private void startProbe(long group) {
    log.warn(
        "{}: its replica of {} is damaged. Waiting until the group confirms a quorum without it",
        server.name(),
        records.nameOf(group));
    QuorumProbe probe =
        new QuorumProbe(
            server.transport(),
            server.runtime(),
            server.host().identity().cluster(),
            List.of(GroupId.of(group)));
    server.transport().probes().put(group, probe);
  }

  /** Closes all replicas. Called after the lane has ended. */
  void closeAll() {
    List<Result> unfinished = tasks.close();
    machines.awaitProbes();
    all().forEach(this::recordDamage);
    for (Result result : unfinished) {
      if (result instanceof ReplicaEvent.Loaded loaded) {
        loaded.replica().closer().run();
      }
    }
    all().forEach(replica -> replica.closer().run());
    lives.clear();
  }

  private void recordDamage(Replica replica) {
    try {
      replica
          .damage()
          .ifPresent(found -> records.markDamaged(replica.id().value(), Damage.of(found)));
    } catch (StorageException e) {
      log.warn("{}: can't record the damage of a replica", server.name(), e);
    }
  }
}
