package io.balsa.kv.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Trees;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The values of the metrics that dashboards for etcd show. */
@Timeout(120)
@Tag("slow")
final class MetricValuesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final String KEYS = "etcd_debugging_mvcc_keys_total";
  private static final String RANGES = "etcd_mvcc_range_total";
  private static final String TXNS = "etcd_mvcc_txn_total";
  private static final String SLOW_WATCHERS = "etcd_debugging_mvcc_slow_watcher_total";
  private static final String EXPIRED = "etcd_debugging_server_lease_expired_total";
  private static final String FAILED_READS = "etcd_server_read_indexes_failed_total";
  private static final String SLOW_READS = "etcd_server_slow_read_indexes_total";

  @TempDir private Path dir;

  @Test
  void everyMemberCountsWritesAndOnlyTheServingOneReads() {
    try (Cluster cluster = TestClusters.start(dir, 2)) {
      StoreClient client = cluster.member(0).client();
      client.put("a", "1").join();
      client.get("a").join();
      client.txn().thenGet("a").thenGet("b").commit().join();
      client.txn().ifExists("a").thenPut("b", "2").thenGet("a").elseGet("b").commit().join();

      awaitValue(cluster.member(0), RANGES, 4);
      awaitValue(cluster.member(0), TXNS, 2);
      awaitValue(cluster.member(1), RANGES, 1);
      awaitValue(cluster.member(1), TXNS, 1);
    }
  }

  @Test
  void keysAreCountedAfterARestartAndASnapshot() {
    try (Cluster cluster =
        TestClusters.start(dir, 3, "--snapshot-count=10", "--snapshot-catchup-entries=1")) {
      ClusterMember leader = cluster.awaitLeader();
      ClusterMember follower = cluster.member((leader.number() + 1) % 3);
      StoreClient client = leader.client();
      awaitValue(follower, KEYS, 0);
      client.put("a", "1").join();
      client.put("a", "2").join();
      client.put("b", "1").join();
      awaitValue(follower, KEYS, 2);

      follower.stop();
      follower.start();
      awaitValue(follower, KEYS, 2);

      long next = follower.server().node().status().lastIndex() + 1;
      follower.stop();
      client.delete("a").join();
      int added = 0;
      while (leader.server().node().status().firstIndex() <= next + 1) {
        client.put("new/" + added++, "v").join();
      }
      follower.start();
      awaitValue(follower, KEYS, 1 + added);

      client.deletePrefix("new/").join();
      cluster.members().forEach(member -> awaitValue(member, KEYS, 1));
    }
  }

  @Test
  void onlyTheLeaderCountsAnExpiredLeaseAndNoRevokedOne() {
    try (Cluster cluster = TestClusters.start(dir, 2);
        MemberClient client = new MemberClient(cluster, 0)) {
      ClusterMember leader = cluster.awaitLeader();
      client.revoke(client.grant(600));
      client.grant(1);
      cluster.await(() -> client.leases().isEmpty());

      awaitValue(leader, EXPIRED, 1);
      awaitValue(cluster.member(1 - leader.number()), EXPIRED, 0);
    }
  }

  @Test
  void watcherIsSlowUntilItsClientReads() {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient client = new MemberClient(cluster, 0)) {
      ClusterMember member = cluster.member(0);
      ClientCall<WatchRequest, WatchResponse> watch =
          client.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
      watch.start(new ClientCall.Listener<>() {}, new Metadata());
      var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("a"));
      watch.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
      awaitValue(member, "etcd_debugging_mvcc_watcher_total", 1);
      awaitValue(member, SLOW_WATCHERS, 0);

      for (int i = 0; i < 20; i++) {
        member.client().put("a", "v".repeat(1 << 20)).join();
      }
      awaitValue(member, SLOW_WATCHERS, 1);

      watch.request(Integer.MAX_VALUE);
      awaitValue(member, SLOW_WATCHERS, 0);
    }
  }

  @Test
  void readsAndHealthChecksFailWithoutAQuorum() {
    try (Cluster cluster = TestClusters.start(dir, 2);
        MemberClient client = new MemberClient(cluster, 0)) {
      ClusterMember member = cluster.member(0);
      assertThat(member.isHealthy()).isTrue();
      long failed = value(member, FAILED_READS).orElseThrow();
      long slow = value(member, SLOW_READS).orElseThrow();
      cluster.member(1).stop();
      awaitValue(member, "etcd_server_has_leader", 0);

      assertThatThrownBy(() -> client.kv().range(MemberClient.rangeRequest("a")))
          .isInstanceOf(StatusRuntimeException.class);
      assertThat(member.isHealthy()).isFalse();

      assertThat(value(member, FAILED_READS)).contains(failed + 1);
      assertThat(value(member, SLOW_READS)).contains(slow + 1);
      assertThat(value(member, "etcd_server_health_success")).contains(1L);
      assertThat(value(member, "etcd_server_health_failures")).contains(1L);
    }
  }

  private static void awaitValue(ClusterMember member, String name, long expected) {
    if (!Await.holds(PATIENCE, () -> value(member, name).equals(Optional.of(expected)))) {
      assertThat(value(member, name)).as("%s of %s", name, member).contains(expected);
    }
  }

  private static Optional<Long> value(ClusterMember member, String name) {
    var page = member.http("/metrics?name%5B%5D=" + name, PATIENCE);
    return Trees.unchecked(() -> new String(page.getInputStream().readAllBytes(), UTF_8))
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .map(line -> Long.parseLong(line.substring(name.length() + 1)))
        .findFirst();
  }
}
