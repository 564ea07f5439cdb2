package io.balsa.examples.migration;

import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command line of {@code examples/tools/run migration-test}. */
@Command(
    name = "migration-test",
    description =
        """
        Moves a running cluster of three etcd members to three members of Balsa while clients write and \
        watch, as described in docs/store/moving.md. Checks that no acknowledged write is missing, and that no \
        watcher misses an event or receives one twice. Prints how long writes pause. \
        Needs etcd on the PATH. Exits with 1 after a violation.\
        """,
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class MigrationTestMain implements Callable<Integer> {
  @Option(
      names = "--kill",
      description =
          """
          Kill members of both clusters and balsactl, one at a time, and start them again. Writes may then \
          pause for longer.\
          """)
  private boolean kill;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "Determines which processes are killed (default: random).")
  private long seed = ThreadLocalRandom.current().nextLong(1_000_000);

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description =
          """
          An empty directory for the members' files and logs (default: a temporary directory, deleted if \
          the run passes).\
          """)
  private @Nullable Path out;

  private MigrationTestMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new MigrationTestMain(), args);
  }

  /** The options of a run. */
  record Plan(Path dir, boolean kills, long seed) {}

  @Override
  public Integer call() {
    Path dir = out == null ? Trees.temporary("balsa-migration-") : Trees.create(out);
    Plan plan = new Plan(dir.toAbsolutePath(), kill, seed);
    boolean passed = new MigrationRun(plan, ServerProgram.etcd(), ServerProgram.balsa()).run();
    System.out.println(passed ? "PASSED" : "FAILED" + (kill ? " with --seed=" + seed : ""));
    if (passed && out == null) {
      Trees.delete(dir);
    } else {
      System.out.println("files and logs: " + dir);
    }
    return passed ? 0 : 1;
  }
}
