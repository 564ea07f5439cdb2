package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.RaftException;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.ArrayList;
import java.util.List;

/** Creates the group "y" by importing existing data. Each call imports other data, and often a crash interrupts it. */
final class Importer {
  private static final String GROUP = "y";

  private final Fleet fleet;
  private final Site site;
  private final List<Chain> offered = new ArrayList<>();

  /** The processes in which a call hasn't returned, once for each call. */
  private final List<SimProcess> callers = new ArrayList<>();

  private int successes;

  Importer(Fleet fleet, Site site) {
    this.fleet = fleet;
    this.site = site;
  }

  /** Starts an import on this host, if it can take one. Doesn't block. */
  void start(Host host, boolean crashes) {
    RaftServer server = host.server().orElse(null);
    if (server != null && !host.isWitness && host.cluster() == site.cluster) {
      SimProcess process = host.process().orElseThrow();
      site.groups.onImport(GROUP);
      site.damage.riskForever();
      if (crashes) {
        host.directory.disk.beforeChange(fleet.random.nextInt(1, 60), process::crash);
      }
      callers.add(process);
      process.spawn(() -> {
        run(host, process, server);
        callers.remove(process);
      });
    }
  }

  /** Returns whether each import has returned or crashed. */
  boolean isIdle() {
    return callers.stream().noneMatch(SimProcess::isAlive);
  }

  private void run(Host host, SimProcess process, RaftServer server) {
    Chain data = fleet.extend(Chain.EMPTY, fleet.newCommand(site, GROUP, 1));
    fleet.note(host, "imports " + data);
    try {
      boolean isUsed =
          server.importGroup(
              GROUP,
              scratch -> {
                ChainMachine machine = host.newMachine(process, GROUP, scratch);
                machine.chain = data;
                offered.add(data);
                return machine;
              });
      process.checkAlive();
      fleet.world.reached(isUsed ? "GROUP_IMPORTED" : "IMPORT_REPEATED");
      successes += isUsed ? 1 : 0;
      check(isUsed ? List.of(data) : offered);
    } catch (IllegalStateException | RaftException e) {
      fleet.note(host, "import: " + e.getMessage());
    }
  }

  /**
   * Checks that the states of all replicas begin with the same imported data, which must be one of {@code allowed}. {@link
   * Histories} checks that all later states continue it.
   */
  private void check(List<Chain> allowed) {
    if (site.groups.deletions(GROUP) == 0 && site.damage.recoveries == 0) {
      List<Chain> states = fleet.histories.statesOf(site, GROUP);
      fleet.check(
          successes <= 1
              && !states.isEmpty()
              && allowed.stream()
                  .anyMatch(data -> states.stream().allMatch(state -> state.startsWith(data))),
          "BeginsWithImport",
          () -> successes + " imports of " + allowed + " have led to " + states);
    }
  }
}
