package io.balsa.examples.counter;

import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.StorageException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command line of {@code examples/bin/counter}. */
@Command(
    name = "counter",
    description = "Runs one of the three nodes of a replicated counter. Type numbers to add them.",
    mixinStandardHelpOptions = true)
public final class CounterExample implements Callable<Integer> {

  @Parameters(
      paramLabel = "NAME",
      description = "n1, n2 or n3. They listen on ports 7001, 7002 and 7003.")
  private String name = "";

  @Option(
      names = "--certificates",
      paramLabel = "DIR",
      description = {
        "Encrypts the connections of NAME. DIR contains ca.pem, NAME.pem and NAME.key.",
        "docs/library/tls.md shows how to create them."
      })
  private @Nullable Path certificates;

  @Option(
      names = "--bootstrap",
      description = "Creates the cluster. Use it for one NAME, at the first start only.")
  private boolean bootstraps;

  private CounterExample() {}

  public static void main(String[] args) {
    System.exit(execute(args));
  }

  static int execute(String... args) {
    return new CommandLine(new CounterExample()).execute(args);
  }

  @Override
  public Integer call() {
    try {
      new CounterNode(System.out).run(name, Optional.ofNullable(certificates), bootstraps);
      return 0;
    } catch (HarnessException | InvalidConfigException | StorageException e) {
      System.err.println("counter: " + e.getMessage());
      return 1;
    }
  }
}
