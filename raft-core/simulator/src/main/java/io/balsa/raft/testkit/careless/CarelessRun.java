package io.balsa.raft.testkit.careless;

import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.util.List;

/**
 * One simulation with a careless operator. During all steps, clients write and read, and disks are copied for later rollbacks.
 *
 * <pre>
 * install ─► change the hosts ─► mistakes and faults ─► heal ─► follow the advice until all hosts serve ─┐
 *                    ▲───────────────────────────────────────────────────────────────────────────────────┘
 * </pre>
 */
final class CarelessRun {
  private final World world;
  private final Lab lab;
  private final Site site;
  private final Operator operator;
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
    lab = new Lab(world);
    resizes = world.isEnabled("resizes", 0.3);
    site =
        new Site(lab, "A", lab.pick(resizes ? List.of(1, 1, 3, 3, 5) : List.of(1, 3, 3, 3, 3, 5)));
    operator = new Operator(site);
    mistakes = new Mistakes(site);
  }

  /** @param nanos no round begins after this time */
  void run(long nanos) {
    if (mistakes.needsForeignDirectories()) {
      operator.install();
      operator.settle();
      mistakes.keepForeignDirectories();
    }
    operator.install();
    operator.settle();
    mistakes.takeImages(site.running());
    keepBusy();
    int rounds = world.isEnabled("several-rounds", 0.15) ? lab.random.nextInt(2, 4) : 1;
    for (int round = 0; round < rounds && world.now() < nanos; round++) {
      if (resizes && (round == 0 || lab.oneIn(3))) {
        operator.resize(site.running().size() == 3 ? lab.pick(List.of(1, 2, 4, 5)) : 3);
      }
      if (world.isEnabled("orders", 0.25)) {
        operator.giveOrders();
      }
      roundBeganAt = world.now();
      world.sleep(lab.random.nextLong(2 * Lab.ELECTION));
      if (lab.oneIn(4)) {
        makeOneMistake();
      } else {
        makeMistakesDuringFaults();
      }
      if (lab.groups.stream().anyMatch(site.excuses::maySplit)) {
        world.sleep(2 * Site.CONTACT); // The hosts must end a split without the operator.
      }
      operator.settle();
    }
  }

  private void keepBusy() {
    if (!isQuiet) {
      var _ = site.write(lab.pick(site.running()), lab.pick(lab.groups));
      var _ = site.read(lab.pick(lab.groups));
      if (lab.oneIn(4)) {
        mistakes.takeImages(lab.subset(site.running()));
      }
    }
    world.after(
        lab.random.nextLong(
            Lab.ELECTION + Math.min((world.now() - roundBeganAt) / 4, 2 * Lab.ELECTION)),
        this::keepBusy);
  }

  /**
   * Pauses the clients, and then makes one mistake. All hosts then have all commands, so the checks need to tolerate as little
   * data loss as possible.
   */
  private void makeOneMistake() {
    isQuiet = true;
    world.sleep(Lab.ELECTION / 2);
    mistakes.make(true);
    isQuiet = false;
  }

  private void makeMistakesDuringFaults() {
    for (int left = lab.pick(List.of(1, 1, 2, 2, 3)); left > 0; left--) {
      injectFault();
      mistakes.make(false);
      world.sleep(lab.someNanos());
    }
    lab.note("world", "all faults end");
    lab.network.healAll();
    lab.partitionedUntil = Math.min(lab.partitionedUntil, world.now());
    site.machines.forEach(machine -> machine.mounted.heal());
  }

  private void injectFault() {
    List<Machine> some = lab.subset(site.running());
    if (world.isEnabled("partitions", 0.6) && lab.oneIn(2)) {
      lab.note("net", "cuts off " + some);
      List<Machine> others =
          site.machines.stream().filter(machine -> !some.contains(machine)).toList();
      lab.network.healAll();
      lab.partitionedUntil = Long.MAX_VALUE;
      lab.network.cut(
          LinkSets.between(Site.endpoints(some), Site.endpoints(others)), World.FOREVER);
      world.sleep(lab.someNanos() / 2);
    } else if (world.isEnabled("power-failures", 0.6) && lab.oneIn(2)) {
      some.forEach(Machine::losePowerSoon);
    }
  }
}
