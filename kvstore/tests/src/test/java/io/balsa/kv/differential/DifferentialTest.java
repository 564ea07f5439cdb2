package io.balsa.kv.differential;

import static org.assertj.core.api.Assertions.fail;

import io.balsa.kv.server.TestClusters;
import io.balsa.kv.testkit.cluster.Cluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends random operations to a real etcd and to Balsa, and compares every field of every response. Only a {@link KnownDifference}
 * is accepted.
 *
 * <p>{@code -Ddifferential.operations} sets the number of operations and {@code -Dsim.first} the random seed.
 */
@Timeout(3600)
@Tag("slow")
final class DifferentialTest {
  private static final int OPERATIONS = Integer.getInteger("differential.operations", 1500);
  private static final int JSON_OPERATIONS = Integer.getInteger("differential.operations", 300);
  private static final int DIFFERENCES_MAX = 5;
  private static final long SEED = Long.getLong("sim.first", 1);

  /** The nightly check keeps this seed, because a new one may find another malformed request that etcd tolerates. */
  private static final long JSON_SEED = Long.getLong("differential.json.seed", 1);

  @TempDir private Path dir;

  @Test
  void randomOperationsReturnSameResponses() {
    compareServers(GrpcTransport::new, SEED, RandomOperations.random(SEED, OPERATIONS));
  }

  @Test
  void randomJsonRequestsReturnSameResponses() {
    compareServers(
        JsonTransport::new, JSON_SEED, RandomJsonOperations.random(JSON_SEED, JSON_OPERATIONS));
  }

  private void compareServers(
      IntFunction<Transport> transport, long seed, List<Operation> operations) {
    try (Cluster etcd = TestClusters.recentEtcd(dir.resolve("etcd"));
        Cluster balsa = TestClusters.start(dir.resolve("balsa"), 1);
        ServerPair pair = new ServerPair(etcd, balsa, transport)) {
      System.out.printf(
          "differential: -Ddifferential.operations=%d with seed %d%n", operations.size(), seed);
      List<String> differences = compare(pair, operations);
      pair.coverage()
          .forEach((what, times) -> System.out.printf("differential: %6d × %s%n", times, what));
      System.out.println("differential: known differences:");
      for (KnownDifference known : KnownDifference.values()) {
        System.out.printf(
            "differential: %6d × %s%n",
            pair.knownDifferences().getOrDefault(known, 0), known.reason());
      }
      if (!differences.isEmpty()) {
        String etcdLog =
            etcd.member(0).isRunning() ? "" : "etcd has exited; the end of its log: " + etcd.logs();
        fail("seed %d%n%s%n%s", seed, String.join("\n\n", differences), etcdLog);
      }
    }
  }

  /** Runs all operations. After a difference, continues with the remaining ones on an empty store. */
  private static List<String> compare(ServerPair pair, List<Operation> operations) {
    List<String> differences = new ArrayList<>();
    List<Operation> remaining = operations;
    while (!remaining.isEmpty() && differences.size() < DIFFERENCES_MAX) {
      Optional<Difference> difference = pair.run(remaining);
      if (difference.isEmpty()) {
        return differences;
      }
      System.out.printf("differential: shrinking %s%n", difference.get());
      int end = Math.min(remaining.size(), difference.get().step() + 1);
      differences.add(OperationShrinker.report(pair, remaining.subList(0, end), difference.get()));
      pair.reset();
      remaining = remaining.subList(end, remaining.size());
    }
    return differences;
  }
}
