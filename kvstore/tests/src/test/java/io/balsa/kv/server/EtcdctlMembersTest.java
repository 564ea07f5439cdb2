package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.test.Prerequisite;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Membership changes with etcdctl. Skipped if it isn't installed. */
@Timeout(120)
@Tag("slow")
final class EtcdctlMembersTest {
  @TempDir private Path dir;

  @Test
  void etcdctlAddsPromotesUpdatesAndRemovesMembers() throws Exception {
    Prerequisite.ETCD.assume(Programs.onPath("etcdctl").isPresent());
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      int second = cluster.newMember().number();
      String added =
          etcdctl(
              cluster, 0, "member", "add", "m1", "--peer-urls=" + cluster.member(second).peerUrl());
      assertThat(added)
          .containsPattern("Member +[0-9a-f]{1,16} added to cluster +[0-9a-f]{1,16}\n")
          .contains("ETCD_NAME=\"m1\"", "ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
      assertThat(etcdctl(cluster, 0, "member", "list"))
          .contains(", unstarted, , " + cluster.member(second).peerUrl() + ", , false");
      cluster.member(second).launch(ClusterMember.JOIN);
      cluster.member(second).awaitReady();

      int third = cluster.newMember().number();
      String learner =
          etcdctl(
              cluster,
              0,
              "member",
              "add",
              "m2",
              "--learner",
              "--peer-urls=" + cluster.member(third).peerUrl());
      assertThat(learner).containsPattern("added (as learner )?to cluster");
      String id = learner.split(" +")[1];
      assertThat(etcdctl(cluster, 0, "member", "promote", id))
          .contains("can only promote a learner member which is in sync with leader");
      cluster.member(third).launch(ClusterMember.JOIN);
      cluster.member(third).awaitReady();
      assertThat(etcdctl(cluster, 0, "member", "promote", id))
          .containsPattern("Member +" + id + " promoted in cluster");
      assertThat(etcdctl(cluster, third, "member", "list", "-w", "table").replace('│', '|'))
          .contains("| started |", " m2 |", cluster.member(third).peerUrl(), "IS LEARNER")
          .doesNotContain("true");

      cluster.member(third).stop();
      cluster.member(third).changePeerPort();
      assertThat(
              etcdctl(
                  cluster,
                  0,
                  "member",
                  "update",
                  id,
                  "--peer-urls=" + cluster.member(third).peerUrl()))
          .containsPattern("Member +" + id + " updated in cluster");
      assertThat(etcdctl(cluster, 0, "member", "list")).contains(cluster.member(third).peerUrl());
      assertThat(etcdctl(cluster, 0, "member", "remove", id))
          .containsPattern("Member +" + id + " removed from cluster");
      assertThat(etcdctl(cluster, 0, "member", "list").lines()).hasSize(2);
      assertThat(etcdctl(cluster, 0, "member", "remove", id))
          .contains("etcdserver: member not found");
    }
  }

  private String etcdctl(Cluster cluster, int member, String... args) throws Exception {
    List<String> arguments =
        new ArrayList<>(List.of("--endpoints=127.0.0.1:" + cluster.member(member).clientPort()));
    arguments.addAll(List.of(args));
    EtcdctlProcess.Output output = EtcdctlProcess.run(dir, arguments.toArray(String[]::new));
    return output.out() + output.err();
  }
}
