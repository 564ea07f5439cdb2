package io.balsa.examples.cluster;

import io.balsa.examples.demo.Demo;
import io.balsa.examples.demo.Narrator;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.Installation;
import io.balsa.examples.process.LocalCluster;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code cluster demo}. */
@Command(
    name = "demo",
    description = {
      "Starts three members, writes, reads, watches, kills the leader, and checks that no write is lost.",
      "Deletes all its files at the end."
    },
    mixinStandardHelpOptions = true)
final class DemoCommand implements Callable<Integer> {
  private static final int MEMBERS = 3;

  @Override
  public Integer call() {
    Installation home = Installation.find();
    Narrator narrator = new Narrator(System.out, Boolean.getBoolean("balsa.terminal"));
    narrator.say("Balsa: a cluster of three server processes");
    try (LocalCluster cluster = LocalCluster.startTemporary(home, MEMBERS, List.of())) {
      narrator.step("start", "%s", cluster.spec().describe());
      try (Demo demo = new Demo(cluster, narrator)) {
        demo.run();
      } catch (ExampleException | StatusRuntimeException | IllegalStateException e) {
        // On Ctrl-C, the shutdown hook kills the members and the current call fails. Report this
        // failure as an interruption.
        narrator.failure(
            cluster.isClosed() ? "interrupted" : "FAILED: " + e.getMessage() + cluster.logs());
        return 1;
      }
    }
    narrator.step("end", "stopped all members and deleted their files");
    return 0;
  }
}
