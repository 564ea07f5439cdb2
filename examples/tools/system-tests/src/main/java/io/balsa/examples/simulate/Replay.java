package io.balsa.examples.simulate;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;

/** Builds the command line that repeats a run. Each of the {@code options} ends with a space. */
record Replay(String options) {

  String command(long seed, RunScope scope) {
    StringBuilder command =
        new StringBuilder("examples/tools/run simulate " + options + "--seed " + seed);
    scope.settings().forEach((name, value) -> command.append(" --" + name + " " + value));
    return command.toString();
  }

  String command(Finding finding) {
    return command(finding.seed(), finding.scope());
  }
}
