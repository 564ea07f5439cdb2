package io.balsa.raft.testkit.simulator;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.RaftWitness;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.CoreConfig;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.ProtocolPrinter;
import io.balsa.raft.protocol.RaftCore;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.application.HostApplication;
import io.balsa.raft.testkit.disk.FaultyDisk;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.NodeView;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A simulated machine whose process runs a real {@link RaftHost} with file stores. Only the disk survives a crash. */
final class SimNode<S extends StateMachine<?>> implements NodeView {
  private static final Path LOG = Path.of("/log");
  private static final Path SNAPSHOTS = Path.of("/snapshots");

  private enum State {
    DOWN,
    STARTING,
    RUNNING,
    STOPPING
  }

  private final Simulation<S> simulation;
  private final NodeState<S> states;
  private final NodeId id;
  private final SplittableRandom random;
  private final SimDisk disk;
  private final ExpectedLog log;
  private State state = State.DOWN;
  private long incarnation;
  private long driftPpm;
  private long snapshotIndex;
  private boolean hasLostDisk;
  private boolean isHealed;
  private CoreStatus status;

  // The parts of the latest process.
  private @Nullable SimProcess process;
  private @Nullable ObservedTransport transport;
  private @Nullable ObservedCore core;
  private @Nullable NodeRequests requests;
  private @Nullable RaftHost host;
  private @Nullable RaftWitness witness;
  private @Nullable RaftNode<Object> raftNode;
  private @Nullable HostApplication application;

  /** Creates a node that is down. */
  SimNode(Simulation<S> simulation, NodeId id) {
    this.simulation = simulation;
    this.states = new NodeState<>(simulation);
    this.id = id;
    this.random = simulation.world().random("node " + id);
    this.disk = new SimDisk(simulation.world(), id.value());
    this.log = new ExpectedLog(simulation, this);
    CoreConfig config =
        new CoreConfig(id, GroupId.DEFAULT, simulation.swarm().raft, isWitness(), 0);
    this.status = RaftCore.restore(config, RestoredState.empty(1), 0, 0, 0).status();
    disk.setFlushNanos(simulation.swarm().writeNanos);
    if (id.value().equals("n" + simulation.swarm().fastClock())) {
      simulation.reached(Coverage.FAST_CLOCK);
      driftPpm = 1_000_000;
    } else if (simulation.swarm().has(FaultKind.DRIFTS)) {
      simulation.reached(Coverage.DRIFT);
      driftPpm = random.nextLong(-SwarmConfig.DRIFT_PPM_MAX, SwarmConfig.DRIFT_PPM_MAX + 1);
    }
  }

  @Override
  public NodeId id() {
    return id;
  }

  /** Returns whether the node has completed its start, and its process still exists. */
  @Override
  public boolean isRunning() {
    return state == State.RUNNING || state == State.STOPPING;
  }

  @Override
  public boolean isWitness() {
    return simulation.initial().isWitness(id);
  }

  @Override
  public long incarnation() {
    return incarnation;
  }

  @Override
  public CoreStatus status() {
    return status;
  }

  @Override
  public LogImage cache() {
    return log.submitted();
  }

  @Override
  public LogImage durableLog() {
    return log.durable();
  }

  /** A witness has no state, so it needs no snapshot. */
  @Override
  public long snapshotIndex() {
    return isWitness() ? Long.MAX_VALUE : Math.max(snapshotIndex, states.flushedIndex());
  }

  long storedSnapshotIndex() {
    return snapshotIndex;
  }

  void setSnapshotIndex(long index) {
    snapshotIndex = index;
  }

  void setStatus(CoreStatus latest) {
    status = latest;
  }

  boolean isDown() {
    return state == State.DOWN;
  }

  /** Returns whether the node is running, or is down with a log whose content is known. */
  boolean isSettled() {
    return state == State.RUNNING || (isDown() && log.isCertain());
  }

  boolean isPaused() {
    return !isDown() && process().isPaused();
  }

  boolean isLeader() {
    return isRunning() && status.role() == Role.LEADER;
  }

  boolean hasLostDisk() {
    return hasLostDisk;
  }

  /** Returns whether the disk contains no log entries and only the initial hard state. */
  boolean hasBlankDisk() {
    return durableLog().hardState().equals(HardState.INITIAL) && durableLog().lastIndex() == 0;
  }

  NodeState<S> states() {
    return states;
  }

  SimDisk disk() {
    return disk;
  }

  ExpectedLog log() {
    return log;
  }

  // The parts of a running node. A witness has neither a RaftNode nor a state machine.

  SimProcess process() {
    return Objects.requireNonNull(process);
  }

  ObservedTransport transport() {
    return Objects.requireNonNull(transport);
  }

  ObservedCore core() {
    return Objects.requireNonNull(core);
  }

  NodeRequests requests() {
    return Objects.requireNonNull(requests);
  }

  RaftHost host() {
    return Objects.requireNonNull(host);
  }

  RaftNode<Object> raftNode() {
    return Objects.requireNonNull(raftNode);
  }

  S stateMachine() {
    return states.current();
  }

  private HostApplication application() {
    return Objects.requireNonNull(application);
  }

  /** Returns the last index that the state machine has applied. */
  long appliedIndex() {

    return witness == null ? states.appliedIndex() : witness.status().appliedIndex();
  }

  // ---- Starts and stops

  /** Starts a process if the node is down. The start takes some time. */
  void restart() {
    if (isDown()) {
      simulation.trace().note(id.value(), "starts");
      if (incarnation++ > 0) {
        simulation.reached(Coverage.RESTART);
      }
      state = State.STARTING;
      process = simulation.world().newProcess(id.value());
      process.setClockDrift(driftPpm);
      Incarnation life = new Incarnation(simulation, this, process);
      transport = new ObservedTransport(life);
      core = new ObservedCore(life);
      requests = new NodeRequests(life);
      process.spawn(() -> start(life));
    }
  }

  private void start(Incarnation life) {
    try {
      life.pass(CrashPoint.RECOVERY_BEGINS);
      Disk files = disk.mount(life.process());
      LogStore logStore = FileLogStore.on(files, LOG, simulation.segmentBytes());
      host =
          RaftHost.builder(id)
              .config(simulation.swarm().raft)
              .runtime(life.process())
              .observer(core())
              .transport(transport())
              .logStore(new ObservedLogStore(life, logStore))
              .snapshotStore(
                  new ObservedSnapshotStore(life, FileSnapshotStore.on(files, SNAPSHOTS)))
              .start();
      open(life);
      if (simulation.initial().isVoter(id)) { // like a careless operator, at each start
        host.bootstrap(simulation.initial().voters());
      }
      life.process().checkAlive();
      state = State.RUNNING;
      startApplication(life);
    } catch (RaftException e) {
      onFailure(life, e, true);
    }
  }

  private void open(Incarnation life) {
    if (isWitness()) {
      witness = host().openWitness(GroupId.DEFAULT, simulation.initial());
      witness.onFailure(e -> onFailure(life, e, false));
    } else {

      raftNode = host().openGroup(GroupId.DEFAULT, states.open(life), simulation.initial());
      raftNode.onFailure(e -> onFailure(life, e, false));
    }
  }

  private void startApplication(Incarnation life) {
    application =
        simulation
            .application()
            .onStarted(
                life.process(),
                host(),
                witness != null ? witness::status : raftNode()::status,
                e -> onFailure(life, e, true));
    if (simulation.probesNodes() && !isWitness()) {
      application.probe(raftNode(), states);
    }
  }

  /**
   * Ends the process after its node has failed, as an application would. Also fails the run, unless the cause is an injected
   * error, or a full disk during the start.
   */
  private void onFailure(Incarnation life, RaftException failure, boolean isOpening) {
    life.process().checkAlive();
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    boolean isDiskError =
        cause instanceof IOException
            && FaultyDisk.Fault.BROKEN.message().equals(cause.getMessage());
    if (isDiskError || (isOpening && StorageException.isShortage(failure))) {
      simulation.reached(Coverage.STOPPED_BY_DISK_ERROR);
    } else if (!(cause instanceof CrashInjector.InjectedFailure)) {
      simulation.trace().note(id.value(), "fails: " + failure.getMessage());
      simulation.world().fail(cause);
    }
    if (state == State.RUNNING && random.nextBoolean()) {
      stop();
    } else {
      exit("after an error");
    }
  }

  /** Closes the host of a running node, ends the process, and restarts it later. */
  void stop() {
    if (state == State.RUNNING && !application().prepareClose()) {
      exit("while it opens or closes a group");
    } else if (state == State.RUNNING) {
      state = State.STOPPING;
      SimProcess stopping = process();
      stopping.spawn(() -> {
        host().close();
        stopping.checkAlive();
        requests().checkAllCompleted();
        application().checkClosed();
        simulation.reached(Coverage.GRACEFUL_STOP);
        exit("after it has closed its host");
      });
    }
  }

  /**
   * Often ends the process after it has written the tombstone of a deleted group. Deletions are too rare for an armed crash point
   * to hit them.
   */
  void onTombstoneWritten() {
    if (simulation.swarm().has(FaultKind.CRASH_POINTS)
        && !simulation.crashPoints().isDisarmed()
        && random.nextBoolean()) {
      exit("after it has written a tombstone");
    }
  }

  private void exit(String explanation) {
    crash(explanation);
    simulation.world().after(isHealed ? 0 : random.nextLong(3 * World.SECOND), this::restart);
  }

  /** Kills the process or cuts the power, unless the node is down. The explanation is for the trace. */
  void crash(String explanation) {
    if (isDown()) {
      return;
    }
    boolean losesPower = simulation.swarm().powerFailures && random.nextInt(4) > 0;
    simulation.trace().note(id.value(), (losesPower ? "loses power " : "ends ") + explanation);
    simulation.reached(log.isWriting() ? Coverage.CRASH_WHILE_WRITING : Coverage.CRASH);
    state = State.DOWN;
    process().crash();
    states.onCrash(losesPower);
    if (losesPower) {
      disk.losePower();
      if (!log.isCertain()) {
        simulation.reached(Coverage.CRASH_TEARS_WRITE);
      }
    }
    log.onCrashed();
    simulation.world().after(0, requests()::abandon);
  }

  /** Replaces the disk with a blank one while the node is down. The node keeps its name. */
  void loseDisk() {
    hasLostDisk = true;
    simulation.invariants().onWiped(this);
    disk.wipe();
    states.wipe();
    log.onWiped();
    snapshotIndex = 0;
  }

  /** Ends all faults of the node. */
  void heal() {
    isHealed = true;
    disk.heal();
    disk.setFlushNanos(simulation.swarm().writeNanos);
    restart();
    process().resume();
  }

  // Further faults. They have no effect on a node that is down.

  /** Sets the monotonic clock ahead, and the wall clock ahead or back. */
  void jumpClock(long nanos) {
    if (!isDown()) {
      process().jumpClock(nanos);
      simulation.sessionExpiry().onClockJump(nanos);
      long millis = nanos / 1_000_000;
      process().jumpWallClock(millis % 2 == 0 ? millis : -millis);
    }
  }

  void drift(long partsPerMillion) {
    if (!isDown()) {
      driftPpm = partsPerMillion;
      process().setClockDrift(partsPerMillion);
    }
  }

  /** Lets the transport report that the peer has refused a connection. */
  void reportUnreachable(NodeId peer) {
    if (!isDown()) {
      transport().inject(raft -> raft.onPeerUnreachable(peer));
    }
  }

  void transferLeadership(NodeId target) {
    if (isRunning() && !isWitness()) {
      simulation.onNamedAsLeader(target);
      var _ = raftNode().transferLeadership(target);
    }
  }

  void takeSnapshot() {
    if (isRunning() && !isWitness()) {
      var _ = raftNode().takeSnapshot();
    }
  }

  Link linkTo(SimNode<?> other) {
    return new Link(id.value(), other.id.value());
  }

  /** Describes the node for failure messages. */
  @Override
  public String toString() {
    return "%s %s durable=%s %s..%s incarnation=%d%s"
        .formatted(
            isPaused() ? "PAUSED" : state,
            ProtocolPrinter.status(status),
            durableLog().hardState(),
            durableLog().base().last(),
            durableLog().last(),
            incarnation,
            isRunning() && core().hasUndecided() ? " with undecided requests" : "");
  }
}
