package io.balsa.kv.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.daemon.log.RecentLog;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** {@code balsactl doctor} on a cluster with authentication that loses its members. Every secret contains "planted". */
@Timeout(120)
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class DoctorTest {
  private static final String AS_ROOT = " --user=root:planted-password";
  private static final Logger ROOT_LOG =
      (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);

  @TempDir private static Path dir;
  private static Cluster cluster;
  private static RecentLog recent;

  @BeforeAll
  static void start() throws Exception {
    recent = RecentLog.attachTo(ROOT_LOG);
    cluster =
        TestClusters.start(
            dir,
            3,
            "--bcrypt-cost=4",
            "--warning-apply-duration=1ns",
            "--initial-cluster-token=planted-token",
            "--discovery-user=me:planted",
            "--discovery-password=planted",
            "--client-key-file=planted");
    for (String command :
        new String[] {
          "user add root:planted-password",
          "user grant-role root root",
          "user add app:planted",
          "auth enable"
        }) {
      assertThat(ctl(command).exitCode()).as(command).isZero();
    }
  }

  @AfterAll
  static void stop() {
    ROOT_LOG.detachAppender(recent);
    cluster.close();
  }

  private static Ctl ctl(String command) {
    return Ctl.run(
        (command + " --command-timeout=30s --endpoints=" + cluster.member(0).clientUrl())
            .split(" "));
  }

  @Test
  @Order(1)
  void topShowsLeaderThatWasChosenByName() {
    cluster.await(() ->
        ctl("move-leader m0" + AS_ROOT).exitCode() == 0
            && ctl("top --once" + AS_ROOT).out().matches("(?s).*m0 +leader .*m0 is pinned.*"));
  }

  @Test
  @Order(2)
  void eachEndpointWithoutReportGetsReasonAndNextStep() throws IOException {
    Server other =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)).build().start();
    Ctl result =
        Ctl.run(
            "doctor",
            "--command-timeout=30s",
            "--endpoints=127.0.0.1:1,127.0.0.1:" + other.getPort());
    other.shutdownNow();

    assertThat(result.exitCode()).isEqualTo(3);
    assertThat(result.err())
        .contains("127.0.0.1:1: Connection refused", "Next: No process listens", "not Balsa");
  }

  @Test
  @Order(2)
  void silentEndpointMayBeAMemberThatIsStillStarting() throws IOException {
    // A member binds its ports first, and accepts connections only when it has opened its data.
    try (ServerSocket reserved = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Ctl result =
          Ctl.run(
              "doctor", "--command-timeout=1s", "--endpoints=127.0.0.1:" + reserved.getLocalPort());
      assertThat(result.err()).contains("no answer in time", "still starting", "read its log");
    }
  }

  @Test
  @Order(2)
  void deadEndpointOfRunningClusterIsAWarning() {
    String doctor = "doctor --endpoints=127.0.0.1:1" + AS_ROOT;
    Ctl text = ctl(doctor);
    assertThat(text.out())
        .contains("[endpoint-unreachable]", "127.0.0.1:1: Connection refused", "firewall");
    assertThat(text.exitCode()).isOne();
    assertThat(ctl(doctor + " -w json").json().get("findings").toString())
        .contains("endpoint-unreachable");
  }

  @Test
  @Order(2)
  void wrongPasswordGetsPublicReportAndReason() {
    Ctl result = ctl("doctor --user=root:wrong");

    assertThat(result.out()).contains("voters");
    assertThat(result.err()).contains("invalid user ID or password");
  }

  @Test
  @Order(2)
  void endpointsOfTwoWorkingClustersAreCritical() {
    try (Cluster other = TestClusters.start(dir.resolve("other"), 1)) {
      Ctl result = ctl("doctor --endpoints=" + other.member(0).clientUrl() + AS_ROOT);

      assertThat(result.exitCode()).isEqualTo(2);
      assertThat(result.out())
          .contains("3 of 3 voters work", "[other-cluster]", "1 of 1 voters work");
      assertThat(ctl("doctor --endpoints=" + other.member(0).clientUrl()).exitCode())
          .as("without a user")
          .isEqualTo(2);
    }
  }

  @Test
  @Order(3)
  void bundleNeedsRootAndNewFile() throws IOException {
    Path file = dir.resolve("refused.zip");
    Ctl denied = ctl("doctor --user=app:planted --bundle=" + file);
    assertThat(denied.exitCode()).isEqualTo(3);
    assertThat(denied.err()).contains("needs the role root");
    assertThat(file).doesNotExist();

    Files.writeString(file, "precious");
    assertThat(ctl("doctor --bundle=" + file + AS_ROOT).exitCode()).isEqualTo(3);
    assertThat(file).hasContent("precious");
  }

  @Test
  @Order(4)
  void bundleDescribesReachableMembersWithoutSecrets() throws IOException {
    cluster.await(() ->
        ctl("put /sessions/planted-key/data planted-value" + AS_ROOT).exitCode() == 0
            && ctl("top --once" + AS_ROOT).out().contains("planted-key")
            && RecentLog.ofProcess().contains(" key "));
    LoggerFactory.getLogger(DoctorTest.class)
        .warn("can't reach http://a:1,s3://id:planted/x@bucket/b?token=planted now");
    cluster.member(2).stop();
    Path file = dir.resolve("bundle.zip");

    Ctl result = ctl("doctor --bundle=" + file + AS_ROOT);

    assertThat(result.err()).contains("Not collected: all files of m2");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    Map<String, String> files = unzip(file);
    files.forEach((name, text) ->
        assertThat(text.lines().filter(line -> line.contains("planted"))).as(name).isEmpty());
    assertThat(files)
        .containsEntry("report.txt", result.out())
        .containsKeys("status.json", "m0/versions.txt");
    assertThat(files.get("README.txt")).contains("all files of m2");
    assertThat(files.get("m1/flags.txt"))
        .contains("--name=m1", "--bcrypt-cost=4", "--discovery-password=(omitted)");
    assertThat(files.get("m1/metrics.txt")).contains("etcd_server_has_leader");
    assertThat(files.get("m1/threads.txt")).contains("java.lang.Thread.State");
    assertThat(files.get("m1/log.txt"))
        .contains("key (omitted)", "http://a:1,s3://(omitted)@bucket/b?(omitted) now");
  }

  @Test
  @Order(5)
  void exitCodeRisesWhenQuorumIsLost() {
    String withStopped = "doctor --endpoints=" + cluster.member(2).clientUrl() + AS_ROOT;
    cluster.await(() -> {
      Ctl result = ctl(withStopped);
      return result.exitCode() == 1 && !result.out().contains("endpoint-unreachable");
    });

    cluster.member(1).stop();

    cluster.await(() -> ctl("doctor").exitCode() == 2);
    assertThat(ctl("doctor -w json").json().get("severity").getAsString()).isEqualTo("CRITICAL");
  }

  /** Returns the files by their names, without the members' ids. */
  private static Map<String, String> unzip(Path file) throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        files.put(
            entry.getName().replaceFirst("-\\p{XDigit}+/", "/"),
            new String(zip.readAllBytes(), UTF_8));
      }
    }
    return files;
  }
}
