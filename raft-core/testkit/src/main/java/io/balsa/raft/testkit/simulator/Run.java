package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.Role;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** The phases of one run; see {@link Simulator}. */
final class Run<S extends StateMachine<?>> {
  private static final long WARM_UP_NANOS = 2_000 * World.MILLI;

  /** The number of election timeouts in which a majority without faults must acknowledge a write. */
  private static final int PROGRESS_ELECTIONS = 10;

  private static final int CONVERGENCE_ELECTIONS = 30;

  /**
   * The number of election timeouts for which the simulator observes the cluster after a majority is connected again.
   * In that time, the term may increase by at most {@link #TERM_CHANGES_MAX}.
   */
  private static final int OBSERVED_ELECTIONS = 8;

  private static final int TERM_CHANGES_MAX = 2;

  /**
   * The number of election timeouts in which the voter with the highest priority must become the leader. Earlier
   * transfers during the fault phase may have caused a long pause.
   */
  static final int PRIORITY_ELECTIONS = 300;

  /**
   * The extra time that a run allows after a full disk. The driver then waits up to 4 s before it writes again, and 10 s before
   * it accepts a snapshot.
   */
  private static final long FULL_DISK_NANOS = 16 * World.SECOND;

  private final Simulation<S> simulation;
  private final SimOptions<S> options;
  private final SplittableRandom random;
  private final FaultInjector<S> faults;
  private final HealthyMajority<S> healthy;
  private final MembershipChurn<S> operator;
  private final List<SimClient<S>> clients = new ArrayList<>();

  /** The most recent probe client of each node. */
  private final Map<NodeId, SimClient<S>> probes = new TreeMap<>();

  /** The clients with sessions, if the state machine supports them. */
  private final Optional<SessionClients> sessions;

  Run(Simulation<S> simulation, SimOptions<S> options) {
    SplittableRandom root = simulation.world().random("run");
    this.simulation = simulation;
    this.options = options;
    this.random = root.split();
    this.faults = new FaultInjector<>(simulation, options.subject(), root.split());
    this.healthy = new HealthyMajority<>(simulation);
    this.operator = new MembershipChurn<>(simulation, root.split());
    int count = SessionClients.othersMax(options.subject());
    for (int i = 0; i < Math.min(count, simulation.swarm().clients); i++) {
      clients.add(new SimClient<>(simulation, options.subject(), root.split()));
    }
    this.sessions = SessionClients.of(simulation, options.subject(), root);
  }

  void run() {
    faults.startNodes();
    clients.forEach(SimClient::start);
    simulation.application().start();
    sessions.ifPresent(SessionClients::start);
    simulation.world().sleep(WARM_UP_NANOS);
    simulation.network().setCalm(false);
    faults.begin();
    operator.begin();
    healthy.scheduleLongOutage(options.scope().faults().toNanos());
    simulation.world().sleep(options.scope().faults().toNanos());
    faults.end();
    operator.end();
    simulation.application().pause();
    simulation.network().setCalm(true);
    List<SimNode<S>> majority = healthy.heal();
    awaitProgress(majority);
    clients.stream().skip(1).forEach(SimClient::stop);
    checkTermStability(majority);
    healAll();
    awaitConvergence();
    makeAllVoters();
    sessions.ifPresent(SessionClients::awaitExpiry);
    finishApplication();
    if (simulation.swarm().has(FaultKind.STALLED_PARTS) && random.nextInt(4) == 0) {
      new StalledLeaderPhase<>(simulation, this::probe).run();
      awaitConvergence();
    }
    awaitPreferredLeader();
    if (simulation.badDay().isPresent()) {
      new BadDayPhase<>(simulation, options.subject()).run(simulation.badDay().get());
      awaitConvergence();
      awaitPreferredLeader();
    }
    if (simulation.swarm().quiesceAfterNanos > 0) {
      new QuiescencePhase<>(simulation, options.subject(), random.split(), lateMessageNanos())
          .run();
      awaitConvergence();
    }
    checkHistory();
    // This phase follows the check, because its snapshot could replace a wrong state.
    if (simulation.silencesTransfer()) {
      new SilentTransferPhase<>(simulation, this::probe).run();
      awaitConvergence();
      checkHistory();
    }
  }

  private void finishApplication() {
    if (simulation.application().hasGroups()) {
      simulation.world().sleep(simulation.network().emptyAt() - simulation.world().now());
    }
    simulation
        .application()
        .finish(
            simulation.swarm().writeNanos,
            () -> {
              simulation.nodes().forEach(node -> node.crash("with all others"));
              simulation.nodes().forEach(SimNode::restart);
            });
    awaitConvergence();
  }

  private long electionNanos() {
    return simulation.swarm().electionNanos;
  }

  private void note(String what) {
    simulation.trace().note("*", what);
  }

  private void awaitProgress(List<SimNode<S>> majority) {
    long before = simulation.count(Coverage.WRITE_COMMITTED);
    long floor = simulation.history().floor();
    BooleanSupplier hasProgressed =
        () -> {
          majority.forEach(this::probe);
          return simulation.history().floor() > floor
              && simulation.count(Coverage.WRITE_COMMITTED) > before;
        };
    long timeout =
        PROGRESS_ELECTIONS * electionNanos() * 5 / 4 + lateMessageNanos() + catchUpNanos(majority);
    // Tolerates a lack of progress if the majority can no longer elect a leader: a late message may
    // have told a witness about an entry whose command only the unreachable nodes have.
    if (!awaitCatchingUp(hasProgressed, timeout)
        && (simulation.swarm().witnesses == 0 || healthy.canElect(majority))) {
      throw new PropertyViolation(
          "Progress", "a connected majority doesn't acknowledge a write in time");
    }
  }

  /** Waits for the timeout, and then for as long as two transfers of the largest snapshot take, one chunk at a time. */
  private boolean awaitCatchingUp(BooleanSupplier condition, long timeoutNanos) {
    if (simulation.await(condition, timeoutNanos)) {
      return true;
    }
    RaftConfig config = simulation.swarm().raft;
    long bytes = 2 * simulation.sent().snapshotBytesMax();
    return simulation.await(
        condition,
        bytes / config.snapshotChunkBytes() * roundTripNanos()
            + bytes * World.SECOND / config.snapshotBytesPerSecond());
  }

  private long roundTripNanos() {
    SwarmConfig swarm = simulation.swarm();
    return 3 * (swarm.delayNanos + swarm.writeNanos) + swarm.readEntriesNanos + 2 * World.MILLI;
  }

  /**
   * Returns how long messages from the fault phase may delay messages that are sent after this phase. On an ordered
   * link, a single late message delays all messages after it.
   */
  private long lateMessageNanos() {
    SwarmConfig swarm = simulation.swarm();
    long late = swarm.network.longDelay() > 0 ? swarm.network.longDelayNanos() : 0;
    long queued = swarm.has(FaultKind.SLOW_LINKS) ? SimNetwork.BACKLOG_NANOS_MAX : 0;
    return swarm.network.reorders() ? 0 : late + queued;
  }

  /**
   * Checks that the term remains stable while a majority is connected to its leader. Nodes that are cut off must not
   * increase the term, because they can't win a pre-vote (thesis §9.6).
   */
  private void checkTermStability(List<SimNode<S>> majority) {
    simulation.world().sleep(lateMessageNanos()); // late votes may still change the term
    awaitStableLeader(majority);
    long before = simulation.highestTerm();
    simulation.world().sleep(OBSERVED_ELECTIONS * electionNanos());
    if (simulation.highestTerm() - before > TERM_CHANGES_MAX) {
      throw new PropertyViolation(
          "TermsStable",
          "the term rose from "
              + before
              + " to "
              + simulation.highestTerm()
              + " although a majority was connected");
    }
  }

  /**
   * Waits for a limited time until a node of the majority is a stable leader. The majority may have no leader of its
   * own, because it follows a leader outside the majority as long as it receives that leader's messages. The
   * completion of an interrupted membership change may also remove the leader. The successor that the leader has
   * chosen can then lose the election if the other voters have longer logs.
   */
  private void awaitStableLeader(List<SimNode<S>> majority) {
    var _ =
        simulation.await(
            () -> majority.stream().anyMatch(this::isStableLeader),
            PROGRESS_ELECTIONS * electionNanos());
  }

  private boolean isStableLeader(SimNode<S> node) {
    Membership membership = node.status().membership().membership();
    return node.status().role() == Role.LEADER
        && node.status().term() == simulation.highestTerm()
        && !membership.isJoint()
        && membership.voters().contains(node.id());
  }

  /** Sends one write to this node from a new client, unless the node's previous probe is still pending. */
  private void probe(SimNode<S> node) {
    SimClient<S> before = probes.get(node.id());
    if (before == null || !before.isBusy()) {
      SimClient<S> client = new SimClient<>(simulation, options.subject(), random.split());
      probes.put(node.id(), client);
      client.stop();
      client.write(node);
    }
  }

  /** Returns the time that a follower may need to receive all missing entries, with one append at a time. */
  private long catchUpNanos(List<SimNode<S>> majority) {
    long first = majority.stream().mapToLong(node -> node.durableLog().lastIndex()).min().orElse(0);
    long last =
        simulation.nodes().stream().mapToLong(node -> node.cache().lastIndex()).max().orElse(0);
    long rounds = (last - first) / simulation.swarm().entriesPerAppendMin() + 1;
    return rounds * roundTripNanos()
        + 3 * electionNanos()
        + (simulation.count(Coverage.DISK_FULL) > 0 ? FULL_DISK_NANOS : 0);
  }

  private void healAll() {
    note("heal all faults");
    simulation.network().healAll();
    simulation.nodes().forEach(SimNode::heal);
    clients.forEach(SimClient::stop);
    sessions.ifPresent(SessionClients::stop);
  }

  private long convergenceNanos() {
    return CONVERGENCE_ELECTIONS * electionNanos() + catchUpNanos(simulation.nodes());
  }

  private void awaitConvergence() {
    if (!awaitCatchingUp(this::hasConverged, convergenceNanos())) {
      boolean isIdle = sessions.map(SessionClients::isIdle).orElse(true);
      throw new PropertyViolation(
          "Convergence",
          isIdle
              ? "the nodes don't converge in time after all faults have ended"
              : "the work of a client in its session doesn't end after all faults have ended");
    }
    if (!simulation.await(
        () -> members().stream().noneMatch(node -> node.requests().hasDueCalls()),
        electionNanos())) {
      throw new PropertyViolation(
          "CallsComplete", "a node has caught up, but doesn't complete its calls");
    }
  }

  /**
   * Makes all nodes voters, regardless of their previous roles. If a majority of the initial voters can bootstrap the
   * group, nodes with blank disks become voters again automatically.
   */
  private void makeAllVoters() {
    SwarmConfig swarm = simulation.swarm();
    if (!swarm.churn && swarm.lateVoters == 0 && simulation.count(Coverage.DISK_LOST) == 0) {
      return;
    }
    boolean isAutomatic = swarm.majorityStarts && !swarm.churn;
    // Waits until the network is empty, because a late request could change the membership again.
    simulation.world().sleep(simulation.network().emptyAt() - simulation.world().now());
    note("make all nodes voters");
    if (!awaitCatchingUp(
        isAutomatic ? operator::areAllVoters : operator::makeAllVoters, convergenceNanos())) {
      throw new PropertyViolation(
          "Convergence", "some nodes don't become voters in time after all faults have ended");
    }

    awaitConvergence();
  }

  /** Waits until a data voter with the highest election priority leads. */
  private void awaitPreferredLeader() {
    if (!simulation.swarm().priorities) {
      return;
    }
    Membership membership = simulation.membership().membership();
    int highest =
        membership.voters().stream()
            .filter(voter -> !membership.isWitness(voter))
            .mapToInt(membership::priority)
            .max()
            .orElse(0);
    BooleanSupplier leads =
        () -> {
          for (SimNode<S> node : simulation.nodes()) {
            if (isStableLeader(node) && membership.priority(node.id()) == highest) {
              return true;
            } else if (node.isLeader() && simulation.mayBePinned(node)) {
              var _ = node.raftNode().transferLeadership(); // ends the pin
            }
          }
          return false;
        };
    if (!simulation.await(leads, PRIORITY_ELECTIONS * electionNanos())) {
      throw new PropertyViolation(
          "Priority", "the voter with the highest priority doesn't become the leader");
    }

    awaitConvergence();
  }

  /** Returns the members that participate in the cluster. Other nodes may lack some or all of the log. */
  private List<SimNode<S>> members() {
    Membership membership = simulation.membership().membership();
    return simulation.nodes().stream()
        .filter(node -> membership.contains(node.id()))
        .filter(node -> node.status().participation() == Participation.MEMBER)
        .toList();
  }

  /** Returns whether the node knows if it was removed. A node may never learn it if it knows no current voter, or only
   * voters with blank disks. */
  private boolean knowsIfRemoved(SimNode<S> node) {
    Membership current = simulation.membership().membership();
    boolean isRemoved = !current.contains(node.id());
    if (node.status().participation() == Participation.REMOVED) {
      return isRemoved;
    }
    boolean canAsk =
        node.status().participation() == Participation.MEMBER
            && current.voters().stream()
                .filter(voter -> !DiskLoss.blank(simulation).contains(voter))
                .anyMatch(node.status().membership().membership()::isVoter);
    return !isRemoved || !canAsk;
  }

  private boolean hasConverged() {
    long last = simulation.invariants().committed().lastIndex();
    return sessions.map(SessionClients::isIdle).orElse(true)
        && simulation.nodes().stream().allMatch(node -> node.isRunning() && node.isSettled())
        && !simulation.membership().membership().isJoint()
        && simulation.nodes().stream().allMatch(this::knowsIfRemoved)
        && members().stream().anyMatch(SimNode::isLeader)
        && members().stream()
            .allMatch(node ->
                node.appliedIndex() == last
                    && node.cache().lastIndex() == last
                    && !node.core().hasUndecided());
  }

  private void checkHistory() {
    Object state = options.subject().digest(simulation.nodes().get(0).stateMachine());
    for (SimNode<S> node : simulation.nodes()) {
      if (node.isWitness()) {
        continue;
      }
      Object other = options.subject().digest(node.stateMachine());
      if (!state.equals(other)) {
        throw new PropertyViolation(
            "Convergence", node.id() + " and n1 applied the same log, but have different states");
      }
      simulation
          .history()
          .captured(
              node.id(), "final state", simulation.invariants().committed().lastIndex(), other);
    }
    simulation
        .history()
        .judge(simulation.machines(), simulation.invariants().committed().entries());
    sessions.ifPresent(SessionClients::check);
  }
}
