package io.balsa.kv.server;

import static io.balsa.kv.server.MemberClient.assertFails;
import static io.balsa.kv.server.MemberClient.putRequest;
import static io.balsa.kv.server.MemberClient.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.LoadSource;
import io.balsa.kv.proto.admin.RateLimit;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.state.rows.LimitTable;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Await;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Rate limits of clients and quotas of key prefixes. */
@Timeout(120)
@Tag("slow")
final class QuotaTest {

  /** The number of calls within which a limit of one call per second must refuse one. All pass only if each takes a second. */
  private static final int CALLS_MAX = 60;

  @TempDir private Path dir;

  private static String value(int bytes) {
    return "x".repeat(bytes);
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .build()
        .send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static String metrics(Cluster cluster) {
    try {
      return send(HttpRequest.newBuilder(URI.create(cluster.member(0).clientUrl() + "/metrics")))
          .body();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void fullPrefixAcceptsOnlyWritesThatDoNotEnlargeIt() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1, "--balsa-metrics-prefixes=ada/");
        MemberClient client = new MemberClient(cluster, 0)) {
      client.setQuota("ada/", 100);
      client.put("ada/1", value(45));
      client.put("ada/2", value(45));
      assertFails(KvError.PREFIX_QUOTA_EXCEEDED, () -> client.put("ada/3", ""));
      assertFails(KvError.PREFIX_QUOTA_EXCEEDED, () -> client.put("ada/1", value(46)));
      TxnRequest inFailureBranch =
          TxnRequest.newBuilder()
              .addFailure(RequestOp.newBuilder().setRequestPut(putRequest("ada/3", "")))
              .build();
      assertFails(KvError.PREFIX_QUOTA_EXCEEDED, () -> client.kv().txn(inFailureBranch));
      assertThat(client.get("ada/3")).isEqualTo("absent");

      client.put("ada/1", value(45));
      client.put("other", value(1000));
      DeleteRangeRequest delete =
          DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("ada/2")).build();
      assertThat(client.kv().deleteRange(delete).getDeleted()).isOne();
      client.put("ada/3", value(40));
      assertThat(metrics(cluster))
          .contains(
              "balsa_client_rejections_total{reason=\"prefix_quota\"} 3",
              "balsa_prefix_used_bytes{prefix=\"ada/\"} 95",
              "balsa_prefix_quota_bytes{prefix=\"ada/\"} 100");
    }
  }

  /** Sends all puts at once, and returns how many succeed. The others must have exceeded the quota. */
  private static long putAtOnce(MemberClient client, Stream<PutRequest> puts) {
    var calls = puts.map(KVGrpc.newFutureStub(client.channel())::put).toList();
    long stored = 0;
    for (var call : calls) {
      try {
        var _ = Futures.getUnchecked(call);
        stored++;
      } catch (UncheckedExecutionException e) {
        assertThat(e).hasMessageContaining(KvError.PREFIX_QUOTA_EXCEEDED.text());
      }
    }
    return stored;
  }

  @Test
  void concurrentWritesFillAQuotaExactly() {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient client = new MemberClient(cluster, 0)) {
      client.setQuota("ada/", 1000);
      client.put("ada/00", value(94));
      Stream<PutRequest> updates = Stream.generate(() -> putRequest("ada/00", value(94))).limit(30);
      Stream<PutRequest> newKeys =
          IntStream.range(10, 70).mapToObj(key -> putRequest("ada/" + key, value(94)));

      assertThat(putAtOnce(client, Stream.concat(updates, newKeys))).isEqualTo(30 + 9);
      assertThat(client.kv().range(KeySpan.ofPrefix("ada/").range().build()).getCount())
          .isEqualTo(10);
    }
  }

  @Test
  void deletionMakesRoomOnALaggingMember() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3);
        MemberClient client = new MemberClient(cluster, 0)) {
      client.setQuota("ada/", 100);
      client.put("ada/1", value(95));

      LaggingMember.callAfter(
          cluster,
          () -> client.kv().deleteRange(KeySpan.ofPrefix("ada/").delete().build()),
          lagging -> lagging.put("ada/2", "fits"));

      assertThat(client.get("ada/2")).isEqualTo("fits");
    }
  }

  @Test
  void rejectedWritesDoNotCountTowardsTheQuotaOfTheStore() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1, "--quota-backend-bytes=1500000");
        MemberClient client = new MemberClient(cluster, 0)) {
      client.setQuota("ada/", 100);
      for (int put = 0; put < 20; put++) {
        assertFails(KvError.PREFIX_QUOTA_EXCEEDED, () -> client.put("ada/1", value(1_000_000)));
      }
    }
  }

  @Test
  void quotaCoversKeysThatExistedBeforeIt() throws Exception {
    String used = "balsa_prefix_used_bytes{prefix=\"other\"} 1000";
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      try (MemberClient client = new MemberClient(cluster, 0)) {
        client.put("ada/1", value(995));
        client.setQuota("ada/", 100);
        cluster.await(() -> metrics(cluster).contains(used));
      }
      cluster.member(0).stop();
      cluster.member(0).start();
      cluster.await(() -> metrics(cluster).contains(used));
      assertThat(metrics(cluster)).doesNotContain("ada/");
      try (MemberClient client = new MemberClient(cluster, 0)) {
        assertFails(KvError.PREFIX_QUOTA_EXCEEDED, () -> client.put("ada/2", ""));
        client.put("ada/1", value(500));
      }
    }
  }

  @Test
  void userWithoutPermissionLearnsNothingAboutSizes() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient client = new MemberClient(cluster, 0)) {
      client.setQuota("shared", 10);
      client.put("shared", value(4));
      AuthClient anonymous = new AuthClient(client.channel());
      anonymous.enableAuth();
      AuthClient ada = anonymous.as("ada");
      for (int bytes : new int[] {4, 5}) {
        assertFails(
            KvError.PERMISSION_DENIED, () -> ada.kv().put(putRequest("shared", value(bytes))));
      }
    }
  }

  @Test
  void eachUserHasItsOwnRateLimit() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient client = new MemberClient(cluster, 0)) {
      client.setRate("*", 1);
      client.setRate("root", LimitTable.UNLIMITED);
      AuthClient anonymous = new AuthClient(client.channel());
      AuthClient root = anonymous.enableAuth();
      AuthClient ada = anonymous.as("ada");
      long lease =
          ada.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(100).build()).getID();
      AtomicInteger puts = new AtomicInteger();
      assertFails(
          KvError.TOO_MANY_REQUESTS,
          () -> {
            while (puts.get() < CALLS_MAX && ada.kv().put(putRequest("ada/1", "")).hasHeader()) {
              puts.incrementAndGet();
            }
          });

      assertThat(
              ada.lease()
                  .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build())
                  .hasHeader())
          .isTrue();
      for (int call = 0; call < CALLS_MAX; call++) {
        assertThat(root.kv().range(rangeRequest("ada/1")).getHeader().getRevision())
            .as("the rejected put has no effect")
            .isEqualTo(1 + puts.get());
      }
      assertThat(metrics(cluster))
          .contains("balsa_client_rejections_total{reason=\"default_rate_limit\"} 1");
      checkBlockedWatcher(root, ada);
      cluster.await(() -> metrics(cluster).contains("{reason=\"rate_limit\"} 1"));
    }
  }

  /** The events of a watch count for its user, and a block ends the open stream. */
  private static void checkBlockedWatcher(AuthClient root, AuthClient ada) throws Exception {
    var admin = AdminGrpc.newBlockingStub(root.kv().getChannel());
    var watch = WatchGrpc.newBlockingV2Stub(ada.kv().getChannel()).watch();
    assertThat(
            watch.write(
                WatchRequest.newBuilder().setCreateRequest(KeySpan.of("ada/1").watch()).build()))
        .isTrue();
    assertThat(watch.read().getCreated()).isTrue();
    TxnRequest put =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(putRequest("ada/1", value(500_000))))
            .build();
    assertThat(root.kv().txn(put).getSucceeded()).isTrue();
    assertThat(watch.read().getEventsCount()).isOne();

    // Poll, because the status is cached for half a second, also after a scrape of the metrics.
    LoadReport load =
        Await.present(
            "the status includes the event",
            Duration.ofSeconds(30),
            () ->
                Optional.of(
                        admin.clusterStatus(ClusterStatusRequest.getDefaultInstance()).getLoad())
                    .filter(now -> now.getTotal().getReadBytesPerSecond() > 10_000));
    assertThat(load.getClientsList())
        .filteredOn(client -> client.getReadBytesPerSecond() > 10_000)
        .map(LoadSource::getName)
        .containsExactly("ada");
    assertThat(load.getPrefixes(0).getName()).isEqualTo("ada/");
    assertThat(load.getPrefixes(0).getWrittenBytesPerSecond()).isGreaterThan(10_000);

    var block = RateLimit.newBuilder().setClient("ada").setCallsPerSecond(LimitTable.BLOCKED);
    assertThat(admin.setLimit(SetLimitRequest.newBuilder().setRate(block).build()).getChanged())
        .isTrue();
    assertThat(root.kv().txn(put).getSucceeded()).isTrue();
    assertThatThrownBy(watch::read).hasMessageContaining("too many requests");
  }

  @Test
  void jsonRequestsCountTowardsTheSameLimit() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient client = new MemberClient(cluster, 0)) {
      client.setRate("*", 1);
      HttpRequest.Builder range =
          HttpRequest.newBuilder(URI.create(cluster.member(0).clientUrl() + "/v3/kv/range"))
              .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"));
      assertThat(send(range).statusCode()).isEqualTo(200);
      assertThat(List.of(1, 2, 3))
          .as(
              "a JSON request is rejected after a gRPC call, although the last one was over a second ago")
          .anySatisfy(attempt -> {
            cluster.await(() -> isAccepted(client));
            cluster.await(() -> isAccepted(client));
            assertThat(send(range).statusCode()).isEqualTo(429);
          });
    }
  }

  private static boolean isAccepted(MemberClient client) {
    try {
      return client.get("a").equals("absent");
    } catch (StatusRuntimeException e) {
      return false;
    }
  }
}
