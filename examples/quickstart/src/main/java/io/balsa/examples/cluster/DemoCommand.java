package io.balsa.examples.cluster;

import io.balsa.examples.demo.Demo;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code cluster demo}: starts three members, kills the leader, and checks that no write is lost. */
@Command(
    name = "demo",
    description = {
      "Starts three members, writes, reads, watches, kills the leader, and checks that no write is lost.",
      "Deletes all its files at the end."
    },
    mixinStandardHelpOptions = true)
final class DemoCommand implements Callable<Integer> {

  @Override
  public Integer call() {
    ServerProgram home = ServerProgram.balsa();
    Narrator narrator = new Narrator(System.out);
    narrator.say("Balsa: a cluster of three server processes");
    try (Cluster cluster = Cluster.of(home).callTimeout(Demo.CALL_TIMEOUT).start()) {
      narrator.step("start", "%s", cluster);
      try {
        new Demo(cluster, narrator).run();
      } catch (HarnessException | StatusRuntimeException | IllegalStateException e) {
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
