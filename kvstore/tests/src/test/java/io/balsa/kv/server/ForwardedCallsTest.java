package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.testkit.cluster.Cluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Calls that involve other members, in a cluster whose members can't reach each other's client URLs. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class ForwardedCallsTest {
  private Cluster cluster;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 3, "--advertise-client-urls=http://127.0.0.1:1");
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void followerRenewsLease() throws Exception {
    try (MemberClient client = new MemberClient(cluster, follower())) {
      var stream = LeaseGrpc.newBlockingV2Stub(client.channel()).leaseKeepAlive();
      stream.write(LeaseKeepAliveRequest.newBuilder().setID(client.grant(60)).build());
      assertThat(stream.read().getTTL()).isEqualTo(60);
      stream.halfClose();
    }
  }

  @Test
  void followerReturnsTimeToLiveWithKeys() {
    try (MemberClient atFollower = new MemberClient(cluster, follower());
        MemberClient atLeader = new MemberClient(cluster, cluster.awaitLeader().number())) {
      long lease = atLeader.grant(60);
      ByteString key = ByteString.copyFromUtf8("k");
      var _ = atLeader.kv().put(PutRequest.newBuilder().setKey(key).setLease(lease).build());
      var request = LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
      var response = atFollower.lease().leaseTimeToLive(request);
      assertThat(response.getGrantedTTL()).isEqualTo(60);
      assertThat(response.getKeysList()).containsExactly(key);
    }
  }

  @Test
  void followerMovesLeadership() {
    int follower = follower();
    long id = MemberId.of(cluster.member(follower).server().node().status().self()).value();
    try (MemberClient client = new MemberClient(cluster, follower)) {
      var _ =
          AdminGrpc.newBlockingStub(client.channel())
              .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
      assertThat(cluster.awaitLeader().number()).isEqualTo(follower);
    }
  }

  @Test
  void statusHasDetailsOfAllMembers() {
    try (MemberClient client = new MemberClient(cluster, follower())) {
      var status =
          AdminGrpc.newBlockingStub(client.channel())
              .clusterStatus(ClusterStatusRequest.getDefaultInstance());
      assertThat(status.getMembersList()).hasSize(3).allMatch(MemberStatus::hasDetails);
    }
  }

  private int follower() {
    return (cluster.awaitLeader().number() + 1) % 3;
  }
}
