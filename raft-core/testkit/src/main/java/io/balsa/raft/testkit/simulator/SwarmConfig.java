package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.world.FaultSwitches;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;

/**
 * The random configuration of a run (swarm testing): the cluster's size and limits, and the kinds of faults that are
 * enabled. Each kind is disabled in half of the runs, because faults of one kind can hide bugs that faults of another
 * kind would reveal.
 */
final class SwarmConfig {
  private static final long MILLI = World.MILLI;

  /** The maximum clock drift in parts per million. Leader leases are configured with this bound. */
  static final int DRIFT_PPM_MAX = 100_000;

  final RaftConfig raft;
  final SimNetwork.Quality network;

  final int nodes;
  final long electionNanos;

  final int appendEntriesMax;
  final long appendBytesMax;
  final int inflightAppendsMax;

  final int leaseClockDriftPpm;
  final long quiesceAfterNanos;

  final long delayNanos;

  final long writeNanos;
  final boolean powerFailures;
  final long applyNanos;
  final long readEntriesNanos;

  /** Whether a majority of the initial voters can start the group without the others. */
  final boolean majorityStarts;

  /** The number of initial voters that are down when the run begins. A majority is always running. */
  final int lateVoters;

  /** The enabled kinds of faults. */
  final Set<FaultKind> faults;

  /** Whether the run requests random membership changes. These changes can also add spare nodes. */
  final boolean churn;

  final int spares;
  final long changeEveryNanos;

  private final int fastClockIfNoLeases;

  final int segmentBytes;

  /** The mean interval between two faults. */
  final long faultEveryNanos;

  final int clients;
  final double readShare;
  final long thinkNanos;

  /**
   * Whether messages are encoded by the transport's codec, if there is one. {@link #flips} is the share of damaged
   * frames.
   */
  final boolean wire;

  final double flips;
  final long wireSeed;

  /** Whether the members have different election priorities. */
  final boolean priorities;

  /** The number of initial voters that are witnesses. */
  final int witnesses;

  /** Whether membership changes contain the endpoints of members. */
  final boolean endpoints;

  /** Whether the state machine can refuse some of the commands. */
  final boolean refusals;

  /** Whether a node misses the second half of the faults, and the membership changes when it returns. */
  final boolean longOutage;

  private final FaultSwitches switches;

  /** @param hasRegisters whether the state is a {@link RegisterMap}, whose snapshots only tiny chunks split */
  SwarmConfig(World world, RunScope scope, boolean hasRegisters) {
    SplittableRandom random = world.random("swarm");
    switches = world.switches();
    nodes = pick(random, 3, 3, 3, 3, 5, 5, 5, 5, 1, 2, 4, 7);
    electionNanos = random.nextLong(300, 1000) * MILLI;

    appendEntriesMax = pick(random, 2, 3, 8, 64);
    appendBytesMax = pick(random, 1 << 20, 1 << 20, 150, 1_000);
    inflightAppendsMax = pick(random, 1, 2, 4, 16);

    delayNanos = random.nextLong(MILLI / 5, electionNanos / 20);
    network = SimNetwork.Quality.random(world, delayNanos);
    writeNanos = pick(random, 100, 1_000, 10_000) * 1_000L;
    powerFailures = switches.isEnabled("power-failures", random.nextInt(4) > 0);
    applyNanos = pick(random, 1, 100, 2_000) * 1_000L;
    readEntriesNanos = random.nextBoolean() ? 0 : MILLI;
    faults = drawFaults(random);
    faultEveryNanos = random.nextLong(50, 1_200) * MILLI;
    boolean fast = random.nextInt(6) == 0;
    int fastNode = 1 + random.nextInt(nodes);
    fastClockIfNoLeases = has(FaultKind.DRIFTS) && fast ? fastNode : 0;
    segmentBytes = pick(random, 4, 4, 8, 16) << 10;
    clients = Math.min(random.nextInt(1, 9), scope.clientsMax());
    readShare = random.nextDouble() * 0.8;
    // Keep the load light in most runs, because steady load takes most of a run's time. The default
    // state machine needs little besides the bursts around faults, but others must reach deep
    // states within a few seeds.
    boolean isBusy = random.nextInt(16) == 0 || !hasRegisters;
    thinkNanos = MILLI * (isBusy ? random.nextLong(1, 200) : clients * random.nextLong(100, 600));
    churn = switches.isEnabled("churn", random.nextBoolean());
    int sparesIfChurn = random.nextInt(1, 4);
    spares = churn ? sparesIfChurn : 0;
    changeEveryNanos = random.nextLong(50, 2_000) * MILLI;
    boolean leases = switches.isEnabled("leases", random.nextBoolean());
    leaseClockDriftPpm = leases ? DRIFT_PPM_MAX : 0;
    long idleNanos = random.nextBoolean() ? 0 : random.nextLong(MILLI, 2 * electionNanos);
    quiesceAfterNanos = switches.isEnabled("rest", idleNanos > 0) ? idleNanos : 0;
    wire = switches.isEnabled("wire", random.nextBoolean());
    flips = switches.probability("flips", random.nextBoolean() ? random.nextDouble() * 0.05 : 0);
    wireSeed = random.nextLong();
    boolean drawn = random.nextBoolean();
    majorityStarts = switches.isEnabled("majority-start", drawn || scope.majorityStarts());
    int lateIfMajority = random.nextInt((nodes + 1) / 2);
    boolean late = switches.isEnabled("late-voters", majorityStarts && lateIfMajority > 0);
    lateVoters = late ? lateIfMajority : 0;
    if (leases()) {
      faults.remove(FaultKind.CLOCK_JUMPS); // leases don't tolerate clock jumps
    }
    boolean hasFeatures = random.nextBoolean();
    priorities = switches.isEnabled("priorities", random.nextBoolean() && hasFeatures);
    int witnessesIfAny = nodes == 1 ? 0 : random.nextInt(1, nodes / 2 + 1);
    boolean hasWitnesses = random.nextBoolean() && hasFeatures && witnessesIfAny > 0;
    witnesses = switches.isEnabled("witnesses", hasWitnesses) ? witnessesIfAny : 0;
    endpoints = switches.isEnabled("endpoints", random.nextBoolean() && hasFeatures && churn);
    refusals = switches.isEnabled("refusals", random.nextBoolean() && hasFeatures);
    longOutage = world.isEnabled("long-outage", witnesses > 0 ? 0.5 : 0.1);
    raft = drawLimits(world.random("limits"), hasRegisters);
  }

  /** Returns a configuration with random limits. Most are tiny in some runs, so that the code which enforces them runs often. */
  private RaftConfig drawLimits(SplittableRandom random, boolean hasRegisters) {
    int chunkBytes = pick(random, 7, 16, 25, 64) * (hasRegisters ? 1 : 256);
    long slowRate = 20L * chunkBytes * World.SECOND / electionNanos;
    return RaftConfig.builder()
        .refillEmptyDirectory(true)
        .electionTimeout(Duration.ofNanos(electionNanos))
        .heartbeatInterval(Duration.ofNanos(electionNanos / pick(random, 5, 5, 5, 6, 10)))
        .proposalTimeout(Duration.ofNanos(electionNanos * pick(random, 2, 7, 20)))
        .readTimeout(Duration.ofNanos(electionNanos * pick(random, 2, 7, 20)))
        .commandBytesMax(1 << 16)
        .appendEntriesMax(appendEntriesMax)
        .appendBytesMax(appendBytesMax)
        .inflightAppendsMax(inflightAppendsMax)
        .inflightBytesMax(pick(random, 1 << 20, 1 << 20, 100, 3_000))
        .uncommittedBytesMax(pick(random, 100, 1_000, 100_000))
        .inboxBytesMax(pick(random, 1 << 20, 1 << 20, 2_000))
        .entryCacheBytesMax(pick(random, 1 << 20, 2_000, 300, 1))
        .applyEntriesMax(pick(random, 1, 3, 1024, 1024))
        .unappliedEntriesMax(pick(random, 10, 50_000))
        .snapshotEveryEntries(random.nextInt(4) == 0 ? Long.MAX_VALUE : random.nextLong(3, 40))
        .keepEntries(random.nextBoolean() ? 0 : random.nextLong(12))
        .snapshotChunkBytes(chunkBytes)
        .snapshotBytesPerSecond(random.nextInt(3) == 0 ? slowRate : Long.MAX_VALUE)
        .leaseClockDriftPpm(leaseClockDriftPpm)
        .quiesceAfter(Duration.ofNanos(quiesceAfterNanos))
        .bootstrapQuorum(
            majorityStarts ? RaftConfig.BootstrapQuorum.MAJORITY : RaftConfig.BootstrapQuorum.ALL)
        .logBytesMax(pick(random, 1 << 30, 1 << 30, 20_000, 4_000))
        .logEntriesMax(pick(random, 1 << 20, 300))
        .buildUnchecked();
  }

  /** Returns the names of all kinds of faults. */
  static SortedSet<String> switches() {
    try (World world = new World(0)) {
      new Simulation<>(world, SimOptions.DEFAULT, new Machines<>(RegisterMap.SUBJECT))
          .nodes()
          .get(0)
          .restart();
      return world.switches().names();
    }
  }

  /** Returns the names of the enabled kinds. */
  SortedSet<String> enabledFaults() {
    return switches.enabled();
  }

  /** Returns whether leaders may use leases to serve reads. */
  boolean leases() {
    return leaseClockDriftPpm > 0;
  }

  /**
   * Returns a lower bound for the number of entries per append while a follower catches up. The bound is low, because
   * the core may overestimate the size of entries after a restart.
   */
  long entriesPerAppendMin() {
    return Math.max(1, Math.min(appendEntriesMax, appendBytesMax >> 10));
  }

  private Set<FaultKind> drawFaults(SplittableRandom random) {
    Set<FaultKind> kinds = EnumSet.noneOf(FaultKind.class);
    for (FaultKind kind : FaultKind.values()) {
      if (switches.isEnabled(kind.switchName(), random.nextBoolean())) {
        kinds.add(kind);
      }
    }
    return kinds;
  }

  /**
   * Returns the number of the node whose clock runs at twice the normal speed, or 0 if there is no such node. Runs with
   * leases don't use such a clock, because it would exceed the drift bound.
   */
  int fastClock() {
    return leases() ? 0 : fastClockIfNoLeases;
  }

  boolean has(FaultKind kind) {
    return faults.contains(kind);
  }

  private static int pick(SplittableRandom random, int... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Describes the configuration for failure messages. */
  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%d nodes (%d witnesses, %d late), %d spares, %d clients, flush %d µs, on: %s%n%s%n%s",
        nodes,
        witnesses,
        lateVoters,
        spares,
        clients,
        writeNanos / 1_000,
        enabledFaults(),
        network,
        raft);
  }
}
