package io.balsa.raft.testkit.fleet;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * One simulation with a careless operator. During all steps, clients write and read, and disks are copied for later rollbacks.
 *
 * <pre>
 * install ─► change the hosts ─► mistakes and faults ─► heal ─► follow the advice until all hosts serve ─┐
 *                    ▲───────────────────────────────────────────────────────────────────────────────────┘
 * </pre>
 */
final class CarelessRun implements Checker {
  static final long ELECTION = 500 * World.MILLI;

  private final World world;
  private final Fleet fleet;
  private final Site site;
  private final Installation operator;
  private final Mistakes mistakes;
  private final boolean resizes;
  private boolean isQuiet;

  /**
   * When the current round of mistakes began. The clients slow down from then on, because their load costs most of the
   * simulation's time.
   */
  private long roundBeganAt;

  CarelessRun(World world) {
    this.world = world;
    fleet =
        new Fleet(
            world,
            new SimNetwork.Quality(
                World.MILLI, world.isEnabled("reorders", 0.3), 0, 0, 0, World.SECOND),
            drawConfig(world),
            world.isEnabled("two-groups", 0.2) ? List.of("x", "y") : List.of("x"));
    fleet.checkLogs(DataCorruptionException.class::isInstance);
    resizes = world.isEnabled("resizes", 0.3);
    site = new Site(fleet, "A", IntStream.rangeClosed(1, 5));
    site.replicas = fleet.oneIn(2) ? 5 : 3;
    site.hosts
        .subList(0, fleet.pick(resizes ? List.of(1, 1, 3, 3, 5) : List.of(1, 3, 3, 3, 3, 5)))
        .forEach(host -> host.isOn = true);
    fleet.sites.add(site);
    operator = new Installation(site);
    mistakes = new Mistakes(site);
  }

  private static RaftConfig drawConfig(World world) {
    SplittableRandom random = world.random("config");
    return RaftConfig.builder()
        .electionTimeout(Duration.ofNanos(ELECTION))
        .heartbeatInterval(Duration.ofNanos(ELECTION / 5))
        .proposalTimeout(Duration.ofNanos(2 * ELECTION))
        .readTimeout(Duration.ofNanos(2 * ELECTION))
        .quiesceAfter(Duration.ofSeconds(world.isEnabled("quiescence", 0.75) ? 1 : 3_600))
        .snapshotEveryEntries(world.isEnabled("snapshots", 0.6) ? random.nextInt(4, 16) : 10_000)
        .keepEntries(random.nextInt(4))
        .build();
  }

  /** Restarts a server that has found damage. A failed start is left to the operator. */
  @Override
  public void onFailure(Host host, Throwable failure) {
    if (host.server().isPresent()) {
      if (DataCorruptionException.findIn(failure).isEmpty()) {
        world.fail(failure);
      }
      host.restart();
    }
  }

  @Override
  public void onStatus(ChainMachine replica, NodeStatus status) {
    replica.host.site.excuses.onVoters(
        replica.name, status.membership().voters().stream().map(NodeId::value).toList());
  }

  @Override
  public void onApply(ChainMachine replica, Chain next, EntryId id) {
    fleet.check(
        replica.host.site.commands.contains(next.last.number()),
        "CopyStaysApart",
        () -> replica + " applies " + next.last + " of another site");
  }

  @Override
  public void onRestore(ChainMachine replica, Chain next, EntryId through) {
    fleet.check(
        next.startsWith(replica.chain),
        "ReplicaKeepsHistory",
        () -> "a snapshot replaces %s by %s in %s".formatted(replica.chain, next, replica));
  }

  /** @param nanos no round begins after this time */
  void run(long nanos) {
    LastCopies lastCopies = new LastCopies(fleet);
    fleet.checkers.addAll(List.of(this, lastCopies));
    if (mistakes.needsForeignDirectories()) {
      operator.install();
      mistakes.keepForeignDirectories();
    }
    operator.install();
    mistakes.takeImages(site.running());
    keepBusy();
    int rounds = world.isEnabled("several-rounds", 0.15) ? fleet.random.nextInt(2, 4) : 1;
    for (int round = 0; round < rounds && world.now() < nanos; round++) {
      if (resizes && (round == 0 || fleet.oneIn(3))) {
        operator.resize(site.running().size() == 3 ? fleet.pick(List.of(1, 2, 4, 5)) : 3);
      }
      if (world.isEnabled("orders", 0.25)) {
        operator.giveOrders();
      }
      roundBeganAt = world.now();
      world.sleep(fleet.random.nextLong(2 * ELECTION));
      if (world.isEnabled("absences", 0.2) && mistakes.rollsBack() && site.running().size() > 2) {
        world.sleep(4 * ELECTION);
        mistakes.rollBackBehindOneHost(operator::takeReplicasFrom);
      } else if (fleet.oneIn(4)) {
        makeOneMistake();
      } else {
        makeMistakesDuringFaults();
      }
      if (fleet.declared.stream().anyMatch(site.excuses::maySplit)) {
        world.sleep(2 * Answers.CONTACT); // The hosts must end a split without the operator.
      }
      operator.settle();
    }
    isQuiet = true;
    lastCopies.checkFinally();
  }

  private void keepBusy() {
    if (!isQuiet) {
      var _ = site.answers.write(fleet.pick(site.running()), fleet.pick(fleet.declared));
      var _ = site.answers.read(fleet.pick(fleet.declared));
      if (fleet.oneIn(4)) {
        mistakes.takeImages(fleet.subset(site.running()));
      }
    }
    world.after(
        fleet.random.nextLong(ELECTION + Math.min((world.now() - roundBeganAt) / 4, 2 * ELECTION)),
        this::keepBusy);
  }

  /**
   * Pauses the clients, and then makes one mistake. All hosts then have all commands, so the checks need to tolerate as little
   * data loss as possible.
   */
  private void makeOneMistake() {
    isQuiet = true;
    world.sleep(ELECTION / 2);
    mistakes.make(true);
    isQuiet = false;
  }

  private void makeMistakesDuringFaults() {
    for (int left = fleet.pick(List.of(1, 1, 2, 2, 3)); left > 0; left--) {
      injectFault();
      mistakes.make(false);
      world.sleep(fleet.someNanos() / 4);
    }
    fleet.note("world", "all faults end");
    fleet.network.healAll();
    site.answers.partitionedUntil = Math.min(site.answers.partitionedUntil, world.now());
    site.hosts.forEach(host -> host.disk().heal());
  }

  private void injectFault() {
    List<Host> some = fleet.subset(site.running());
    if (world.isEnabled("partitions", 0.6) && fleet.oneIn(2)) {
      fleet.note("net", "cuts off " + some);
      List<Host> others = site.hosts.stream().filter(host -> !some.contains(host)).toList();
      fleet.network.healAll();
      site.answers.partitionedUntil = Long.MAX_VALUE;
      fleet.network.cut(
          LinkSets.between(Site.endpoints(some), Site.endpoints(others)), World.FOREVER);
      world.sleep(fleet.someNanos() / 8);
    } else if (world.isEnabled("power-failures", 0.6) && fleet.oneIn(2)) {
      some.forEach(this::losePowerSoon);
    }
  }

  private void losePowerSoon(Host host) {
    SimDisk disk = host.disk();
    disk.beforeChange(
        fleet.random.nextInt(1, 60),
        () -> {
          fleet.note(host, "loses power");
          host.restartAfter(fleet.someNanos() / 8);
          disk.losePower();
        });
  }
}
