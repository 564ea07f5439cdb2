package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.server.EtcdctlScript.Step;
import io.balsa.kv.testkit.cluster.Cluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the same etcdctl commands against three members of Balsa and three members of etcd, and compares the output. Values that
 * {@link EtcdctlVariables} and {@link EtcdctlOutputMask} replace may differ, and so may output for which a script states a
 * reason. The scripts contain the output with etcd 3.7.
 * {@code -Detcdctl.rewrite=true} updates the scripts, {@code -Detcdctl.only=auth} runs a single one.
 */
@Timeout(180)
@Tag("slow")
final class EtcdctlTest {
  private static final Path SCRIPTS = Path.of("src/test/resources/etcdctl");
  private static final boolean REWRITE = Boolean.getBoolean("etcdctl.rewrite");
  private static final String ONLY = System.getProperty("etcdctl.only", "");

  /** Long timeouts that prevent elections on a busy machine, since the scripts expect the first member to lead. */
  private static final List<String> STABLE_LEADER =
      List.of("--heartbeat-interval=150", "--election-timeout=1500", "--bcrypt-cost=4");

  @TempDir private Path dir;

  private static Stream<Path> scripts() throws Exception {
    try (Stream<Path> all = Files.list(SCRIPTS)) {
      return all.filter(file -> file.toString().endsWith(ONLY + ".txt")).sorted().toList().stream();
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void outputMatchesEtcd(Path script) throws Exception {
    TestClusters.assumeRecentEtcd();
    List<Step> steps = read(script);
    List<String> etcdFlags = concat(STABLE_LEADER, EtcdctlScript.flags(">", steps));
    List<String> balsaFlags = concat(etcdFlags, EtcdctlScript.flags(">>", steps));
    try (Cluster balsa =
            TestClusters.start(dir.resolve("ours"), 3, balsaFlags.toArray(String[]::new));
        Cluster etcd = TestClusters.etcd(dir.resolve("etcd"), 3, etcdFlags)) {
      FutureTask<List<List<String>>> etcdOutput =
          new FutureTask<>(() -> runOn(etcd, "ctl-etcd", steps));
      CompletableFuture<Void> etcdRun = EtcdctlProcess.inBackground(etcdOutput);
      List<List<String>> balsaOutput;
      try {
        balsaOutput = runOn(balsa, "ctl-ours", steps);
      } finally {
        etcdRun.get(120, TimeUnit.SECONDS); // leave no process running
      }
      compare(script, steps, etcdOutput.get(), balsaOutput);
    }
  }

  static List<Step> read(Path script) {
    try {
      return EtcdctlScript.parse(Files.readAllLines(script));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Compares the output of both clusters with the script, and updates the script if requested. */
  static void compare(
      Path script, List<Step> steps, List<List<String>> etcdOutput, List<List<String>> balsaOutput)
      throws IOException {
    List<Step> recorded = new ArrayList<>();
    for (int i = 0; i < steps.size(); i++) {
      recorded.add(steps.get(i).withOutput(etcdOutput.get(i), balsaOutput.get(i)));
    }
    if (REWRITE) {
      Files.write(script, EtcdctlScript.print(recorded));
    }
    for (int i = 0; i < steps.size(); i++) {
      assertThat(text(recorded.get(i)))
          .as("step %d of %s", i + 1, script.getFileName())
          .isEqualTo(text(steps.get(i)))
          .doesNotContain("differs: ?");
    }
  }

  private static String text(Step step) {
    return String.join("\n", EtcdctlScript.print(List.of(step)));
  }

  private List<List<String>> runOn(Cluster cluster, String folder, List<Step> steps)
      throws Exception {
    try (EtcdctlRunner side =
        new EtcdctlRunner(directory(folder), 3, cluster.member(0).endpoint())) {
      return runAll(side, steps);
    }
  }

  private static List<String> concat(List<String> some, List<String> more) {
    return Stream.concat(some.stream(), more.stream()).toList();
  }

  private Path directory(String name) throws Exception {
    return Files.createDirectories(dir.resolve(name));
  }

  static List<List<String>> runAll(EtcdctlRunner side, List<Step> steps) throws Exception {
    List<List<String>> all = new ArrayList<>();
    for (Step step : steps) {
      try {
        all.add(step.isComment() ? List.of() : side.run(step));
      } catch (AssertionError | IllegalArgumentException e) {
        all.add(List.of(failure(e))); // continue with the next command
      }
    }
    return all;
  }

  private static String failure(Throwable e) {
    return "  ? " + String.valueOf(e.getMessage()).replace('\n', ' ');
  }
}
