package io.balsa.kv.simulator;

import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Runs whole members of the store with the workloads, faults and oracles that a seed chooses. */
public final class StoreSimulator {
  private StoreSimulator() {}

  /** Blocks until the run has ended, and throws its first failure. */
  public static void run(World world, RunScope scope) {
    StoreRun run = new StoreRun(world, scope);
    Workloads.addTo(run);
    run.execute();
  }

  /** Arguments: {@code FIRST COUNT [--without a,b] [--events] [--counters]}. Prints all failures. */
  public static void main(String[] args) {
    List<String> options = List.of(args);
    int at = options.indexOf("--without");
    Set<String> without = at < 0 ? Set.of() : Set.of(args[at + 1].split(","));
    Map<String, Long> reached = new TreeMap<>();
    long first = Long.parseLong(args[0]);
    for (long seed = first; seed < first + Long.parseLong(args[1]); seed++) {
      World world = new World(seed, without);
      if (options.contains("--events")) {
        world.trace().echoTo(System.out::println);
      }
      try (world) {
        run(world, RunScope.FULL);
        System.out.println(
            "seed "
                + seed
                + " passed: "
                + world.events()
                + " events in "
                + world.now() / World.SECOND
                + " s");
      } catch (RuntimeException | Error e) {
        System.out.println("seed " + seed + " FAILED with " + world.switches().enabled());
        e.printStackTrace(System.out);
      }
      world.reached().forEach((name, count) -> reached.merge(name, count, Long::sum));
    }
    System.out.println(options.contains("--counters") ? reached : "");
  }
}
