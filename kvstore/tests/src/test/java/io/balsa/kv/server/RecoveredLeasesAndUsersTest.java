package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Leases, their keys, users and roles stay in force after each way to recover a cluster. */
@Timeout(180)
@Tag("slow")
final class RecoveredLeasesAndUsersTest {
  private static final long KEPT = 1;
  private static final long REVOKED = 2;
  private static final long SHORT = 3;

  @TempDir private Path dir;

  @Test
  void forcedAndRestoredClustersKeepThem() throws Exception {
    String snapshot = dir.resolve("snapshot.db").toString();
    try (Cluster cluster = TestClusters.start(dir.resolve("source"), 1)) {
      ClusterMember source = cluster.member(0);
      try (MemberClient client = new MemberClient(cluster, 0)) {
        fill(new AuthClient(client.channel()).enableAuth());
      }
      Ctl.expectSuccess(
          "--endpoints=" + source.endpoint(), "--user=root:pw-root", "snapshot", "save", snapshot);
      source.stop();

      restoreAndCheck("from-file", snapshot);
      restoreAndCheck("from-directory", source.dataDir().toString());
      source.start("--force-new-cluster");
      check(cluster, "forced");
    }
  }

  private static void fill(AuthClient root) {
    root.addUser("former");
    root.grantRole("former", "hers");
    root.revokeRole("former", "hers");
    grant(root, KEPT, 3600);
    grant(root, REVOKED, 3600);
    put(root, "ada/leased", KEPT);
    put(root, "ada/detached", KEPT);
    put(root, "ada/detached", 0);
    put(root, "ada/revoked", REVOKED);
    root.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(REVOKED).build());
    grant(root, SHORT, 2);
    put(root, "ada/short", SHORT);
  }

  private void restoreAndCheck(String name, String source) throws Exception {
    try (Cluster cluster = TestClusters.stopped(dir.resolve(name), 1)) {
      Ctl.expectSuccess(
          "snapshot",
          "restore",
          source,
          "--name=m0",
          "--initial-cluster=" + cluster.initialCluster(),
          "--initial-advertise-peer-urls=" + cluster.member(0).peerUrl(),
          "--data-dir=" + cluster.member(0).dataDir());
      cluster.startAll();
      check(cluster, name);
    }
  }

  private static void check(Cluster cluster, String name) throws Exception {
    try (MemberClient client = new MemberClient(cluster, 0)) {
      AuthClient anybody = new AuthClient(client.channel());
      AuthClient root = anybody.as("root");
      checkAccess(anybody, root, name);

      cluster.await(() -> !exists(root, "ada/short"));
      assertThat(root.lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList())
          .as(name)
          .extracting(LeaseStatus::getID)
          .containsExactly(KEPT);
      var lease =
          root.lease()
              .leaseTimeToLive(
                  LeaseTimeToLiveRequest.newBuilder().setID(KEPT).setKeys(true).build());
      assertThat(lease.getGrantedTTL()).as(name).isEqualTo(3600);
      assertThat(lease.getTTL()).as(name).isGreaterThan(3400);
      assertThat(lease.getKeysList())
          .as(name)
          .containsExactly(ByteString.copyFromUtf8("ada/leased"));

      root.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(KEPT).build());
      assertThat(exists(root, "ada/leased")).as(name).isFalse();
      assertThat(exists(root, "ada/revoked")).as(name).isFalse();
      assertThat(exists(root, "ada/detached")).as(name).isTrue();
    }
  }

  private static void checkAccess(AuthClient anybody, AuthClient root, String name) {
    assertThat(root.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList())
        .as(name)
        .containsExactly("ada", "former", "root");
    assertThatThrownBy(() -> exists(anybody, "shared"), name)
        .hasMessageContaining("user name is empty");
    assertThatThrownBy(() -> anybody.logIn("ada", "wrong"), name)
        .hasMessageContaining("authentication failed");
    AuthClient ada = anybody.as("ada");
    put(ada, "ada/new", 0);
    assertThat(exists(ada, "shared")).as(name).isFalse();
    assertThatThrownBy(() -> put(ada, "shared", 0), name).hasMessageContaining("permission denied");
    assertThatThrownBy(() -> exists(anybody.as("former"), "ada/new"), name)
        .hasMessageContaining("permission denied");
  }

  private static void grant(AuthClient client, long lease, long seconds) {
    client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds).build());
  }

  private static void put(AuthClient client, String key, long lease) {
    client.kv().put(MemberClient.putRequest(key, "value").toBuilder().setLease(lease).build());
  }

  private static boolean exists(AuthClient client, String key) {
    return client.kv().range(MemberClient.rangeRequest(key)).getCount() > 0;
  }
}
