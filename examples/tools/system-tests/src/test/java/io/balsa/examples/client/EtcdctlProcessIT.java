package io.balsa.examples.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.process.Finished;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.test.Prerequisite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** etcdctl with each of three members. Skipped if etcdctl isn't installed. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class EtcdctlProcessIT {
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private static final Pattern LEASE =
      Pattern.compile("lease ([0-9a-f]+) granted with TTL\\((\\d+)s\\)");

  private Cluster cluster;

  @BeforeAll
  void start() {
    Prerequisite.ETCD.assume(Programs.onPath("etcdctl").isPresent());
    cluster = Cluster.of(ServerProgram.balsa()).start();
  }

  @AfterAll
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void putsAndGetsKeysByPrefix() throws Exception {
    for (ClusterMember member : cluster.members()) {
      String name = member.name();
      assertThat(etcdctl(member, "put", "ctl/" + name + "/b", "2")).isEqualTo("OK\n");
      assertThat(etcdctl(member, "put", "ctl/" + name + "/a", "1")).isEqualTo("OK\n");
      assertThat(etcdctl(member, "get", "--prefix", "ctl/" + name + "/"))
          .isEqualTo("ctl/%s/a\n1\nctl/%s/b\n2\n", name, name);
    }
  }

  @Test
  void transactionExecutesMatchingBranch() throws Exception {
    for (ClusterMember member : cluster.members()) {
      String key = "txn/" + member.name();
      etcdctl(member, "put", key, "old");
      String txn = "value(\"" + key + "\") = \"old\"\n\nput " + key + " new\n\nget " + key + "\n\n";

      assertThat(interactive(member, txn, "txn")).isEqualTo("SUCCESS\n\nOK\n");
      assertThat(interactive(member, txn, "txn")).isEqualTo("FAILURE\n\n" + key + "\nnew\n");
    }
  }

  @Test
  void watchStartsAtRequestedRevision() throws Exception {
    for (ClusterMember member : cluster.members()) {
      String key = "watch/" + member.name();
      etcdctl(member, "put", key, "1");
      Matcher revision =
          Pattern.compile("\"mod_revision\":(\\d+)")
              .matcher(etcdctl(member, "get", key, "-w", "json"));
      assertThat(revision.find()).isTrue();
      etcdctl(member, "put", key, "2");
      etcdctl(member, "del", key);

      String expected = "PUT\n" + key + "\n1\nPUT\n" + key + "\n2\nDELETE\n" + key + "\n";
      assertThat(watch(member, key, revision.group(1), expected)).isEqualTo(expected + "\n");
    }
  }

  @Test
  void grantsKeepsAliveAndRevokesLease() throws Exception {
    for (ClusterMember member : cluster.members()) {
      String key = "lease/" + member.name();
      Matcher granted = LEASE.matcher(etcdctl(member, "lease", "grant", "60"));
      assertThat(granted.find()).isTrue();
      assertThat(granted.group(2)).isEqualTo("60");
      String lease = granted.group(1);
      etcdctl(member, "put", "--lease=" + lease, key, "x");

      assertThat(etcdctl(member, "lease", "timetolive", lease, "--keys"))
          .contains("granted with TTL(60s)", "attached keys([" + key + "])");
      assertThat(etcdctl(member, "lease", "keep-alive", "--once", lease))
          .contains("lease " + lease + " keepalived with TTL(60)");
      assertThat(etcdctl(member, "lease", "revoke", lease)).contains("revoked");
      assertThat(etcdctl(member, "get", key)).isEmpty();
    }
  }

  /** etcdctl implements locks itself, with the same keys as the Lock service. */
  @Test
  void lockRunsCommandWhileHeld() throws Exception {
    for (ClusterMember member : cluster.members()) {
      String name = "lock/" + member.name();
      assertThat(etcdctl(member, "lock", name, "echo", "held")).isEqualTo("held\n");
      assertThat(etcdctl(member, "get", "--prefix", name)).isEmpty();
    }
  }

  @Test
  void electionListenerReceivesLeader() throws Exception {
    for (ClusterMember member : cluster.members()) {
      String begin = "elect/" + member.name() + "/";
      Process leader = spawn(member, "elect", "elect/" + member.name(), "value");
      Process listener = spawn(member, "elect", "-l", "elect/" + member.name());
      try {
        assertThat(firstBytes(leader, begin.length())).isEqualTo(begin);
        assertThat(firstBytes(listener, begin.length())).isEqualTo(begin);
      } finally {
        listener.destroyForcibly().waitFor();
        leader.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  void moveLeaderTransfersLeadership() throws Exception {
    String all =
        cluster.members().stream().map(ClusterMember::endpoint).collect(Collectors.joining(","));
    String target = etcdctl(cluster.members().get(0), "member", "list").split(",")[0];
    Finished moved = run(all, "", "move-leader", target);
    assertThat(moved.exitCode()).as("%s%s", moved, cluster.logs()).isZero();
    assertThat(moved.out()).startsWith("Leadership transferred from ").contains(target);
  }

  @Test
  void reportsStatusHealthAndMembers() throws Exception {
    String all =
        cluster.members().stream().map(ClusterMember::endpoint).collect(Collectors.joining(","));
    Finished status = run(all, "", "endpoint", "status", "-w", "table");
    assertThat(status.exitCode()).as("%s", status).isZero();
    // Only the column IS LEADER may be true, for one member. IS LEARNER is false for all.
    assertThat(status.out().split("\\btrue\\b", -1)).as("%s", status).hasSize(2);
    for (ClusterMember member : cluster.members()) {
      Finished health = run(member.endpoint(), "", "endpoint", "health");
      assertThat(health.exitCode()).as("%s", health).isZero();
      assertThat(health.out() + health.err()).contains(member.endpoint() + " is healthy");
      assertThat(etcdctl(member, "member", "list").lines())
          .hasSize(3)
          .allMatch(line -> line.contains(", started, n"));
    }
  }

  private String etcdctl(ClusterMember member, String... words) throws Exception {
    return interactive(member, "", words);
  }

  private String interactive(ClusterMember member, String input, String... words) throws Exception {
    Finished finished = run(member.endpoint(), input, words);
    assertThat(finished.exitCode()).as("%s%s", finished, cluster.logs()).isZero();
    return finished.out();
  }

  private static Finished run(String endpoints, String input, String... words) throws Exception {
    return Finished.run(command(endpoints, words), input, Map.of(), DEADLINE);
  }

  private static List<String> command(String endpoints, String... words) {
    List<String> command = new ArrayList<>(List.of("etcdctl", "--endpoints=" + endpoints));
    command.addAll(List.of(words));
    return command;
  }

  /** Returns the expected output of a watch. etcdctl itself never ends it. */
  private static String watch(ClusterMember member, String key, String revision, String expected)
      throws Exception {
    Process process = spawn(member, "watch", "--rev=" + revision, key);
    try {
      return firstBytes(process, expected.length() + 1);
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  private static Process spawn(ClusterMember member, String... words) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command(member.endpoint(), words));

    return builder.redirectErrorStream(true).start();
  }

  /** Returns the first bytes of the output without waiting for the process to exit. */
  private static String firstBytes(Process process, int bytes) throws Exception {
    return CompletableFuture.supplyAsync(() -> read(process, bytes))
        .get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
  }

  private static String read(Process process, int bytes) {
    try {
      return new String(process.getInputStream().readNBytes(bytes), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
