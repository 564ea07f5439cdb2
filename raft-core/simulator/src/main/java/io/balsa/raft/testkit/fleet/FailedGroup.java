package io.balsa.raft.testkit.fleet;

import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;

/** Lets a new group of a ready cluster fail. The hosts and the cluster must stay ready, also through a restart. */
record FailedGroup(Fleet fleet, Client operator, List<Host> hosts) {
  /** The state machines of this group fail at each command. */
  static final String NAME = "z";

  /** Makes the group fail, and checks that the cluster stays ready. Blocks. */
  void check() {
    operator.attempt("create " + NAME, admin -> admin.createGroup(NAME));
    requireReady();
    var _ =
        operator.raft.group(NAME).propose(new Command(operator.site.cluster, NAME, 0, 1).encode());
    fleet.world.sleep(5 * World.SECOND);
    requireReady();
    fleet.pick(hosts).stop(0);
    requireReady();
  }

  private void requireReady() {
    fleet.await(
        () -> unready().isEmpty(),
        30 * World.SECOND,
        "FailureStaysInGroup",
        () -> unready().toString());
    var failure = operator.attempt("await", admin -> admin.awaitReady(Duration.ofMinutes(2)));
    fleet.check(failure.isEmpty(), "FailureStaysInGroup", failure::toString);
  }

  private List<String> unready() {
    return hosts.stream().flatMap(host -> host.whyNotReady().stream()).toList();
  }
}
