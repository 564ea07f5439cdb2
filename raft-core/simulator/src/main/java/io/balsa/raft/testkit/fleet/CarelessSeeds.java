package io.balsa.raft.testkit.fleet;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.WorldRunner;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Runs the seeds of the careless operator, for batches, the shrinker and the search for planted bugs. */
public final class CarelessSeeds extends WorldRunner {

  @Override
  protected Optional<Finding> run(World world, RunScope scope) {
    return findFailure(world, scope, 1, () -> new CarelessRun(world).run(scope.faults().toNanos()));
  }

  @Override
  public Set<String> reachable() {
    Set<String> situations =
        new TreeSet<>(
            List.of(
                "COPY_SERVES",
                "LAST_COPY_IN_FORMER_DATA",
                "ROLLED_BACK_BEHIND_ONE_HOST",
                "DAMAGED_COPY_REFUSED",
                "HARMLESS_ROLLBACK",
                "HISTORY_CHANGED",
                "ADVICE_MOVED_FROM",
                "ADVICE_MOUNT",
                "ADVICE_RECOVER",
                "ADVICE_NEW_CLUSTER"));
    for (Mistakes.Kind kind : Mistakes.Kind.values()) {
      Stream.of("MINORITY", "MAJORITY", "ALL")
          .forEach(extent -> situations.add(kind + "_" + extent));
    }
    return situations;
  }
}
