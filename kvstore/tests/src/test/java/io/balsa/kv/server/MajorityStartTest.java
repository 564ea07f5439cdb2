package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The first start of a cluster of three whose last member is started later. */
@Timeout(120)
@Tag("slow")
final class MajorityStartTest {
  private static final String[] FLAGS = {
    "--heartbeat-interval=20", "--election-timeout=200", "--balsa-bootstrap-quorum=majority"
  };

  @TempDir private Path dir;

  @Test
  void majorityServesWritesAndMissingMemberJoinsLater() throws Exception {
    try (Cluster cluster = TestClusters.startFirstOf(dir, 3, FLAGS)) {
      cluster.member(1).start();
      cluster.member(0).awaitReady();
      try (MemberClient client = new MemberClient(cluster, 0)) {
        client.put("k", "before");
      }

      cluster.member(2).start();
      cluster.await(() -> isVoter(cluster, 2));
      cluster.member(0).stop();
      try (MemberClient client = new MemberClient(cluster, 2)) {
        assertThat(client.get("k")).isEqualTo("before");
        client.put("k", "after");
      }
    }
  }

  /** Returns whether all running members know that this member counts towards the quorum. */
  private static boolean isVoter(Cluster cluster, int member) {
    NodeId id = cluster.member(member).server().node().status().self();
    for (int i = 0; i < cluster.allMembers().size(); i++) {
      Membership membership = cluster.member(i).server().node().status().membership();
      if (membership.isJoint() || !membership.voters().contains(id)) {
        return false;
      }
    }
    return true;
  }

  @Test
  void logNamesMissingMembers() throws Exception {
    ServerConfig config = TestClusters.stopped(dir, 3).member(0).config();
    BootstrapInfo origin = BootstrapInfo.initial(config.initialCluster());
    InitialMembersLog log =
        new InitialMembersLog(origin, config.initialCluster(), BootstrapQuorum.MAJORITY);
    SortedSet<NodeId> missing = new TreeSet<>();
    missing.add(config.initialCluster().memberId("m2").toNodeId());
    assertThat(log.waiting(missing))
        .startsWith("waiting for m2 at http://127.0.0.1:")
        .contains("2 of 3 initial members reached, which start the cluster");
    assertThat(log.starting(missing))
        .startsWith("starting with 2 of 3 initial members; not reached yet: m2 at http://");
    missing.add(config.initialCluster().memberId("m1").toNodeId());
    assertThat(log.waiting(missing)).contains("m1 at").endsWith("1 of 3 initial members reached");
  }
}
