package io.balsa.examples.crash;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The command line of {@code examples/bin/crash-rounds}. */
@Command(
    name = "crash-rounds",
    description = {
      "Repeatedly kills one or all members under load (kill -9), restarts them, and checks that no",
      "acknowledged write is lost and that all members have identical data."
    },
    mixinStandardHelpOptions = true)
public final class CrashRounds implements Callable<Integer> {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "The number of rounds (default: 100).")
  private int rounds = 100;

  @Option(
      names = "--members",
      paramLabel = "N",
      description = "The number of members (default: 3).")
  private int members = 3;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "Determines which members are killed and when (default: random).")
  private long seed = ThreadLocalRandom.current().nextLong(1_000_000);

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Keep data and logs in this directory (default: a temporary directory).")
  private @Nullable Path dir;

  @Spec private CommandSpec command = CommandSpec.create();

  CrashRounds() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new CrashRounds(), args);
  }

  @Override
  public Integer call() {
    PrintWriter out = command.commandLine().getOut();
    out.printf("%d rounds of kill -9 under load, %d members, seed %d%n", rounds, members, seed);
    try (Cluster cluster = startCluster()) {
      RoundRunner runner = new RoundRunner(cluster, seed, out);
      boolean passed = runner.run(rounds);
      if (!passed) {
        cluster.keepFiles();
        out.println("data and logs: " + cluster.dir());
      }
      return passed ? 0 : 1;
    }
  }

  private Cluster startCluster() {
    Cluster.Builder builder =
        Cluster.of(ServerProgram.balsa()).size(members).callTimeout(CALL_TIMEOUT);
    if (dir == null) {
      return builder.start();
    }
    if (Files.exists(dir.resolve("n1"))) {
      throw new HarnessException(dir + " contains members of an earlier run");
    }
    return builder.dir(dir.toAbsolutePath()).start();
  }
}
