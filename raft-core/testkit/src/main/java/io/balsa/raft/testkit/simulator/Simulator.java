package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.quorum.JointQuorum;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Runs complete clusters in virtual time, one seed at a time. The same seed and options produce the same sequence of
 * events on every JVM.
 *
 * <pre>
 * warm-up ─► faults ─► heal a random majority: progress? stable term? ─► heal all: convergence? ─► quiescence? ─► check the clients' history
 * </pre>
 *
 * <p>Stateless. Several threads can run seeds at the same time.
 */
public final class Simulator {
  private static final long WARM_UP_NANOS = 2_000 * SwarmConfig.MILLI;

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

  /** Separates the random values of optional features from all others. */
  private static final long FEATURES = 0x5EEDL << 40;

  private Simulator() {}

  /** @throws SimulationFailure if a property is violated, or if the state machine or the workload throws an exception */
  public static <S extends StateMachine<?>> SimReport run(long seed, SimOptions<S> options) {
    SplittableRandom root = new SplittableRandom(seed);
    Optional<Simulation<S>> simulation = Optional.empty();
    try {
      simulation =
          Optional.of(new Simulation<>(options, root, new SplittableRandom(seed ^ FEATURES)));
      new Run<>(simulation.get(), options, root).run();
    } catch (RuntimeException | AssertionError e) {
      throw SimulationFailure.of(describe(seed, options, e, simulation), e);
    }
    Simulation<S> done = simulation.get();
    return new SimReport(
        seed,
        done.trace().hash(),
        done.queue().scheduled(),
        done.queue().now(),
        done.invariants().committed().lastIndex(),
        done.reached(),
        done.crashPoints().crashes());
  }

  /** @param simulation the failed run, or empty if the failure has prevented its start */
  private static <S extends StateMachine<?>> SeedRunner.Finding describe(
      long seed, SimOptions<S> options, Throwable failure, Optional<Simulation<S>> simulation) {
    List<Entry> log = simulation.map(s -> s.invariants().committed().entries()).orElse(List.of());
    return new SeedRunner.Finding(
        seed,
        options.scope(),
        SimulationFailure.property(failure),
        "seed " + seed + ": " + FailureReport.of(failure, options.subject(), log),
        simulation.map(s -> s.trace().render() + s.describe()).orElse(""),
        simulation.map(s -> s.swarm().enabledFaults()).orElseGet(TreeSet::new),
        Math.max(
            simulation.map(s -> s.swarm().clients).orElse(1),
            SessionClients.countMax(options.subject())));
  }

  /** The phases of one run. */
  private static final class Run<S extends StateMachine<?>> {
    private final Simulation<S> simulation;
    private final SimOptions<S> options;
    private final SplittableRandom random;
    private final FaultInjector<S> faults;
    private final MembershipChurn<S> operator;
    private final List<SimClient<S>> clients = new ArrayList<>();

    /** The most recent probe client of each node. */
    private final Map<NodeId, SimClient<S>> probes = new TreeMap<>();

    /** The clients with sessions, if the state machine supports them. */
    private final Optional<SessionClients> sessions;

    Run(Simulation<S> simulation, SimOptions<S> options, SplittableRandom root) {
      this.simulation = simulation;
      this.options = options;
      this.random = root.split();
      this.faults = new FaultInjector<>(simulation, options.subject(), root.split());
      this.operator = new MembershipChurn<>(simulation, root.split());
      int count = SessionClients.othersMax(options.subject());
      for (int i = 0; i < Math.min(count, simulation.swarm().clients); i++) {
        clients.add(new SimClient<>(simulation, options.subject(), root.split()));
      }
      this.sessions = SessionClients.of(simulation, options.subject(), root);
    }

    void run() {
      faults.prepare();
      clients.forEach(SimClient::start);
      sessions.ifPresent(SessionClients::start);
      pass(WARM_UP_NANOS);
      simulation.network().setCalm(false);
      faults.begin();
      operator.begin();
      pass(options.scope().faults().toNanos());
      faults.end();
      operator.end();
      simulation.network().setCalm(true);
      List<SimNode<S>> majority = healMajority();
      awaitProgress(majority);
      checkTermStability(majority);
      healAll();
      awaitConvergence();
      makeAllVoters();
      if (simulation.swarm().priorities) {
        awaitPreferredLeader();
      }
      if (simulation.swarm().quiesceAfterNanos > 0) {
        new QuiescencePhase<>(simulation, options.subject(), random.split(), lateMessageNanos())
            .run();
        awaitConvergence();
      }
      checkHistory();
    }

    private void pass(long nanos) {
      simulation.queue().runUntil(simulation.queue().now() + nanos);
    }

    private long electionNanos() {
      return simulation.swarm().electionNanos;
    }

    private void note(String what) {
      simulation.trace().note("*", what);
    }

    /**
     * Ends all faults of a random majority of the nodes. The other nodes keep their faults and are cut off from the
     * majority, in one direction or in both.
     */
    private List<SimNode<S>> healMajority() {
      List<SimNode<S>> shuffled = new ArrayList<>(simulation.nodes());
      for (int i = shuffled.size() - 1; i > 0; i--) {
        shuffled.set(i, shuffled.set(random.nextInt(i + 1), shuffled.get(i)));
      }
      int size = quorumSize(shuffled);
      while (size < shuffled.size() && !canElect(shuffled.subList(0, size))) {
        size++;
      }
      List<SimNode<S>> majority = shuffled.subList(0, size);
      List<SimNode<S>> minority = shuffled.subList(majority.size(), shuffled.size());
      note(
          "heal a majority: " + majority.stream().map(node -> node.id().value()).sorted().toList());
      simulation.network().healAll();
      boolean cutInbound = random.nextInt(3) > 0;
      boolean cutOutbound = !cutInbound || random.nextBoolean();
      for (SimNode<S> outside : minority) {
        for (SimNode<S> inside : majority) {
          if (cutInbound) {
            simulation.network().cut(inside.id(), outside.id());
          }
          if (cutOutbound) {
            simulation.network().cut(outside.id(), inside.id());
          }
        }
      }
      majority.forEach(SimNode::heal);
      return majority;
    }

    /**
     * Returns whether one of the nodes can win an election. A majority isn't always enough: the node with the most
     * complete log may be a learner or a witness. Such a node never becomes a candidate, but the other nodes may still
     * need its vote. Nodes with blank disks don't vote.
     */
    private boolean canElect(List<SimNode<S>> nodes) {
      Set<NodeId> blank = DiskLoss.blank(simulation);
      return nodes.stream()
          .filter(node -> membershipOf(node).isVoter(node.id()) && !node.isWitness())
          .anyMatch(
              candidate ->
                  new JointQuorum(membershipOf(candidate))
                      .isMetBy(
                          voter ->
                              nodes.stream()
                                  .filter(node -> node.id().equals(voter))
                                  .filter(node -> !blank.contains(node.id()))
                                  .anyMatch(node -> wouldVote(node, logOf(candidate).last()))));
    }

    private boolean wouldVote(SimNode<S> node, EntryId last) {
      EntryId lostThrough = node.durableLog().hardState().lostThrough();
      return last.compareTo(logOf(node).last()) >= 0 && last.compareTo(lostThrough) >= 0;
    }

    private static Membership membershipOf(SimNode<?> node) {
      LogImage log = logOf(node);
      return log.membershipAt(log.lastIndex()).membership();
    }

    private static LogImage logOf(SimNode<?> node) {
      return node.isRunning() ? node.cache() : node.durableLog();
    }

    /**
     * Returns the length of the shortest prefix of the list that contains a quorum of every membership that may be in
     * force.
     */
    private int quorumSize(List<SimNode<S>> shuffled) {
      List<Membership> electableMemberships = simulation.electableMemberships();
      Set<NodeId> first = new TreeSet<>();
      Set<NodeId> blank = DiskLoss.blank(simulation);
      int size = 0;
      // Before the first election, all nodes may be needed, because most of them may still be
      // blank.
      while (size < shuffled.size()
          && !electableMemberships.stream()
              .allMatch(membership -> isQuorum(membership, first, blank))) {
        NodeId next = shuffled.get(size++).id();
        if (!blank.contains(next)) {
          first.add(next);
        }
      }
      return size;
    }

    /**
     * Returns whether the nodes form a quorum, even if all promotable learners among the other nodes become voters. If
     * learners among the given nodes become voters, the nodes still form a quorum.
     */
    private static boolean isQuorum(Membership membership, Set<NodeId> nodes, Set<NodeId> blank) {
      SortedSet<NodeId> voters = new TreeSet<>(membership.voters());
      membership.promotable().stream()
          .filter(learner -> !nodes.contains(learner) && !blank.contains(learner))
          .forEach(voters::add);
      return new JointQuorum(membership).isMetBy(nodes::contains)
          && new JointQuorum(Membership.ofVoters(voters)).isMetBy(nodes::contains);
    }

    private void awaitProgress(List<SimNode<S>> majority) {
      long before = simulation.count(Coverage.WRITE_COMMITTED);
      long floor = simulation.history().floor();
      long deadline =
          simulation.queue().now()
              + PROGRESS_ELECTIONS * electionNanos() * 5 / 4
              + lateMessageNanos()
              + catchUpNanos(majority);
      while (simulation.history().floor() == floor
          || simulation.count(Coverage.WRITE_COMMITTED) == before) {
        if (simulation.queue().now() > deadline) {
          if (simulation.swarm().witnesses > 0 && !canElect(majority)) {
            // A late message has told a witness about an entry whose command only the other nodes
            // have.
            return;
          }
          throw new PropertyViolation(
              "Progress", "a connected majority doesn't acknowledge a write in time");
        }
        majority.forEach(this::probe);
        pass(electionNanos() / 4);
      }
    }

    /**
     * Returns how long messages from the fault phase may delay messages that are sent after this phase. On an ordered
     * link, a single late message delays all messages after it.
     */
    private long lateMessageNanos() {
      SwarmConfig swarm = simulation.swarm();
      long late = swarm.longDelay > 0 ? swarm.longDelayNanos : 0;
      long queued = swarm.has(FaultKind.SLOW_LINKS) ? SimNetwork.BACKLOG_NANOS_MAX : 0;
      return swarm.reorders ? 0 : late + queued;
    }

    /**
     * Checks that the term remains stable while a majority is connected to its leader. Nodes that are cut off must not
     * increase the term, because they can't win a pre-vote (thesis §9.6).
     */
    private void checkTermStability(List<SimNode<S>> majority) {
      pass(lateMessageNanos()); // late votes may still change the term
      awaitStableLeader(majority);
      long before = highestTerm();
      pass(OBSERVED_ELECTIONS * electionNanos());
      if (highestTerm() - before > TERM_CHANGES_MAX) {
        throw new PropertyViolation(
            "TermsStable",
            "the term rose from "
                + before
                + " to "
                + highestTerm()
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
      long deadline = simulation.queue().now() + PROGRESS_ELECTIONS * electionNanos();
      while (majority.stream().noneMatch(this::isStableLeader)
          && simulation.queue().now() < deadline) {
        pass(electionNanos() / 4);
      }
    }

    private boolean isStableLeader(SimNode<S> node) {
      Membership membership = node.status().membership().membership();
      return node.status().role() == Role.LEADER
          && node.status().term() == highestTerm()
          && !membership.isJoint()
          && membership.voters().contains(node.id());
    }

    private long highestTerm() {
      return simulation.nodes().stream().mapToLong(node -> node.status().term()).max().orElse(0);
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
      long first =
          majority.stream().mapToLong(node -> node.durableLog().lastIndex()).min().orElse(0);
      long last =
          simulation.nodes().stream().mapToLong(node -> node.cache().lastIndex()).max().orElse(0);
      long rounds = (last - first) / simulation.swarm().entriesPerAppendMin() + 1;
      long roundNanos =
          3 * (simulation.swarm().delayNanos + simulation.swarm().writeNanos)
              + simulation.swarm().readEntriesNanos;
      return rounds * roundNanos + 3 * electionNanos();
    }

    private void healAll() {
      note("heal all faults");
      simulation.network().healAll();
      simulation.nodes().forEach(SimNode::heal);
      clients.forEach(SimClient::stop);
      sessions.ifPresent(SessionClients::stop);
    }

    private void awaitConvergence() {
      long deadline =
          simulation.queue().now()
              + CONVERGENCE_ELECTIONS * electionNanos()
              + catchUpNanos(simulation.nodes());
      while (!hasConverged()) {
        if (simulation.queue().now() > deadline) {
          boolean isIdle = sessions.map(SessionClients::isIdle).orElse(true);
          throw new PropertyViolation(
              "Convergence",
              isIdle
                  ? "the nodes don't converge in time after all faults have ended"
                  : "the work of a client in its session doesn't end after all faults have ended");
        }
        pass(electionNanos() / 2);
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
      note("make all nodes voters");
      long deadline =
          simulation.queue().now()
              + CONVERGENCE_ELECTIONS * electionNanos()
              + catchUpNanos(simulation.nodes());
      while (!(isAutomatic ? operator.areAllVoters() : operator.makeAllVoters())) {
        if (simulation.queue().now() > deadline) {
          throw new PropertyViolation(
              "Convergence", "some nodes don't become voters in time after all faults have ended");
        }
        pass(electionNanos() / 2);
      }
      awaitConvergence();
    }

    /** Waits until a data voter with the highest election priority leads. */
    private void awaitPreferredLeader() {
      Membership membership = simulation.membership().membership();
      int highest =
          membership.voters().stream()
              .filter(voter -> !membership.isWitness(voter))
              .mapToInt(membership::priority)
              .max()
              .orElse(0);
      long deadline = simulation.queue().now() + PRIORITY_ELECTIONS * electionNanos();
      while (simulation.nodes().stream()
          .noneMatch(node -> isStableLeader(node) && membership.priority(node.id()) == highest)) {
        if (simulation.queue().now() > deadline) {
          throw new PropertyViolation(
              "Priority", "the voter with the highest priority doesn't become the leader");
        }
        pass(electionNanos());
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
          && !simulation.membership().membership().isJoint()
          && simulation.nodes().stream().allMatch(this::knowsIfRemoved)
          && members().stream().anyMatch(SimNode::isLeader)
          && members().stream()
              .allMatch(
                  node ->
                      node.status().appliedIndex() == last
                          && node.applier().appliedIndex() == last
                          && node.cache().lastIndex() == last
                          && node.requests().describePending().isEmpty());
    }

    private void checkHistory() {
      byte[] state = SimApplier.capture(simulation.nodes().get(0).applier().stateMachine());
      for (SimNode<S> node : simulation.nodes()) {
        if (node.isWitness()) {
          continue;
        }
        byte[] other = SimApplier.capture(node.applier().stateMachine());
        if (!Arrays.equals(state, other)) {
          throw new PropertyViolation(
              "Convergence", node.id() + " and n1 applied the same log, but have different states");
        }
        simulation
            .history()
            .captured(node.id(), simulation.invariants().committed().lastIndex(), other);
      }
      simulation.history().judge(options.subject(), simulation.invariants().committed().entries());
      sessions.ifPresent(SessionClients::check);
    }
  }
}
