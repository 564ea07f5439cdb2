package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.raft.file.disk.Disk;
import io.grpc.stub.BlockingClientCall;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member without data runs at the address of a real cluster's member. */
@Timeout(120)
@Tag("slow")
final class EmptyClusterTest {
  private static final String[] FAST = {"--heartbeat-interval=50", "--election-timeout=500"};
  private static final String STOPPED = "began empty in the place of an older one";
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @TempDir private Path dir;

  @Test
  void emptiedFirstMemberStopsWhenTheOthersReturnAndStaysStopped() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1, FAST)) {
      ClusterMember first = cluster.member(0);
      ServerConfig firstFlags = first.config();
      grow(cluster);
      cluster.stopAll();
      Disk.ofSystem().deleteAll(first.dataDir());

      try (KvServer empty = KvServer.start(firstFlags, MemberEnvironment.TEMPORARY)) {
        empty.ready().get(30, TimeUnit.SECONDS);
        BlockingClientCall<WatchRequest, WatchResponse> watch =
            WatchGrpc.newBlockingV2Stub(empty.channel()).watch();
        watch.write(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                .build());
        assertThat(watch.read().getCreated()).isTrue();

        cluster.member(1).launch(ClusterMember.JOIN);
        cluster.member(2).start(ClusterMember.JOIN);

        assertThatThrownBy(() -> watch.read(30, TimeUnit.SECONDS))
            .hasMessageContaining("UNAVAILABLE");
        assertRefusesClients(empty);
        assertThat(first.http("/readyz", Duration.ofSeconds(10)).getResponseCode()).isEqualTo(503);
        assertThat(doctor(first.clientUrl()).out()).contains("CRITICAL", "[empty-cluster]");
        assertThat(doctor(cluster.clientUrls()).out())
            .contains(" leads; ", "[other-cluster]", first.clientUrl(), "[empty-cluster]");
      }
      cluster.stopAll();

      try (KvServer again = KvServer.start(firstFlags, MemberEnvironment.TEMPORARY)) {
        assertThatThrownBy(() -> again.ready().get(30, TimeUnit.SECONDS))
            .hasMessageContaining(STOPPED);
        assertRefusesClients(again);
      }
      first.start("--force-new-cluster", ClusterMember.JOIN);
    }
  }

  @Test
  void doctorReportsTheWorkingClusterBesideAStrayMember() {
    try (Cluster cluster = TestClusters.stopped(dir, 3, FAST)) {
      String majority = "--balsa-bootstrap-quorum=majority";
      cluster.member(2).launch("--initial-cluster-token=original");
      cluster.member(0).launch("--initial-cluster-token=restored", majority);
      cluster.member(1).start("--initial-cluster-token=restored", majority);

      Ctl doctor = doctor(cluster.clientUrls());

      assertThat(doctor.exitCode()).isEqualTo(1);
      assertThat(doctor.out())
          .contains("2 of 3 voters work", "[other-cluster]", cluster.member(2).clientUrl())
          .doesNotContain("restore", "stop the clients");
    }
  }

  private static void grow(Cluster cluster) {
    PutRequest put = PutRequest.newBuilder().setKey(KEY).build();
    var _ = KVGrpc.newBlockingStub(cluster.member(0).server().channel()).put(put);
    try (MemberClient client = new MemberClient(cluster, 0)) {
      for (int i = 1; i < 3; i++) {
        var _ = client.memberAdd(cluster.newMember().peerUrl(), false);
        cluster.member(i).start(ClusterMember.JOIN);
      }
    }
    cluster.await(() ->
        cluster.member(1).server().node().status().committedMembership().voters().size() == 3);
  }

  /** Uses the channel of an embedding application, which no other state of the member sends away. */
  private static void assertRefusesClients(KvServer server) {
    KVGrpc.KVBlockingStub keys = KVGrpc.newBlockingStub(server.channel());
    assertThatThrownBy(
            () -> keys.range(RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build()))
        .hasMessageContaining(STOPPED);
    assertThatThrownBy(() -> keys.put(PutRequest.newBuilder().setKey(KEY).build()))
        .hasMessageContaining(STOPPED);
  }

  private static Ctl doctor(String endpoints) {
    return Ctl.run("doctor", "--command-timeout=30s", "--endpoints=" + endpoints);
  }
}
