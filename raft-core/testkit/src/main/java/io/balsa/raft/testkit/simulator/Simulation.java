package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.application.Application;
import io.balsa.raft.testkit.invariant.ClusterView;
import io.balsa.raft.testkit.invariant.Invariants;
import io.balsa.raft.testkit.world.EventTrace;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The cluster of one run, and the objects that its faults, clients and checks share. */
final class Simulation<S extends StateMachine<?>> implements ClusterView {
  private final SimOptions<S> options;
  private final World world;
  private final Machines<S> machines;
  private final Application application;
  private final boolean probesNodes;
  private final boolean silencesTransfer;
  private final Optional<BadDayPhase.Kind> badDay;
  private final SwarmConfig swarm;
  private final Membership initial;
  private final SimNetwork network;
  private final Invariants invariants;
  private final Optional<StateComparison<S>> stateComparison;
  private final SentMessages sent;
  private final LeaseCheck leases;
  private final WireRoundTrip wire;
  private final MembershipChangeCounter changes = new MembershipChangeCounter(this);
  private final PossibleMemberships memberships = new PossibleMemberships(this);
  private final ClientHistory history = new ClientHistory();
  private final SessionExpiryCheck sessionExpiry = new SessionExpiryCheck(this);
  private final CrashInjector crashPoints = new CrashInjector();
  private final List<SimNode<S>> nodes = new ArrayList<>();
  private final long[] counts = new long[Coverage.values().length];

  /** The random values of optional features. Runs without these features don't use them. */
  private final SplittableRandom features;

  /** The highest term at the latest request to make each node the leader. */
  private final Map<NodeId, Long> namedInTerm = new TreeMap<>();

  private long lastNumber;

  /** The time at which the pause of the clients ends. */
  private long pausedUntil;

  Simulation(World world, SimOptions<S> options, Machines<S> machines) {
    this.world = world;
    this.options = options;
    this.machines = machines;
    this.features = world.random("features");
    this.swarm =
        new SwarmConfig(world, options.scope(), options.subject() instanceof RegisterMap.Subject);
    this.network = new SimNetwork(world, swarm.network);
    this.invariants = new Invariants(this);
    this.stateComparison =
        options.comparesStates()
            ? Optional.of(new StateComparison<>(machines, invariants.committed()))
            : Optional.empty();
    this.sent = new SentMessages(this);
    this.leases = new LeaseCheck(world, swarm);
    this.wire = new WireRoundTrip(this, options.wires());
    List<NodeId> ids =
        IntStream.rangeClosed(1, swarm.nodes + swarm.spares)
            .mapToObj(i -> NodeId.of("n" + i))
            .toList();
    List<NodeId> voters = ids.subList(0, swarm.nodes);
    SortedMap<NodeId, Integer> priorities = new TreeMap<>();
    if (swarm.priorities) {
      voters.forEach(id -> priorities.put(id, 1 + features.nextInt(3)));
    }
    this.initial =
        Membership.ofVoters(voters)
            .withWitnesses(voters.subList(swarm.nodes - swarm.witnesses, swarm.nodes))
            .withPriorities(priorities);
    ids.forEach(id -> nodes.add(new SimNode<>(this, id)));
    this.application = new Application(world, swarm.raft, ids, voters);
    boolean keepsDisks = !swarm.has(FaultKind.LOST_DISKS);
    if (enablesBuiltIn("groups", keepsDisks ? 0.3 : 0)) {
      application.addLedgers();
    }
    this.probesNodes = enablesBuiltIn("probes", 0.5);
    this.silencesTransfer = enablesBuiltIn("silent-transfer", 0.1);
    this.badDay =
        enablesBuiltIn("bad-day", 0.4)
            ? Optional.of(BadDayPhase.Kind.draw(world))
            : Optional.empty();
  }

  /** Like {@link World#isEnabled}, for features that test only Balsa itself. They are off when users test their own state machines. */
  boolean enablesBuiltIn(String name, double share) {
    boolean isBuiltIn =
        options.subject() instanceof RegisterMap.Subject
            || options.subject() == SessionWorkload.SUBJECT;
    boolean isForced =
        options.subject() instanceof RegisterMap.Subject subject && subject.feature().equals(name);
    return world.isEnabled(name, isForced ? 1 : isBuiltIn ? share : 0);
  }

  Machines<S> machines() {
    return machines;
  }

  Application application() {
    return application;
  }

  /** Returns whether the application also calls the nodes of the default group. */
  boolean probesNodes() {
    return probesNodes;
  }

  /** Returns whether the run ends with a {@link SilentTransferPhase}. */
  boolean silencesTransfer() {
    return silencesTransfer;
  }

  Optional<BadDayPhase.Kind> badDay() {
    return badDay;
  }

  /**
   * Returns the size of the log's segments. Runs with slow disks use larger ones, or nearly each write would start a new segment,
   * and take many flushes instead of one.
   */
  int segmentBytes() {
    return badDay.equals(Optional.of(BadDayPhase.Kind.SLOW_DISKS)) ? 128 << 10 : swarm.segmentBytes;
  }

  World world() {
    return world;
  }

  SwarmConfig swarm() {
    return swarm;
  }

  Membership initial() {
    return initial;
  }

  SimNetwork network() {
    return network;
  }

  Invariants invariants() {
    return invariants;
  }

  Optional<StateComparison<S>> stateComparison() {
    return stateComparison;
  }

  LeaseCheck leases() {
    return leases;
  }

  SentMessages sent() {
    return sent;
  }

  WireRoundTrip wire() {
    return wire;
  }

  MembershipChangeCounter changes() {
    return changes;
  }

  PossibleMemberships memberships() {
    return memberships;
  }

  ClientHistory history() {
    return history;
  }

  SessionExpiryCheck sessionExpiry() {
    return sessionExpiry;
  }

  CrashInjector crashPoints() {
    return crashPoints;
  }

  SplittableRandom features() {
    return features;
  }

  EventTrace trace() {
    return world.trace();
  }

  @Override
  public List<SimNode<S>> nodes() {
    return nodes;
  }

  SimNode<S> get(NodeId id) {
    for (SimNode<S> node : nodes) { // no stream, because this method is called for each message
      if (node.id().equals(id)) {
        return node;
      }
    }
    throw new NoSuchElementException("there is no " + id);
  }

  /** Returns the newest committed membership. */
  MembershipEntry membership() {
    return invariants.committed().membership().orElse(new MembershipEntry(EntryId.ZERO, initial));
  }

  void onNamedAsLeader(NodeId target) {
    namedInTerm.put(target, highestTerm());
  }

  /**
   * Returns whether the node may lead its term because a transfer has named it. Priorities and distances don't move such a pinned
   * leader.
   */
  boolean mayBePinned(SimNode<S> node) {
    Long term = namedInTerm.get(node.id());
    return term != null && node.status().term() <= term + 1;
  }

  long highestTerm() {
    return nodes.stream().mapToLong(node -> node.status().term()).max().orElse(0);
  }

  /**
   * Blocks until the condition holds, which is tested four times per election timeout.
   *
   * @return false if the timeout has expired first
   */
  boolean await(BooleanSupplier condition, long timeoutNanos) {
    CompletableFuture<Boolean> holds = new CompletableFuture<>();
    poll(condition, world.now() + timeoutNanos, holds);
    return world.await(holds, World.FOREVER) && holds.join();
  }

  private void poll(BooleanSupplier condition, long deadline, CompletableFuture<Boolean> result) {
    boolean holds = condition.getAsBoolean();
    if (holds || world.now() > deadline) {
      result.complete(holds);
    } else {
      world.after(swarm.electionNanos / 4, () -> poll(condition, deadline, result));
    }
  }

  void reached(Coverage what) {
    counts[what.ordinal()]++;
    world.reached(what.name());
  }

  long count(Coverage what) {
    return counts[what.ordinal()];
  }

  SortedMap<Coverage, Long> reached() {
    SortedMap<String, Long> byName = world.reached();
    SortedMap<Coverage, Long> all = new TreeMap<>();
    for (Coverage what : Coverage.values()) {
      all.put(what, byName.getOrDefault(what.name(), 0L));
    }
    return all;
  }

  /** Returns the limit on the number of clients with sessions, and on the number of those without. */
  int clientsMax() {
    return options.scope().clientsMax();
  }

  Optional<ClientListener> listener() {
    return options.listener();
  }

  /** Pauses all clients for the given duration. */
  void pauseClients(long nanos) {
    pausedUntil = world.now() + nanos;
  }

  /** Returns the remaining duration of the clients' pause, or 0 if they aren't paused. */
  long pauseLeftNanos() {
    return Math.max(0, pausedUntil - world.now());
  }

  /** Returns a new number for a command or a read. */
  long nextNumber() {
    return ++lastNumber;
  }

  /** Describes the state of all nodes for failure messages. */
  String describe() {
    return nodes.stream()
        .map(SimNode::toString)
        .collect(Collectors.joining("\n", swarm + "\n", "\n"));
  }
}
