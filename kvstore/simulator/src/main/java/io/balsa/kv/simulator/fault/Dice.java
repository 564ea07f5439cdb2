package io.balsa.kv.simulator.fault;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Chooses the victims and durations of faults. */
record Dice(StoreRun run, SplittableRandom random) {
  /** Returns a random member for a fault, with a bias towards the leader. */
  SimMember victim() {
    SimMember any = oneOf(run.cluster().members());
    return random.nextInt(3) == 0 ? run.cluster().leader().orElse(any) : any;
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  <T> List<T> shuffled(List<T> elements) {
    List<T> result = new ArrayList<>();
    elements.forEach(element -> result.add(random.nextInt(result.size() + 1), element));
    return result;
  }

  /** Returns a random duration for a fault: up to eight election timeouts, and mostly less than two. */
  long nanos() {
    return 1 + random.nextLong((8 * run.electionNanos()) >> random.nextInt(5));
  }

  /** Runs a further step of a fault, unless the faults have ended by then. */
  void after(long nanos, Runnable step) {
    run.after(
        nanos,
        () -> {
          if (run.phase() == Phase.FAULTS) {
            step.run();
          }
        });
  }
}
