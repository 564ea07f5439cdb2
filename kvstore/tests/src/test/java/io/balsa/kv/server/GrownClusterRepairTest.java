package io.balsa.kv.server;

import static io.balsa.kv.server.SelfRepairTest.damage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.HostIdentity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Self-repair in clusters that have started with one member, or have been bootstrapped twice. */
@Timeout(180)
@Tag("slow")
final class GrownClusterRepairTest {
  @TempDir private Path dir;

  /** The first member of a cluster that has grown has no other member in its flags. */
  @Test
  void memberWithoutLogFindsMembersThatWereAddedLater() throws Exception {
    try (Cluster grown =
        TestClusters.start(dir, 1, "--heartbeat-interval=50", "--election-timeout=500")) {
      ServerConfig firstFlags = grown.member(0).config();
      try (MemberClient client = new MemberClient(grown, 0)) {
        for (int i = 1; i < 3; i++) {
          var _ = client.memberAdd(grown.newMember().peerUrl(), false);
          grown.member(i).launch(ClusterMember.JOIN);
          grown.member(i).awaitReady();
        }
      }
      grown.member(0).stop();
      Disk.ofSystem().deleteAll(grown.member(0).filesDir().resolve("log"));
      try (KvServer repaired = KvServer.start(firstFlags)) {
        repaired.ready().get(30, TimeUnit.SECONDS);
      }
    }
  }

  /**
   * The first member returns to the time when it was alone. Two of the other three are running, and have no quorum, so only their
   * pre-votes reach it (decision 85).
   */
  @Test
  void rolledBackMemberStopsLeadingAlthoughTheOthersHaveNoLeader() throws Exception {
    try (Cluster grown =
        TestClusters.start(dir, 1, "--heartbeat-interval=50", "--election-timeout=500")) {
      ClusterMember first = grown.member(0);
      ServerConfig firstFlags = first.config();
      Path earlier = dir.resolve("earlier");
      first.stop();
      Trees.copy(first.dataDir(), earlier);
      first.start();
      for (int i = 1; i < 4; i++) {
        try (MemberClient client = new MemberClient(grown, 0)) {
          var _ = client.memberAdd(grown.newMember().peerUrl(), false);
        }
        grown.member(i).launch(ClusterMember.JOIN);
        grown.member(i).awaitReady();
      }
      grown.stopAll();
      Disk.ofSystem().deleteAll(first.dataDir());
      Files.move(earlier, first.dataDir());

      try (KvServer rolledBack = KvServer.start(firstFlags)) {
        rolledBack.ready().get(30, TimeUnit.SECONDS);
        grown.member(1).launch(ClusterMember.JOIN);
        grown.member(2).launch(ClusterMember.JOIN);

        grown.await(() -> rolledBack.node().problem().isPresent());
        assertThat(rolledBack.node().problem().orElseThrow()).contains("those of other nodes");
        grown.await(() -> rolledBack.node().status().leader().isEmpty());
      }
    }
  }

  /** Two founders have lost their disks, and their flags have created an empty cluster that lists the third. */
  @Test
  void onlyCopyIsNotReplacedByAnotherClusterWithTheSameFlags() throws Exception {
    try (Cluster cluster =
        TestClusters.start(dir, 3, "--heartbeat-interval=20", "--election-timeout=200")) {
      ClusterMember survivor = cluster.member(2);
      long own = survivor.server().node().identity().cluster();
      List<ClusterMember> lost = List.of(cluster.member(0), cluster.member(1));
      survivor.stop();
      lost.forEach(ClusterMember::stop);
      for (ClusterMember member : lost) {
        Disk.ofSystem().deleteAll(member.dataDir());
        member.launch("--balsa-bootstrap-quorum=majority");
      }
      lost.forEach(ClusterMember::awaitReady);
      long foreign = cluster.member(0).server().node().identity().cluster();
      Disk.ofSystem().deleteAll(survivor.filesDir().resolve("log"));
      // This start creates an empty log, which may join the other cluster.
      assertThatThrownBy(() -> KvServer.start(survivor.config("--balsa-self-repair=false")))
          .hasMessageContaining("The log was lost");

      SelfRepair repair = SelfRepairTest.impatientRepair(survivor.config());
      assertThatThrownBy(() -> repair.repairAfter(damage("no log")))
          .hasMessageContainingAll(HostIdentity.format(own), HostIdentity.format(foreign));
      assertThat(survivor.filesDir().resolve("state")).isNotEmptyDirectory();
      assertThat(survivor.filesDir().resolve("repair")).doesNotExist();
    }
  }

  /** The founder has lost its disk, and its flags have created an empty cluster with the same id. */
  @Test
  void memberWithTheOnlyCopyIsNotDeclaredRemoved() throws Exception {
    try (Cluster grown =
        TestClusters.start(dir, 1, "--heartbeat-interval=50", "--election-timeout=500")) {
      ServerConfig firstFlags = grown.member(0).config();
      try (MemberClient client = new MemberClient(grown, 0)) {
        var _ = client.memberAdd(grown.newMember().peerUrl(), false);
      }
      grown.member(1).launch(ClusterMember.JOIN);
      grown.member(1).awaitReady();
      grown.member(1).stop();
      grown.member(0).stop();
      Disk.ofSystem().deleteAll(grown.member(0).dataDir());
      try (KvServer empty = KvServer.start(firstFlags)) {
        empty.ready().get(30, TimeUnit.SECONDS);
        SelfRepair repair = SelfRepairTest.impatientRepair(grown.member(1).config());
        assertThatThrownBy(() -> repair.repairAfter(damage("checksum mismatch")))
            .hasMessageContaining("may hold the only copy");
      }
      assertThat(grown.member(1).filesDir().resolve("removed")).doesNotExist();
    }
  }
}
