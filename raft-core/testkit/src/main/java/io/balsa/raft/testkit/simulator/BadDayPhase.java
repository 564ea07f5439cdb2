package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Membership;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Makes a healthy group slow or busy, and demands progress while that lasts. The limits follow from what Raft itself
 * needs, such as the flushes of an election, and not from what this implementation's rules permit.
 */
final class BadDayPhase<S extends StateMachine<?>> {
  /** The length of each observation, in election timeouts. */
  private static final int OBSERVED_ELECTIONS = 25;

  /**
   * The longest allowed time between commits on slow disks, in election timeouts. A commit takes two flushes, and a new segment
   * of the log five more. Each flush takes up to 1.5 election timeouts.
   */
  private static final int SLOW_GAP_ELECTIONS = 11;

  /**
   * The longest allowed failover on slow disks, in election timeouts. Detecting the failure takes 1.5 timeouts. Two attempts at
   * an election take three flushes each, and a new segment four.
   */
  private static final int SLOW_FAILOVER_ELECTIONS = 17;

  private static final int FAST_GAP_ELECTIONS = 2;

  enum Kind {
    SLOW_DISKS,
    SLOW_LEADER,
    FAR_LEADER,
    LATE_FOLLOWERS,
    OVERLOAD;

    static Kind draw(World world) {
      return values()[world.random("kind of bad day").nextInt(values().length)];
    }
  }

  private final Simulation<S> simulation;
  private final SimWorkload<S> subject;
  private final SplittableRandom random;
  private final long election;

  BadDayPhase(Simulation<S> simulation, SimWorkload<S> subject) {
    this.simulation = simulation;
    this.subject = subject;
    this.random = simulation.world().random("bad day");
    this.election = simulation.swarm().electionNanos;
  }

  void run(Kind kind) {
    simulation.world().sleep(simulation.network().emptyAt() - simulation.world().now());
    Consumer<SimNode<S>> day =
        switch (kind) {
          case SLOW_DISKS -> this::slowDisks;
          case SLOW_LEADER -> this::slowLeader;
          case FAR_LEADER -> this::farLeader;
          case LATE_FOLLOWERS -> this::lateFollowers;
          case OVERLOAD -> this::overload;
        };
    simulation.nodes().stream().filter(SimNode::isLeader).findFirst().ifPresent(day);
    simulation.network().healAll();
    simulation.nodes().forEach(SimNode::heal);
  }

  /** Slows down all disks. The leader must keep leading, and must be replaced if it then crashes. */
  private void slowDisks(SimNode<S> leader) {
    begin(Coverage.ALL_DISKS_SLOW);
    simulation.nodes().forEach(node -> node.disk().slowDown(election / 2, election * 3 / 2));
    // Allows twice the time with witnesses, which receive entries only after the other voters have
    // stored them, or failed to.
    int rounds = simulation.swarm().witnesses > 0 ? 2 : 1;
    demandProgress(() -> write(1), rounds * SLOW_GAP_ELECTIONS, 0);
    if (isReplaceable()) {
      leader.crash("while all disks are slow");

      if (!simulation.await(
          () -> simulation.nodes().stream().anyMatch(SimNode::isLeader),
          SLOW_FAILOVER_ELECTIONS * election)) {
        throw new PropertyViolation(
            "BadDayProgress", "slow disks keep the voters from electing a leader");
      }
    }
  }

  /**
   * Slows down only the leader's disk. That node must transfer its leadership, even if it has the highest priority, and must not
   * lead again.
   */
  private void slowLeader(SimNode<S> leader) {
    if (!isReplaceable() || simulation.swarm().writeNanos > election / 100) {
      return;
    }
    begin(Coverage.ONLY_LEADER_SLOW);
    leader.disk().slowDown(election * 3 / 10, election * 3 / 10);
    // Allow two new terms with priorities, because the first successor may hand over to a voter
    // with a higher priority.
    demandProgress(() -> write(1), 2 * FAST_GAP_ELECTIONS, simulation.swarm().priorities ? 2 : 1);
    if (leader.isLeader()) {
      throw new PropertyViolation(
          "SlowLeaderHandsOver", leader.id() + " leads although only its disk is slow");
    }
  }

  /**
   * Delays all links of the leader. It must transfer its leadership once, unless the application has pinned it or it alone has
   * the highest priority.
   */
  private void farLeader(SimNode<S> leader) {
    if (!isReplaceable()) {
      return;
    }
    boolean isPinned = simulation.mayBePinned(leader) || random.nextInt(3) == 0;
    begin(isPinned ? Coverage.PINNED_LEADER_FAR : Coverage.LEADER_FAR);
    if (isPinned) {
      leader.transferLeadership(leader.id());
    }
    Membership members = simulation.membership().membership();
    boolean hasRival = false;
    for (SimNode<S> other : simulation.nodes()) {
      simulation.network().delay(leader.linkTo(other), election / 8, World.FOREVER);
      simulation.network().delay(other.linkTo(leader), election / 8, World.FOREVER);
      hasRival |= other != leader && members.priority(other.id()) >= members.priority(leader.id());
    }
    boolean mustMove = hasRival && !isPinned;
    long lastTerm = simulation.highestTerm() + (mustMove ? 1 : 0);
    for (int i = 0; i < 2; i++) { // Old round trips count for up to twenty election timeouts.
      demandProgress(
          () -> write(1), 2 * FAST_GAP_ELECTIONS, (int) (lastTerm - simulation.highestTerm()));
    }
    if (mustMove && leader.isLeader()) {
      throw new PropertyViolation(
          "FarLeaderHandsOver",
          leader.id() + " leads although all other voters are near each other");
    }
  }

  /**
   * Stalls the followers' state machines, and delays the messages to a minority. The group must keep committing without an
   * election.
   */
  private void lateFollowers(SimNode<S> leader) {
    begin(Coverage.FOLLOWERS_LATE);
    List<SimNode<S>> followers =
        simulation.nodes().stream().filter(node -> node != leader).toList();
    if (isReplaceable()) {
      for (SimNode<S> far : followers.subList(0, followers.size() / 2)) {
        simulation
            .network()
            .delay(
                leader.linkTo(far), random.nextLong(2 * election), OBSERVED_ELECTIONS * election);
      }
    }
    Runnable load =
        () -> {
          for (SimNode<S> follower : followers) {
            if (random.nextInt(12) == 0) {
              follower.process().stall("balsa-apply", random.nextLong(1, 2 * election));
            }
          }
          write(leader);
        };
    demandProgress(load, FAST_GAP_ELECTIONS, 0);
  }

  /** Sends bursts of writes that exceed the small limits of most runs. The group may refuse some proposals, but must commit others. */
  private void overload(SimNode<S> leader) {
    begin(Coverage.OVERLOADED);
    demandProgress(() -> write(random.nextInt(10) == 0 ? 50 : 1), FAST_GAP_ELECTIONS, 0);
  }

  /** Returns whether the other nodes form a quorum and have all data, whichever node leads. */
  private boolean isReplaceable() {
    return simulation.nodes().size() >= 3
        && simulation.nodes().stream().noneMatch(SimNode::isWitness);
  }

  private void begin(Coverage kind) {
    simulation.trace().note("*", "a bad day begins: " + kind);
    simulation.reached(kind);
  }

  /** Runs the load four times per election timeout, and limits the time between commits and the number of new terms. */
  private void demandProgress(Runnable load, int gapElectionsMax, int termsMax) {
    long firstTerm = simulation.highestTerm();
    long progressAt = simulation.world().now();
    for (int step = 0; step < 4 * OBSERVED_ELECTIONS; step++) {
      long committed = simulation.invariants().committed().lastIndex();
      simulation.world().after(0, load);
      simulation.world().sleep(election / 4);
      if (simulation.invariants().committed().lastIndex() > committed) {
        progressAt = simulation.world().now();
      } else if (simulation.world().now() - progressAt > gapElectionsMax * election) {
        throw new PropertyViolation(
            "BadDayProgress",
            "the group commits nothing for " + gapElectionsMax + " election timeouts");
      }
      if (simulation.highestTerm() - firstTerm > termsMax) {
        throw new PropertyViolation(
            "NoNeedlessElection",
            "the term rose from " + firstTerm + " to " + simulation.highestTerm());
      }
    }
  }

  private void write(int count) {
    List<SimNode<S>> nodes = simulation.nodes().stream().filter(node -> !node.isWitness()).toList();
    for (int i = 0; i < count; i++) {
      write(nodes.get(random.nextInt(nodes.size())));
    }
  }

  private void write(SimNode<S> node) {
    SimClient<S> client = new SimClient<>(simulation, subject, random.split());
    client.stop();
    client.write(node);
  }
}
