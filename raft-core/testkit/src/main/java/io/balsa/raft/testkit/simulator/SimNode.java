package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.CoreConfig;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.RaftCore;
import io.balsa.raft.protocol.ReadDecision;
import io.balsa.raft.protocol.Ready;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.NodeView;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * A simulated node: the real core with a driver whose event loop, log writer, sender and applier are events instead of
 * threads. Only the node's disk survives a crash.
 */
final class SimNode<S extends StateMachine<?>> implements NodeView {
  /** The node's connection to the other nodes. */
  interface Peers {
    void send(NodeId from, NodeId to, Message message);

    void sendSnapshot(NodeId from, Send.SendSnapshot send);
  }

  private static final long LOOP_DELAY_NANOS = 50_000;
  private static final int COMMIT_HINT_ODDS = 37;
  private static final int EXCESSIVE_DRIFT_FACTOR = 5;

  private final SimContext world;
  private final Peers peers;
  private final SimWorkload<S> subject;
  private final CoreConfig config;
  private final SimClock clock;
  private final SplittableRandom random;
  private final SimDisk disk;

  // The state of one incarnation.
  private RaftCore core;
  private CoreStatus status;
  private SimApplier<S> applier;
  private PendingRequests requests;
  private boolean running;
  private boolean lostDisk;
  private boolean paused;
  private long incarnation;
  private final Deque<Input> inbox = new ArrayDeque<>();
  private final Deque<Runnable> deferredActions = new ArrayDeque<>();
  private SimSender sender;
  private ComponentStall snapshotReader;
  private boolean loopScheduled;
  private final Set<Long> leaseReads = new TreeSet<>();
  private long wakeAt = Long.MAX_VALUE;
  private boolean timerLost;
  private SimFailureDetector failureDetector;

  SimNode(
      SimContext world,
      Peers peers,
      SimWorkload<S> subject,
      NodeId id,
      boolean isWitness,
      SnapshotMeta base,
      SplittableRandom random) {
    this.world = world;
    this.peers = peers;
    this.subject = subject;
    this.random = random;
    this.config = config(world.swarm(), id, isWitness);
    this.disk = new SimDisk(world, this, base, random.split());
    this.clock = new SimClock(random.nextLong(1_000_000_000L), drift(id));
    start();
  }

  /**
   * Returns the drift of the node's clock, which is at most 10 % in either direction. In some runs, the clock of one
   * node runs at twice the normal speed instead.
   */
  private long drift(NodeId id) {
    if (id.value().equals("n" + world.swarm().fastClock())) {
      world.reached(Coverage.FAST_CLOCK);
      return 1_000_000;
    }
    boolean worse = world.has(PlantedBug.CLOCKS_WORSE_THAN_DECLARED);
    if (!worse && !world.swarm().has(FaultKind.DRIFTS)) {
      return 0;
    }
    world.reached(Coverage.DRIFT);
    int ppmMax = SimClock.DRIFT_PPM_MAX * (worse ? EXCESSIVE_DRIFT_FACTOR : 1);
    return random.nextLong(-ppmMax, ppmMax + 1);
  }

  private static CoreConfig config(SwarmConfig swarm, NodeId id, boolean isWitness) {
    RaftConfig settings =
        RaftConfig.builder()
            .electionTimeout(Duration.ofNanos(swarm.electionNanos))
            .heartbeatInterval(Duration.ofNanos(swarm.heartbeatNanos))
            .appendEntriesMax(swarm.appendEntriesMax)
            .appendBytesMax(swarm.appendBytesMax)
            .inflightAppendsMax(swarm.inflightAppendsMax)
            .inflightBytesMax(swarm.inflightBytesMax)
            .uncommittedBytesMax(swarm.uncommittedBytesMax)
            .commandBytesMax(1 << 16)
            .leaseClockDriftPpm(swarm.leaseClockDriftPpm)
            .bootstrapQuorum(swarm.majorityStarts ? BootstrapQuorum.MAJORITY : BootstrapQuorum.ALL)
            .quiesceAfter(Duration.ofNanos(swarm.quiesceAfterNanos))
            .buildUnchecked();
    return new CoreConfig(id, GroupId.DEFAULT, settings, isWitness);
  }

  // The view for the invariants.

  @Override
  public NodeId id() {
    return config.self();
  }

  @Override
  public boolean isRunning() {
    return running;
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
    return disk.cache();
  }

  @Override
  public LogImage durableLog() {
    return disk.durableLog();
  }

  @Override
  public long snapshotIndex() {
    return disk.snapshotIndex();
  }

  SimDisk disk() {
    return disk;
  }

  SimApplier<S> applier() {
    return applier;
  }

  PendingRequests requests() {
    return requests;
  }

  SimSender sender() {
    return sender;
  }

  /**
   * Returns the component that reads snapshots for other nodes. A stall of this component delays snapshot transfers.
   */
  ComponentStall snapshotReader() {
    return snapshotReader;
  }

  /** Returns whether this node stores no commands. Its state machine remains empty. */
  @Override
  public boolean isWitness() {
    return config.witness();
  }

  boolean isPaused() {
    return paused;
  }

  boolean isLeader() {
    return running && status.role() == Role.LEADER;
  }

  // Starts and stops.

  private void start() {
    incarnation++;
    world.pass(CrashPoint.RECOVERY_BEGINS, this);
    disk.recover().forEach(note -> world.trace().note(id().value(), note));
    world.pass(CrashPoint.RECOVERY_LOG_READ, this);
    applier = new SimApplier<>(world, this, subject.create());
    applier.recover();
    world.pass(CrashPoint.RECOVERY_SNAPSHOT_RESTORED, this);
    sender = new SimSender(world, this, peers, random.split());
    snapshotReader = new ComponentStall(world, this, () -> {});
    requests = new PendingRequests(world, this, incarnation, Optional.ofNullable(requests));
    long seed = random.nextLong();
    core =
        RaftCore.restore(
            config, durableLog().restored(incarnation), applier.appliedIndex(), seed, localNow());
    world.pass(CrashPoint.RECOVERY_ENDS, this);
    status = core.status();
    failureDetector = new SimFailureDetector(config.settings(), incarnation);
    running = true;
    paused = false;
    timerLost = false;
    wakeAt = Long.MAX_VALUE;
    world.invariants().onStarted(this);
    scheduleLoop();
  }

  /** @param explanation the text that follows "crashes" in the trace, such as {@code "after a graceful stop"} */
  void crash(String explanation) {
    world
        .trace()
        .note(
            id().value(), (disk.isWriting() ? "crashes while writing " : "crashes ") + explanation);
    world.reached(disk.isWriting() ? Coverage.CRASH_WHILE_WRITING : Coverage.CRASH);
    running = false;
    paused = false;
    inbox.clear();
    deferredActions.clear();
    loopScheduled = false;
    disk.crash();
    world.invariants().onCrashed(this);
    requests.abandon();
  }

  /** Replaces the disk with a blank one while the node is down. The node will restart under its old name without any data. */
  void loseDisk() {
    lostDisk = true;
    world.invariants().onWiped(this);
    disk.replace();
  }

  /** Returns whether the disk is blank: it contains no log entries and only the initial hard state. */
  boolean hasBlankDisk() {
    return durableLog().hardState().equals(HardState.INITIAL) && durableLog().lastIndex() == 0;
  }

  /** Stops the node after making all submitted operations durable. */
  void stop() {
    disk.writeAll();
    crash("after a graceful stop");
  }

  void restart() {
    if (!running) {
      world.trace().note(id().value(), "restarts");
      world.reached(Coverage.RESTART);
      start();
    }
  }

  void pause() {
    paused = true;
  }

  void resume() {
    if (!paused) {
      return;
    }
    paused = false;
    world.onDisturbed(id());
    timerLost = world.has(PlantedBug.TIMER_LOST_AFTER_PAUSE);
    while (!deferredActions.isEmpty() && !paused && running) {
      deferredActions.removeFirst().run();
    }
    scheduleLoop();
  }

  /** Ends all faults of the node. */
  void heal() {
    restart();
    disk.heal();
    resume();
    applier.heal();
    sender.heal();
    snapshotReader.end();
  }

  void jumpClock(long nanos) {
    clock.jump(nanos);
    scheduleLoop();
  }

  /** Changes the rate of the node's clock. */
  void drift(long partsPerMillion) {
    clock.changeRate(world.queue().now(), partsPerMillion);
    scheduleLoop();
  }

  /**
   * Schedules an action, which is cancelled if the node crashes. If the node is paused when the action is due, the
   * action runs when the node resumes.
   */
  void after(long delayNanos, Runnable action) {
    long startedIn = incarnation;
    world
        .queue()
        .after(
            delayNanos,
            () -> {
              if (running && startedIn == incarnation) {
                runOrDefer(action);
              }
            });
  }

  private void runOrDefer(Runnable action) {
    if (paused) {
      deferredActions.addLast(action);
    } else {
      action.run();
    }
  }

  // The event loop.

  private long localNow() {
    return clock.localTime(world.queue().now());
  }

  /** Adds an input to the inbox. The next run of the event loop processes all pending inputs. */
  void feed(Input input) {
    if (running) {
      if (input instanceof Input.PeerUnreachable) {
        world.onDisturbed(id());
      }
      inbox.addLast(input);
      scheduleLoop();
    }
  }

  /** Withdraws the membership changes that the event loop hasn't processed yet, for example because the node is paused. */
  void withdrawChanges() {
    for (Input input : List.copyOf(inbox)) {
      if (input instanceof Input.ChangeMembership change) {
        inbox.remove(input);
        requests.withdraw(change.proposalId());
      }
    }
  }

  void scheduleLoop() {
    if (running && !loopScheduled) {
      loopScheduled = true;
      after(
          1 + random.nextLong(LOOP_DELAY_NANOS),
          () -> {
            loopScheduled = false;
            runLoop();
          });
    }
  }

  private void runLoop() {
    long now = localNow();
    Optional<NodeId> target = core.transferTarget();
    requests.takeProposals().forEach(inbox::addLast);
    while (!inbox.isEmpty()) {
      Input input = inbox.removeFirst();
      if (input instanceof Input.ReadBarrier read && read.byLease()) {
        leaseReads.add(read.readId());
      }
      step(now, input);
    }
    monitorHosts(now);
    if (core.nextDeadline() <= now && !timerLost) {
      step(now, new Input.TimePassed());
    }
    if (now % COMMIT_HINT_ODDS == 0) { // at arbitrary moments, not only when the group is idle
      core.persistCommitHint();
    }
    Role before = status.role();
    Participation participationBefore = status.participation();
    long commitBefore = status.commitIndex();
    status = core.status();
    countParticipation(participationBefore);
    Ready ready = core.takeReady();
    if (before == Role.LEADER && status.role() != Role.LEADER) {
      countTransfer(target, ready);
    }
    world.trace().ready(id(), ready, status);
    world.invariants().onReady(this, ready);
    world.changes().onReady(this, ready);
    if (ready.persist().isPresent()) {
      world.pass(CrashPoint.STEPPED_NOT_WRITTEN, this);
      disk.write(ready.persist().get());
    }
    world.invariants().onStepped(this);
    world.changes().onStepped(this);
    countLeaseReads(ready);
    passStateChanges(before, commitBefore);
    process(ready);
    failureDetector.monitor(core.monitoredPeers(), now);
    scheduleWake();
  }

  private void countParticipation(Participation before) {
    if (before == status.participation()) {
      return;
    }
    if (status.participation() == Participation.REMOVED) {
      world.reached(Coverage.REMOVAL_DETECTED);
    } else if (before == Participation.REMOVED) {
      world.reached(Coverage.REMOVED_NODE_RETURNED);
    } else if (status.participation() == Participation.REFUSED) {
      world.reached(Coverage.DISK_LOST_NODE_REFUSED);
    } else if (status.participation() == Participation.MEMBER) {
      if (lostDisk) {
        world.reached(Coverage.DISK_LOST_NODE_READMITTED);
      } else if (!status.missingVoters().isEmpty()) {
        world.reached(Coverage.STARTED_BY_MAJORITY);
      } else if (status.term() > 0 && status.membership().membership().isVoter(id())) {
        world.reached(Coverage.LATE_VOTER_ADMITTED);
      }
    }
  }

  /**
   * Counts reads that were granted in the same run of the event loop in which they started. Such reads must have used
   * the lease, because no other node can have responded within that run.
   */
  private void countLeaseReads(Ready ready) {
    if (leaseReads.isEmpty()) {
      return;
    }
    for (ReadDecision decision : ready.reads()) {
      if (decision instanceof ReadDecision.Granted && leaseReads.contains(decision.readId())) {
        world.reached(Coverage.READ_BY_LEASE);
      }
    }
    leaseReads.clear();
  }

  /**
   * Counts leadership transfers by their cause: either a request, or the leader's slow disk. A leader that was removed
   * from the voters also transfers its leadership, but this transfer isn't counted, because that leader's disk isn't
   * behind.
   */
  private void countTransfer(Optional<NodeId> target, Ready ready) {
    boolean diskIsBehind = status.persistedIndex() < status.last().index();
    if (target.isPresent()) {
      world.reached(Coverage.TRANSFER_ENDED_IN_ELECTION);
      Membership membership = status.membership().membership();
      if (membership.priority(target.get()) > membership.priority(id())) {
        world.reached(Coverage.TRANSFER_TO_HIGHER_PRIORITY);
      }
    } else if (diskIsBehind && ready.sends().stream().anyMatch(SimNode::isTimeoutNow)) {
      world.reached(Coverage.TRANSFER_DUE_TO_SLOW_DISK);
    }
  }

  private static boolean isTimeoutNow(Send send) {
    return send instanceof Send.Deliver deliver && deliver.message() instanceof Message.TimeoutNow;
  }

  private void passStateChanges(Role before, long commitBefore) {
    Role now = status.role();
    if (before != now) {
      switch (now) {
        case LEADER -> {
          world.reached(Coverage.LEADER);
          world.pass(CrashPoint.ELECTION_WON, this);
        }
        case CANDIDATE -> world.pass(CrashPoint.ELECTION_STARTED, this);
        default -> world.pass(CrashPoint.STEPPED_DOWN, this);
      }
    }
    if (status.commitIndex() > commitBefore) {
      countWitnessCommit();
      world.pass(CrashPoint.COMMIT_ADVANCED, this);
    }
  }

  private void countWitnessCommit() {
    Membership membership = status.membership().membership();
    if (status.role() == Role.LEADER && !membership.witnesses().isEmpty()) {
      long dataCopies =
          membership.voters().stream()
              .filter(voter -> !membership.isWitness(voter))
              .filter(voter -> voter.equals(id()) || holdsCommitted(voter))
              .count();
      if (dataCopies <= membership.voters().size() / 2) {
        world.reached(Coverage.COMMITTED_BY_WITNESS);
      }
    }
  }

  private boolean holdsCommitted(NodeId follower) {
    return status.matchIndex().getOrDefault(follower, 0L) >= status.commitIndex();
  }

  private void step(long now, Input input) {
    world.pass(CrashPoint.INPUT_RECEIVED, this);
    world.trace().input(id(), input);
    requests.countLateResponse(input, core.term());
    boolean wasQuiescent = core.isQuiescent();
    core.step(now, input);
    if (wasQuiescent && !core.isQuiescent()) {
      SimFailureDetector.wokenBy(input).ifPresent(world::reached);
    } else if (!wasQuiescent && core.isQuiescent() && core.role() == Role.LEADER) {
      world.reached(Coverage.QUIESCED);
    }
  }

  // The host's tasks.

  private void monitorHosts(long now) {
    if (failureDetector.nextDeadline() <= now && !timerLost) {
      failureDetector
          .tick(now, (peer, heartbeat) -> peers.send(id(), peer, heartbeat))
          .forEach(silent -> step(now, new Input.PeerSilent(silent)));
    }
  }

  void onHostHeartbeat(NodeId from, Message.HostHeartbeat heartbeat) {
    long startedIn = incarnation;
    if (running) {
      runOrDefer(
          () -> {
            if (running && startedIn == incarnation) {
              if (failureDetector.onHeartbeat(from, heartbeat, localNow())) {
                feed(new Input.PeerSilent(from));
              }
              scheduleWake();
            }
          });
    }
  }

  private long nextDeadline() {
    return Math.min(core.nextDeadline(), failureDetector.nextDeadline());
  }

  private void scheduleWake() {
    long next = nextDeadline();
    if (next == Long.MAX_VALUE || timerLost) {
      return;
    }
    long deadline = Math.max(clock.virtualTime(next), world.queue().now() + 1);
    if (deadline < wakeAt) {
      wakeAt = deadline;
      after(deadline - world.queue().now(), () -> onWake(deadline));
    }
  }

  private void onWake(long scheduledFor) {
    if (scheduledFor == wakeAt) {
      wakeAt = Long.MAX_VALUE;
      if (nextDeadline() <= localNow()) {
        scheduleLoop();
      } else {
        scheduleWake();
      }
    }
  }

  private void process(Ready ready) {
    sender.accept(ready);
    if (ready.persist().isPresent() && world.has(PlantedBug.PERSISTED_BEFORE_DURABLE)) {
      feed(new Input.Persisted(ready.persist().get().persistId()));
    }
    ready.install().ifPresent(applier::install);
    ready.apply().ifPresent(applier::apply);
    ready.compact().ifPresent(disk::compact);
    ready.proposals().forEach(requests::onDecision);
    ready.reads().forEach(requests::onDecision);
    if (!ready.isEmpty()) {
      world.pass(CrashPoint.READY_PROCESSED, this);
    }
  }

  /**
   * Releases messages as soon as the write on which they depend is durable, without waiting for the event loop. The
   * invariants compare these messages with the durable state, which must not change before this comparison.
   */
  void onDurable(PersistBatch batch) {
    long startedIn = incarnation;
    runOrDefer(
        () -> {
          if (startedIn == incarnation) {
            sender.release(batch.persistId());
            if (!world.has(PlantedBug.PERSISTED_BEFORE_DURABLE)) {
              feed(new Input.Persisted(batch.persistId()));
            }
            world.pass(CrashPoint.DURABLE_REPORTED, this);
          }
        });
  }
}
