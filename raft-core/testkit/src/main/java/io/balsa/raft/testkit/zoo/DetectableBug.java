package io.balsa.raft.testkit.zoo;

import io.balsa.raft.testkit.simulator.SeedRunner;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A planted bug, either in the simulated driver or in the core.
 *
 * @param runner creates a runner with the bug. For a bug of the core, this compiles the patched sources
 */
public record DetectableBug(String name, String explanation, Supplier<SeedRunner> runner) {

  /** Returns all planted bugs, those of the simulated driver first. */
  public static List<DetectableBug> all() {
    List<DetectableBug> all = new ArrayList<>();

    CoreBug.all().stream()
        .map(bug -> new DetectableBug(bug.name(), bug.explanation(), () -> PatchedCore.with(bug)))
        .forEach(all::add);
    return all;
  }
}
