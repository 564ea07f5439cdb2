package io.balsa.raft.testkit.scenario;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.CoreConfig;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.ProtocolPrinter;
import io.balsa.raft.protocol.RaftCore;
import io.balsa.raft.protocol.ReadDecision;
import io.balsa.raft.protocol.Ready;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.NodeView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A node of a scenario: the real core with a minimal driver. Each step applies committed entries and makes all writes
 * durable, unless the scenario holds the writes back. Messages wait until the scenario delivers them.
 */
final class ScenarioNode implements NodeView {
  private static final int WAKEUPS_MAX = 1_000;

  /** The id of each node's directory until it is wiped. */
  static final long FIRST_DIRECTORY = 1;

  private record WaitingSend(long afterPersistId, Send send) {}

  private final ScenarioCluster cluster;
  private final long seed;
  private final SnapshotMeta initialBase;

  private CoreConfig config;
  private RaftCore core;
  private CoreStatus status;
  private LogImage cache;
  private LogImage durableLog;
  private Optional<SnapshotMeta> snapshot = Optional.empty();

  /** The snapshots sent to other nodes, by transfer id. */
  private final SortedMap<Long, SnapshotMeta> sentSnapshots = new TreeMap<>();

  /** A copy of the disk. */
  private record Image(LogImage log, Optional<SnapshotMeta> snapshot, long directory) {}

  private Optional<Image> image = Optional.empty();
  private boolean running = true;
  private long incarnation = 1;
  private long nowNanos;
  private long directory = FIRST_DIRECTORY;
  private final SortedMap<NodeId, Long> founders;

  private final Deque<PersistBatch> unwritten = new ArrayDeque<>();
  private final List<WaitingSend> waitingSends = new ArrayList<>();
  private final List<ReadDecision.Granted> waitingReads = new ArrayList<>();

  /** Reports of durable writes and applied entries. The core receives them one at a time. */
  private final Deque<Input> completions = new ArrayDeque<>();

  private long durableId;
  private boolean holdsWrites;

  /** The reports of a stalled state machine, which the core receives when the stall ends. */
  private final List<Input> stalledReports = new ArrayList<>();

  private boolean isStalled;

  ScenarioNode(
      ScenarioCluster cluster,
      CoreConfig config,
      long seed,
      LogImage durableLog,
      SortedMap<NodeId, Long> founders) {
    this.founders = founders;
    this.cluster = cluster;
    this.config = config;
    this.seed = seed;
    this.durableLog = durableLog;
    this.initialBase = durableLog.base();
    this.cache = durableLog.copy();
    this.core = RaftCore.restore(config, durableLog.restored(incarnation), appliedIndex(), seed, 0);
    identify();
  }

  private void identify() {
    core.restoreFromEntries(0, lineage());
    core.step(nowNanos, new Input.Identified(directory, founders, new TreeSet<>()));
    status = core.status();
  }

  private Lineage lineage() {
    return Lineage.of(cache.restored(incarnation), index -> cache.entries(index, index).get(0));
  }

  long directory() {
    return directory;
  }

  private long appliedIndex() {
    return snapshot.map(SnapshotMeta::index).orElse(durableLog.base().index());
  }

  // ---- The view for the invariants

  @Override
  public NodeId id() {
    return config.self();
  }

  @Override
  public boolean isWitness() {
    return config.witness();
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
    return cache;
  }

  @Override
  public LogImage durableLog() {
    return durableLog;
  }

  Optional<NodeId> successor() {
    return core.successor(voter -> true);
  }

  // ---- Time

  void passTime(long nanos) {
    long target = nowNanos + nanos;
    for (int wakeups = 0; running && core.nextDeadline() <= target; wakeups++) {
      if (wakeups == WAKEUPS_MAX) {
        throw new IllegalStateException(id() + " keeps requesting wake-ups");
      }
      wakeAt(core.nextDeadline());
    }
    nowNanos = target;
  }

  /** Advances the node's clock without waking the node. The node sees the new time with its next input. */
  void driftTime(long nanos) {
    nowNanos += nanos;
  }

  /** Advances the node's clock until the node starts an election, or by one election timeout if it is the leader. */
  void passElectionTimeout() {
    if (status.role() == Role.LEADER) {
      passTime(config.settings().electionTimeoutNanos());
      return;
    }
    CoreStatus before = status;
    long limit = nowNanos + 3 * config.settings().electionTimeoutNanos();
    while (status.role() == before.role()
        && status.term() == before.term()
        && core.nextDeadline() <= limit) {
      long deadline = core.nextDeadline();
      wakeAt(deadline);
      if (before.role() != Role.FOLLOWER) {
        return;
      }
    }
  }

  private void wakeAt(long deadline) {
    nowNanos = Math.max(nowNanos, deadline);
    step(new Input.TimePassed());
  }

  // ---- Inputs

  /** Passes an input to the core, followed by the reports of all resulting writes and applied entries. */
  void step(Input input) {
    if (!running) {
      cluster.print(id() + " is down: lost " + ProtocolPrinter.input(input));
      return;
    }
    stepOnce(input);
    reportCompletions();
  }

  private void reportCompletions() {
    while (!completions.isEmpty()) {
      stepOnce(completions.removeFirst());
    }
  }

  private void stepOnce(Input input) {
    String knownProblem = core.problem().orElse("");
    CoreStatus before = status;
    try {
      core.step(nowNanos, input);
    } catch (DataCorruptionException e) {
      cluster.print(id() + " stops: " + e.getMessage());
      crash();
      return;
    }
    status = core.status();
    Ready ready = core.takeReady(nowNanos);
    List<String> lines = changes(before);
    lines.addAll(ProtocolPrinter.ready(ready));
    core.problem()
        .filter(problem -> !problem.equals(knownProblem))
        .ifPresent(problem -> lines.add("warns: " + problem));
    if (!knownProblem.isEmpty() && core.problem().isEmpty()) {
      lines.add("stops warning");
    }
    if (!lines.isEmpty() || isAlwaysPrinted(input)) {
      cluster.print(id() + " <- " + ProtocolPrinter.input(input));
      lines.forEach(line -> cluster.print("   " + line));
    }
    process(ready);
  }

  private static boolean isAlwaysPrinted(Input input) {
    return !(input instanceof Input.TimePassed
        || input instanceof Input.Persisted
        || input instanceof Input.Applied);
  }

  private List<String> changes(CoreStatus before) {
    List<String> lines = new ArrayList<>();
    if (before.role() != status.role() || before.term() != status.term()) {
      lines.add("becomes " + ProtocolPrinter.role(status.role()) + " t" + status.term());
    }
    if (!before.leader().equals(status.leader())) {
      lines.add("leader " + status.leader().map(NodeId::value).orElse("-"));
    }
    if (before.quiescent() != status.quiescent()) {
      lines.add(status.quiescent() ? "rests" : "wakes");
    }
    if (before.commitIndex() != status.commitIndex()) {
      lines.add("commit " + status.commitIndex());
    }
    return lines;
  }

  private void process(Ready ready) {
    cluster.invariants().onReady(this, ready);
    ready.persist().ifPresent(this::write);
    cluster.invariants().onStepped(this);
    ready.sends().forEach(this::send);
    for (Send send : ready.sendsAfterPersist()) {
      waitingSends.add(new WaitingSend(ready.afterPersistId(), send));
    }
    releaseSends();
    ready.install().ifPresent(this::install);
    ready.apply().ifPresent(range -> apply(range.fromIndex(), range.throughIndex()));
    ready.compact().ifPresent(this::compact);
    for (ReadDecision read : ready.reads()) {
      if (read instanceof ReadDecision.Granted granted) {
        waitingReads.add(granted);
      }
    }
    serveReads();
    if (!holdsWrites) {
      persist(Integer.MAX_VALUE);
    }
  }

  // ---- The disk

  private void write(PersistBatch batch) {
    cache.write(batch);
    unwritten.addLast(batch);
  }

  void holdWrites() {
    holdsWrites = true;
  }

  void releaseWrites() {
    holdsWrites = false;
    persistNow(Integer.MAX_VALUE);
  }

  /** Makes the oldest writes durable and reports them to the core. */
  void persistNow(int count) {
    persist(count);
    reportCompletions();
  }

  private void persist(int count) {
    for (int i = 0; i < count && !unwritten.isEmpty(); i++) {
      PersistBatch batch = unwritten.removeFirst();
      durableLog.write(batch);
      durableId = batch.persistId();
      cluster.invariants().onDurable(this, batch);
      releaseSends();
      completions.addLast(new Input.Persisted(durableId));
    }
  }

  private void compact(SnapshotMeta base) {
    cache.compact(base);
    durableLog.compact(base);
  }

  // ---- The network

  private void releaseSends() {
    while (!waitingSends.isEmpty() && waitingSends.get(0).afterPersistId() <= durableId) {
      send(waitingSends.remove(0).send());
    }
  }

  private void send(Send send) {
    if (send instanceof Send.Deliver deliver) {
      cluster.send(this, deliver.to(), deliver.message());
    } else if (send instanceof Send.Append append) {
      sendEntries(append);
    } else {
      sendSnapshot((Send.SendSnapshot) send);
    }
  }

  private void sendEntries(Send.Append append) {
    if (!cache.holds(append.last()) || !cache.holds(append.prev())) {
      return;
    }
    List<Entry> entries = cache.entries(append.prev().index() + 1, append.last().index());
    cluster.send(this, append.to(), append.request(append.prev(), entries));
  }

  private void sendSnapshot(Send.SendSnapshot send) {
    if (snapshot.isEmpty() || snapshot.get().index() < send.atLeast()) {
      takeSnapshot();
    }
    SnapshotMeta meta = snapshot.orElseThrow();
    if (meta.index() < send.atLeast()) {
      completions.addLast(new Input.SnapshotFailed(send.to()));
      return;
    }
    sentSnapshots.put(meta.index(), meta);
    cluster.send(
        this,
        send.to(),
        new Message.InstallSnapshotRequest(
            send.term(), meta, meta.index(), 0, Bytes.EMPTY, true, 0, 0));
  }

  /** Receives a message. The driver handles snapshot messages, and the core handles all others. */
  void receive(Envelope envelope) {
    if (running
        && envelope.message() instanceof Message.InstallSnapshotRequest request
        && !core.contradicts(request.meta())) {
      if (request.meta().membership().membership().isWitness(id()) != isWitness()) {
        cluster.print(id() + " ignores a snapshot for the other kind of member");
        return;
      }
      storeSnapshot(request.meta());
      cluster.send(
          this,
          envelope.from(),
          new Message.InstallSnapshotResponse(
              request.term(), request.transferId(), 0, Bytes.EMPTY, 0));
      step(new Input.SnapshotReceived(envelope.from(), request.meta()));
    } else if (running && envelope.message() instanceof Message.InstallSnapshotResponse response) {
      SnapshotMeta sent = Objects.requireNonNull(sentSnapshots.get(response.transferId()));
      step(new Input.SnapshotSent(envelope.from(), sent));
    } else {
      step(new Input.Received(envelope.from(), envelope.directory(), envelope.message()));
    }
  }

  // ---- The state machine, which consists only of its applied index and snapshots

  private void apply(long fromIndex, long throughIndex) {
    for (Entry entry : cache.entries(fromIndex, throughIndex)) {
      cluster.invariants().onApplied(this, entry);
    }
    reportApplied(throughIndex);
  }

  private void reportApplied(long index) {
    (isStalled ? stalledReports : completions).add(new Input.Applied(index));
  }

  void stallStateMachine() {
    isStalled = true;
  }

  void reportHungStateMachine() {
    core.setStall(Optional.of(Role.Stall.Kind.APPLY));
  }

  void resumeStateMachine() {
    isStalled = false;
    completions.addAll(stalledReports);
    stalledReports.clear();
    reportCompletions();
  }

  private void install(SnapshotMeta meta) {
    if (!snapshot.equals(Optional.of(meta))) {
      throw new IllegalStateException(id() + " installs " + meta + ", but has stored " + snapshot);
    }
    cluster.invariants().onInstalled(this, meta);
    reportApplied(meta.index());
  }

  private void serveReads() {
    for (ReadDecision.Granted read : List.copyOf(waitingReads)) {
      if (read.readIndex() <= status.appliedIndex()) {
        cluster.print("   read " + read.readId() + " sees " + status.appliedIndex());
        waitingReads.remove(read);
      }
    }
  }

  private void storeSnapshot(SnapshotMeta meta) {
    if (snapshot.isEmpty() || snapshot.get().index() < meta.index()) {
      snapshot = Optional.of(meta);
    }
  }

  private void takeSnapshot() {
    EntryId last = cache.idAt(status.appliedIndex()).orElseThrow();
    storeSnapshot(
        new SnapshotMeta(
            last, cache.membershipAt(last.index()), 0, lineage().through(last.index()).encode()));
  }

  @Override
  public long snapshotIndex() {
    return snapshot.map(SnapshotMeta::index).orElse(initialBase.index());
  }

  /** Takes a snapshot, and removes all log entries up to and including the given index. */
  void compactThrough(long throughIndex) {
    takeSnapshot();
    step(new Input.SnapshotTaken(status.appliedIndex(), throughIndex));
  }

  // ---- Crashes

  void crash() {
    running = false;
    unwritten.clear();
    waitingSends.clear();
    waitingReads.clear();
    completions.clear();
    stalledReports.clear();
    isStalled = false;
    cache = durableLog.copy();
    cluster.invariants().onCrashed(this);
  }

  /**
   * Replaces the disk of a crashed node with a blank one and restarts the node. The new disk contains only the initial
   * membership, or nothing if the node restarts as a newcomer.
   */
  void wipe(boolean asNewcomer, boolean asOtherKind) {
    if (running) {
      throw new IllegalStateException(id() + " is running");
    }
    config = new CoreConfig(id(), config.group(), config.settings(), isWitness() != asOtherKind, 0);
    cluster.invariants().onWiped(this);
    directory++;
    durableLog = new LogImage(asNewcomer ? SnapshotMeta.NONE : initialBase);
    cache = durableLog.copy();
    snapshot = Optional.empty();
    restart();
  }

  void takeImage() {
    image = Optional.of(new Image(durableLog.copy(), snapshot, directory));
  }

  /** Restarts a crashed node with the disk of its latest image. */
  void rollBack() {
    Image earlier = image.orElseThrow();
    cluster.waiveInvariants();
    durableLog = earlier.log().copy();
    snapshot = earlier.snapshot();
    directory = earlier.directory();
    restart();
  }

  void restart() {
    if (running) {
      throw new IllegalStateException(id() + " is running");
    }
    running = true;
    incarnation++;
    durableId = 0;
    holdsWrites = false;
    recover();
    core =
        RaftCore.restore(
            config, durableLog.restored(incarnation), appliedIndex(), seed + incarnation, nowNanos);
    identify();
    start();
  }

  /**
   * Resets the log to the newest snapshot if the node crashed after storing that snapshot, but before resetting the
   * log.
   */
  private void recover() {
    if (snapshot.isPresent() && snapshot.get().index() > durableLog.base().index()) {
      SnapshotMeta meta = snapshot.get();
      if (!durableLog.holds(meta.last())) {
        durableLog.resetTo(meta);
      }
    }
    cache = durableLog.copy();
  }

  /** Processes the core's initial output. */
  void start() {
    cluster.invariants().onStarted(this);
    process(core.takeReady(nowNanos));
    reportCompletions();
  }
}
