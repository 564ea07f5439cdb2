package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code balsactl member}, as the init step of a container uses it. */
@Timeout(60)
@Tag("slow")
final class MemberCommandTest {
  @TempDir private Path dir;

  @Test
  void joinAddsMemberOnceAndPrintsItsSettings() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      int second = cluster.newMember().number();
      List<String> join = join(cluster, second, cluster.member(second).dataDir());
      Ctl first = Ctl.expectSuccess(join.toArray(String[]::new));
      assertThat(first.err()).contains("added member m1 to the cluster, which now has 2 members");
      assertThat(first.out())
          .isEqualTo(
              "ETCD_INITIAL_CLUSTER_STATE=existing%nETCD_INITIAL_CLUSTER='m1=%s,m0=%s'%n"
                  .formatted(cluster.member(1).peerUrl(), cluster.member(0).peerUrl()));
      Ctl repeated = Ctl.expectSuccess(join.toArray(String[]::new));
      assertThat(repeated.err()).contains("already in the member list");
      assertThat(repeated.out()).isEqualTo(first.out());

      cluster.member(second).launch(ClusterMember.JOIN);
      cluster.member(second).awaitReady();
      Ctl started = Ctl.expectSuccess(join.toArray(String[]::new));
      assertThat(started.err()).contains("nothing to prepare");
      assertThat(started.out()).isEmpty();

      replaceAsDocumented(cluster, second);
      cluster.member(second).launch(ClusterMember.JOIN);
      cluster.member(second).awaitReady();

      String endpoint = "--endpoints=" + cluster.member(0).clientUrl();
      Ctl.expectSuccess("member", "remove", "m1", endpoint);
      Ctl.expectFailure("the cluster has no member m1", "member", "remove", "m1", endpoint);
      Ctl.expectSuccess("member", "remove", "m1", "--ignore-not-found", endpoint);
    }
  }

  /** Runs the commands for replacing a member in docs/store/replace-member.md, in which n3 is the member. */
  private static void replaceAsDocumented(Cluster cluster, int member) throws IOException {
    String page = Files.readString(Path.of("../../docs/store/replace-member.md"));
    String begin = "<!-- example:replace-member -->\n```sh\n";
    int start = page.indexOf(begin) + begin.length();
    assertThat(start).isGreaterThan(begin.length());
    List<String> commands =
        page.substring(start, page.indexOf("```", start))
            .replace("\\\n", "")
            .replace("n3", "m" + member)
            .replace("/var/lib/balsa", cluster.member(member).dataDir().toString())
            .replace("http://10.0.0.1:2379", cluster.member(0).clientUrl())
            .replace("http://10.0.0.3:2380", cluster.member(member).peerUrl())
            .lines()
            .filter(line -> line.startsWith("balsactl "))
            .toList();
    assertThat(commands).hasSize(2);
    Ctl.expectSuccess(arguments(commands.get(0)));
    cluster.await(() -> DataDirectory.isRemoved(Disk.ofSystem(), cluster.member(member).dataDir()));
    cluster.member(member).stop();
    Ctl.expectFailure("Empty the directory", arguments(commands.get(1)));
    Disk.ofSystem().deleteAll(cluster.member(member).dataDir());
    assertThat(Ctl.expectSuccess(arguments(commands.get(1))).out())
        .startsWith("ETCD_INITIAL_CLUSTER_STATE=existing\n");
  }

  private static String[] arguments(String command) {
    return command.replaceFirst("^balsactl ", "").replaceFirst(" >>.*", "").split(" +");
  }

  @Test
  void joinNeverLetsAMemberWithoutItsDataStartANewCluster() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      List<String> join = join(cluster, 0, dir.resolve("empty"));
      assertThat(Ctl.expectSuccess(join.toArray(String[]::new)).out())
          .startsWith("ETCD_INITIAL_CLUSTER_STATE=existing");
    }
  }

  @Test
  void joinFailsIfNoClusterResponds() {
    try (Cluster cluster = TestClusters.stopped(dir, 3)) {
      Ctl.expectFailure(
          "no cluster responds", join(cluster, 1, dir.resolve("empty")).toArray(String[]::new));
    }
  }

  private static List<String> join(Cluster cluster, int member, Path dataDir) {
    return List.of(
        "member",
        "join",
        "--endpoints=" + cluster.member(0).clientUrl(),
        "--name=m" + member,
        "--initial-advertise-peer-urls=" + cluster.member(member).peerUrl(),
        "--data-dir=" + dataDir);
  }
}
