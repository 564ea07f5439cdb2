package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.state.store.FileTree;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.raft.model.DataCorruptionException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Self-repair in clusters that have started with one member. */
@Timeout(180)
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
          var unused = client.memberAdd(grown.newMember().peerUrl(), false);
          grown.member(i).launch(ClusterMember.JOIN);
          grown.member(i).awaitReady();
        }
      }
      grown.member(0).stop();
      FileTree.delete(grown.member(0).filesDir().resolve("log"));
      try (KvServer repaired = KvServer.start(firstFlags)) {
        repaired.ready().get(30, TimeUnit.SECONDS);
      }
    }
  }

  /** The founder has lost its disk, and its flags have created an empty cluster with the same id. */
  @Test
  void memberWithTheOnlyCopyIsNotDeclaredRemoved() throws Exception {
    try (Cluster grown =
        TestClusters.start(dir, 1, "--heartbeat-interval=50", "--election-timeout=500")) {
      ServerConfig firstFlags = grown.member(0).config();
      try (MemberClient client = new MemberClient(grown, 0)) {
        var unused = client.memberAdd(grown.newMember().peerUrl(), false);
      }
      grown.member(1).launch(ClusterMember.JOIN);
      grown.member(1).awaitReady();
      grown.member(1).stop();
      grown.member(0).stop();
      FileTree.delete(grown.member(0).dataDir());
      try (KvServer empty = KvServer.start(firstFlags)) {
        empty.ready().get(30, TimeUnit.SECONDS);
        SelfRepair repair = SelfRepairTest.impatientRepair(grown.member(1).config());
        assertThatThrownBy(() -> repair.repair(new DataCorruptionException("checksum mismatch")))
            .hasMessageContaining("doesn't know this member");
      }
      assertThat(grown.member(1).filesDir().resolve("removed")).doesNotExist();
    }
  }
}
