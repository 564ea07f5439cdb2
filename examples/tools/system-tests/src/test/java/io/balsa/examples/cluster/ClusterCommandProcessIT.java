package io.balsa.examples.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code examples/bin/cluster} with real server processes. */
@Tag("slow")
class ClusterCommandProcessIT {

  /** The result of one command. */
  private record Result(int exitCode, String out, String err) {}

  @TempDir Path temporary;

  private int basePort = freeBasePort();

  @AfterEach
  void takeDown() {
    cluster("down", "--purge");
  }

  @Test
  void membersCanBeKilledPausedStoppedAndRestarted() {
    up();
    Path log = dir().resolve("n1").resolve("log");
    Await.until( // A member is healthy a moment before it has published its URLs.
        "n1 is ready",
        Duration.ofSeconds(60),
        () -> contentOf(log.toFile()).contains("ready to serve client requests"));
    assertThat(log).content().doesNotContain(" DEBUG ");
    assertThat(cluster("status").out()).containsPattern("n1 .*running.*").doesNotContain("stopped");
    assertThat(cluster("up").err()).contains("is already running");

    assertThat(cluster("kill", "n1").exitCode()).isZero();
    assertThat(cluster("kill", "n1").err()).isEqualTo("cluster: n1 isn't running\n");
    assertThat(cluster("status", "--json").out())
        .contains("{\"name\": \"n1\", \"pid\": null, \"state\": \"stopped\"");
    Result start = cluster("start", "n1");
    assertThat(start.exitCode()).as("%s", start).isZero();

    assertThat(cluster("pause", "n2").exitCode()).isZero();
    assertThat(cluster("status").out()).containsPattern("n2 .*paused.*");
    assertThat(cluster("resume", "n2").exitCode()).isZero();
    assertThat(cluster("stop", "n3").exitCode()).isZero();
    assertThat(cluster("start", "n4").err()).contains("no member is named n4; members: n1, n2, n3");

    assertThat(cluster("down").out().lines()).containsExactly("n1 stopped", "n2 stopped");
    assertThat(cluster("status").out()).doesNotContain("running");
    assertThat(dir()).isNotEmptyDirectory();
    assertThat(cluster("down", "--purge").exitCode()).isZero();
    assertThat(dir()).doesNotExist();
  }

  @Test
  @Tag("long")
  void killedMemberIsReplacedByPromotedLearner() {
    up();
    assertThat(cluster("kill", "n2").exitCode()).isZero();
    Result removed = cluster("remove", "n2");
    assertThat(removed.exitCode()).as("%s", removed).isZero();
    assertThat(removed.out()).contains("n2 removed").doesNotContain(" n2 ");
    assertThat(dir().resolve("n2")).doesNotExist();
    assertThat(cluster("start", "n2").err()).contains("no member is named n2; members: n1, n3");

    Result added = cluster("add", "--learner");
    assertThat(added.exitCode()).as("%s", added).isZero();
    assertThat(added.out()).containsPattern("added n2 with ID [0-9a-f]+").contains(" yes");
    assertThat(cluster("status").out()).containsPattern("n2 .* learner ");
    Result promoted = cluster("promote", "n2");
    assertThat(promoted.exitCode()).as("%s", promoted).isZero();
    assertThat(promoted.out()).contains("n2 is a voter now").doesNotContain(" yes");

    assertThat(cluster("remove", "n1").exitCode()).as("removal of a running member").isZero();
    assertThat(cluster("down").out()).contains("n2 stopped", "n3 stopped");
    Result restarted = cluster("up");
    assertThat(restarted.exitCode()).as("%s", restarted).isZero();
    assertThat(cluster("status").out()).contains("n2 ", "n3 ").doesNotContain("n1 ");
  }

  @Test
  void upFailsWithoutTracesIfPortIsInUse() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      int port = taken.getLocalPort();

      Result rejected = cluster("up", "--base-port=" + port);

      assertThat(rejected.exitCode()).isEqualTo(1);
      assertThat(rejected.err()).contains("ports in use: " + port);
      assertThat(dir().resolve("n1")).doesNotExist();
    }
  }

  private void up() {
    Result up = cluster("up", "--base-port=" + basePort);
    while (up.err().contains("in use")) {
      cluster("down", "--purge");
      basePort = freeBasePort();
      up = cluster("up", "--base-port=" + basePort);
    }
    assertThat(up.exitCode()).as("%s", up).isZero();
  }

  private Path dir() {
    return temporary.resolve("cluster");
  }

  private Result cluster(String command, String... args) {
    String[] all =
        IntStream.range(0, args.length + 2)
            .mapToObj(i -> i == 0 ? command : i == 1 ? "--dir=" + dir() : args[i - 2])
            .toArray(String[]::new);
    return run(all);
  }

  private static Result run(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int exitCode = ClusterMain.execute(new PrintWriter(out), new PrintWriter(err, true), args);
    return new Result(exitCode, out.toString(), err.toString());
  }

  private static int freeBasePort() {
    return FreePorts.take(4 * Cluster.PORT_STEP).get(0);
  }
}
