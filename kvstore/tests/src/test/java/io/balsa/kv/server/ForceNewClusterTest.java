package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.members.BootstrapInfo.Kind;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code --force-new-cluster}: the surviving member of a cluster that lost its quorum continues alone. */
@Timeout(180)
@Tag("slow")
final class ForceNewClusterTest {
  private static final String FORCE = "--force-new-cluster";

  @TempDir private Path dir;

  @Test
  void survivingMemberKeepsDataAndIgnoresFormerPeers() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3)) {
      long lastIndex;
      long originalClusterId;
      try (MemberClient member = new MemberClient(cluster, cluster.awaitLeader().number())) {
        for (int i = 0; i < 100; i++) {
          member.put("key" + i, "acknowledged" + i);
        }
        lastIndex = cluster.awaitLeader().server().node().status().lastIndex();
        originalClusterId = member.memberList(false).getHeader().getClusterId();
      }
      cluster.await(() -> cluster.member(0).server().node().status().lastIndex() >= lastIndex);
      cluster.member(1).stop();
      cluster.member(2).stop();
      cluster.member(0).stop();

      cluster.member(0).start(FORCE);
      long newClusterId = assertServes(cluster, "alone");
      assertThat(newClusterId).isNotEqualTo(originalClusterId);
      cluster.member(0).stop();
      cluster.member(0).start(FORCE); // the operator forgot to remove the flag
      assertThat(assertServes(cluster, "still")).isEqualTo(newClusterId);
      cluster.member(0).stop();
      cluster.member(0).start();
      assertThat(assertServes(cluster, "settled")).isEqualTo(newClusterId);

      // The lost members return and form a quorum of the old cluster. The first member must ignore
      // them.
      cluster.startAll();
      try (MemberClient other = new MemberClient(cluster, 1)) {
        other.put("split", "old cluster");
        assertThat(other.get("split")).isEqualTo("old cluster");
        assertThat(other.get("settled")).isEqualTo("absent");
      }
      try (MemberClient member = new MemberClient(cluster, 0)) {
        assertThat(member.get("split")).isEqualTo("absent");
      }
      assertServes(cluster, "undisturbed");
      assertThat(cluster.member(1).server().stopped().isDone()).as("member 1 stopped").isFalse();
      assertCanAddMember(cluster);
    }
  }

  @Test
  void restoredMemberWhosePeersNeverStartedCanGrow() throws Exception {
    String snapshot = dir.resolve("snapshot").toString();
    try (Cluster source = TestClusters.start(dir.resolve("source"), 1);
        MemberClient client = new MemberClient(source, 0)) {
      client.put("key99", "acknowledged99");
      Ctl.expectSuccess("--endpoints=" + source.member(0).endpoint(), "snapshot", "save", snapshot);
    }
    try (Cluster cluster = TestClusters.stopped(dir.resolve("restored"), 3)) {
      ClusterMember member = cluster.member(0);
      Ctl.expectSuccess(
          "snapshot",
          "restore",
          snapshot,
          "--name=m0",
          "--initial-cluster=" + cluster.initialCluster(),
          "--initial-advertise-peer-urls=" + member.peerUrl(),
          "--data-dir=" + member.dataDir());
      KvServer.start(member.config()).close();

      member.start(FORCE);

      assertCanAddMember(cluster);
    }
  }

  @Test
  void ignoredFlagStopsAMemberWithoutMajorityAndRemovesNoMember() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      ClusterMember first = cluster.member(0);
      first.stop();
      first.start(FORCE);
      ClusterMember added = cluster.newMember();
      try (MemberClient client = new MemberClient(cluster, 0)) {
        var _ = client.memberAdd(added.peerUrl(), false);
      }
      added.start(ClusterMember.JOIN);
      cluster.await(() -> first.server().node().status().membership().voters().size() == 2);
      cluster.stopAll();

      first.launch(FORCE, "--election-timeout=100", "--heartbeat-interval=10");
      assertThat(first.server().stopped())
          .failsWithin(Duration.ofSeconds(30))
          .withThrowableThat()
          .withMessageContaining("start it with the flag once more");
      first.stop();

      // A supervisor restarts the member, and the other one returns late from a power failure.
      added.launch(ClusterMember.JOIN);
      first.start(FORCE);
      assertThat(first.server().node().status().membership().voters()).hasSize(2);
      cluster.stopAll();

      // The other member is lost, and the operator follows the advice.
      first.launch();
      first.stop();
      first.start(FORCE);
      assertThat(first.server().node().status().membership().voters()).hasSize(1);
    }
  }

  /** Adds a member, which must receive the same data and member list. */
  private static void assertCanAddMember(Cluster cluster) throws Exception {
    cluster.exclude(cluster.member(1));
    cluster.exclude(cluster.member(2));
    int added = cluster.newMember().number();
    try (MemberClient member = new MemberClient(cluster, 0)) {
      var _ = member.memberAdd(cluster.member(added).peerUrl(), false);
    }
    cluster.member(added).launch(ClusterMember.JOIN);
    cluster.member(added).awaitReady();
    try (MemberClient member = new MemberClient(cluster, added)) {
      assertThat(member.get("key99")).isEqualTo("acknowledged99");
      assertThat(member.memberList(false).getMembersList())
          .extracting(Member::getName)
          .containsExactlyInAnyOrder("m0", "m" + added);
    }
  }

  /** Checks that the first member is alone, has all data and accepts a write. Returns the cluster's id. */
  private static long assertServes(Cluster cluster, String key) {
    try (MemberClient member = new MemberClient(cluster, 0)) {
      for (int i = 0; i < 100; i++) {
        assertThat(member.get("key" + i)).isEqualTo("acknowledged" + i);
      }
      assertThat(member.put(key, "written")).isGreaterThan(1_000_000_000);
      assertThat(member.get(key)).isEqualTo("written");
      var list = member.memberList(true);
      assertThat(list.getMembersList()).extracting(Member::getName).containsExactly("m0");
      return list.getHeader().getClusterId();
    }
  }

  @Test
  void interruptedForceNewClusterContinuesOnlyWithFlag() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3)) {
      try (MemberClient member = new MemberClient(cluster, cluster.awaitLeader().number())) {
        member.put("key", "value");
      }
      long lastIndex = cluster.awaitLeader().server().node().status().lastIndex();
      cluster.await(() -> cluster.member(0).server().node().status().lastIndex() >= lastIndex);
      List.of(0, 1, 2).forEach(i -> cluster.member(i).stop());
      Path identity = cluster.member(0).filesDir().resolve("identity");
      MemberIdentity found = MemberIdentity.decode(Files.readAllBytes(identity));
      Files.write(
          identity,
          new MemberIdentity(4711, found.member(), found.name(), found.origin().with(Kind.FORCING))
              .encode());

      assertThatThrownBy(() -> KvServer.start(cluster.member(0).config()))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("a start with --force-new-cluster was interrupted");
      cluster.member(0).start(FORCE);
      try (MemberClient member = new MemberClient(cluster, 0)) {
        assertThat(member.get("key")).isEqualTo("value");
      }
      MemberIdentity forced = MemberIdentity.decode(Files.readAllBytes(identity));
      assertThat(forced.member()).isEqualTo(found.member());
      assertThat(forced.name()).isEqualTo(found.name());
      assertThat(forced.origin().kind()).isEqualTo(Kind.FORCED);
      assertThat(forced.origin().peerUrls())
          .containsOnly(Map.entry(found.member(), List.of(cluster.member(0).peerUrl())));
    }
  }

  @Test
  void forceNewClusterFailsWithoutData() throws Exception {
    Cluster cluster = TestClusters.stopped(dir, 1);
    assertThatThrownBy(() -> KvServer.start(cluster.member(0).config(FORCE)))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("contains no member");
    assertThat(cluster.member(0).dataDir()).doesNotExist();
  }
}
