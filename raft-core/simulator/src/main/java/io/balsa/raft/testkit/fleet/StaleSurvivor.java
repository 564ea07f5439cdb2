package io.balsa.raft.testkit.fleet;

import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;

/**
 * Recovers a ready cluster from two hosts, one of which has missed a command. The {@link Histories} check that the command
 * survives. During the faults, a group rarely reaches five voters in time.
 */
record StaleSurvivor(Fleet fleet, Client operator) {
  /** Runs the scenario. It destroys all but two hosts, so it must be the last step of a run. Blocks. */
  void check() {
    Site site = operator.site;
    List<Host> survivors =
        site.hosts.stream().filter(host -> !host.isWitness && !host.hasLeftHome).limit(2).toList();
    if (survivors.size() < 2 || site.damage.recoveries > 0 || !site.wanted.isEmpty()) {
      return;
    }
    site.hosts.forEach(operator::add);
    operator.attempt("replicas 5", admin -> admin.setReplicas(5));
    if (!operator.attempt("await", admin -> admin.awaitReady(Duration.ofSeconds(10))).isEmpty()) {
      return;
    }

    Host stale = fleet.pick(survivors);
    stale.stop(World.FOREVER);
    propose();
    List<Host> lost = site.hosts.stream().filter(host -> !survivors.contains(host)).toList();
    lost.forEach(host -> host.empty(World.FOREVER));
    stale.release();
    operator.recover(lost.stream().map(host -> host.name).toList());
    propose();
    propose(); // The first command may find that its session has ended.
  }

  private void propose() {
    Command command = fleet.histories.newCommand(operator.raft, operator.site, "x", 1);
    fleet.world.join(
        operator.raft.group("x").propose(command.encode()).handle((result, failure) -> true));
    fleet.world.sleep(World.SECOND);
  }
}
