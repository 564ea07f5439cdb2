package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.lock.LockGrpc;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.InputStream;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member serves no client between its start and the moment at which it has caught up with a leader. */
@Timeout(120)
@Tag("slow")
final class ReadinessGateTest {
  private static final String[] FAST = {"--heartbeat-interval=10", "--election-timeout=100"};
  private static final String WAITS = "this member isn't ready: it waits for a leader";
  private static final RangeRequest LOCAL_READ =
      MemberClient.rangeRequest("k").toBuilder().setSerializable(true).build();

  @TempDir private Path dir;
  private Cluster cluster;

  @BeforeEach
  void startOneOfThree() throws Exception {
    cluster = TestClusters.startFirstOf(dir, 3, FAST);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void everyCallIsRefusedOnEveryChannel() throws Exception {
    try (StoreClient client = StoreClient.builder(List.of(cluster.member(0).clientUrl())).build()) {
      Map<String, CompletableFuture<Status>> calls = new TreeMap<>();
      for (MethodDescriptor<?, ?> method :
          allMethods().filter(one -> !one.equals(AdminGrpc.getPublicStatusMethod())).toList()) {
        String name = method.getFullMethodName();
        calls.put(name, callEmpty(client.channel(), method, new Metadata()));
        calls.put(
            name + " in process",
            callEmpty(cluster.member(0).server().channel(), method, new Metadata()));
      }
      HttpResponse<String> json =
          send(
              request("/v3/kv/range")
                  .POST(
                      HttpRequest.BodyPublishers.ofString(
                          "{\"key\":\"aw==\",\"serializable\":true}")));

      assertThat(json.statusCode()).isEqualTo(503);
      assertThat(json.body())
          .contains("waits for a leader", "balsactl doctor", "Only if none of them serves")
          .doesNotContain("balsactl restore", "snapshot restore");
      calls.forEach((name, call) -> {
        assertThat(call.join().getCode()).as(name).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(call.join().getDescription()).as(name).contains(WAITS);
      });
    }
  }

  @Test
  void probesAndMetricsSayWhy() throws Exception {
    assertThat(send(request("/livez")).statusCode()).isEqualTo(200);
    assertThat(send(request("/version")).statusCode()).isEqualTo(200);
    assertThat(send(request("/metrics")).body()).contains("\nbalsa_server_ready 0");
    assertThat(
            send(request("/v3/balsa/public-status").POST(HttpRequest.BodyPublishers.noBody()))
                .body())
        .contains("quorum-lost", "m1 and m2", "restriction")
        .doesNotContain("127.0.0.1", "\"details\"");
    for (String probe : new String[] {"/health", "/health?serializable=true", "/readyz"}) {
      HttpResponse<String> response = send(request(probe));
      assertThat(response.statusCode()).as(probe).isEqualTo(503);
      assertThat(response.body()).as(probe).contains(WAITS);
    }

    cluster.startAll();
    assertThat(send(request("/metrics")).body()).contains("\nbalsa_server_ready 1");
    assertThat(send(request("/readyz")).statusCode()).isEqualTo(200);
  }

  @Test
  void goClientGetsTheTextAfterWhichItRepeatsWrites() throws Exception {
    Channel channel = cluster.member(0).server().channel();

    assertThat(callEmpty(channel, KVGrpc.getPutMethod(), goClient()).get().getDescription())
        .isEqualTo("there is no connection available");
    assertThat(
            callEmpty(channel, MaintenanceGrpc.getStatusMethod(), goClient())
                .get()
                .getDescription())
        .contains(WAITS);
  }

  @Test
  void balsactlSaysWhy() {
    String endpoint = "--endpoints=" + cluster.member(0).clientUrl();
    Ctl.expectFailure(WAITS, "get", "k", endpoint, "--command-timeout=30s");
    Ctl.expectFailure(
        WAITS, "get", "k", endpoint + "," + cluster.member(1).clientUrl(), "--command-timeout=30s");
  }

  @Test
  void balsactlContinuesWithNextEndpoint(@TempDir Path other) throws Exception {
    try (Cluster ready = TestClusters.start(other, 1)) {
      String endpoints =
          "--endpoints=" + cluster.member(0).clientUrl() + "," + ready.member(0).clientUrl();
      Ctl.expectSuccess("put", "k", "v", endpoints, "--command-timeout=30s");
    }
  }

  @Test
  void runningWatchAndLockSkipMemberThatIsNotReady(@TempDir Path other) throws Exception {
    try (Cluster ready = TestClusters.start(other, 3)) {
      String endpoints =
          "--endpoints=%s,%s,%s"
              .formatted(
                  ready.member(0).clientUrl(),
                  cluster.member(0).clientUrl(),
                  ready.member(1).clientUrl());
      StringWriter events = new StringWriter();
      StringWriter held = new StringWriter();
      InputStream none = InputStream.nullInputStream();
      Thread watch = Ctl.start(none, events, "watch", "job", "--prefix", "--rev=1", endpoints);
      Thread lock =
          Ctl.start(none, held, "lock", "job", "--ttl=600", "--command-timeout=30s", endpoints);
      try {
        ready.await(() -> events.toString().contains("PUT") && held.toString().contains("job/"));

        ready.member(0).stop();
        ready.awaitLeader().number();
        lock.interrupt(); // Releases the lock.

        ready.await(() -> events.toString().contains("DELETE"));
        assertThat(events.toString()).containsOnlyOnce("PUT");
      } finally {
        watch.interrupt();
      }
    }
  }

  @Test
  void heldCallIsCheckedAgainstTheUsersThatTheMemberHasMissed() throws Exception {
    cluster.startAll();
    cluster.member(0).stop();
    try (MemberClient other = new MemberClient(cluster, 1)) {
      cluster.awaitLeader().number();
      other.put("k", "secret");
      var _ = new AuthClient(other.channel()).enableAuth();
    }
    cluster.member(1).stop();
    cluster.member(2).stop();
    cluster.member(0).launch();
    Channel channel = cluster.member(0).server().channel();
    CompletableFuture<Status> read = call(channel, KVGrpc.getRangeMethod(), LOCAL_READ);

    cluster.member(1).launch();
    while (read.get().getCode() == Status.Code.UNAVAILABLE) {
      read = call(channel, KVGrpc.getRangeMethod(), LOCAL_READ);
    }

    assertThat(read.get().getDescription()).isEqualTo(KvError.USER_EMPTY.text());
  }

  private static Stream<MethodDescriptor<?, ?>> allMethods() {
    return Stream.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor(),
            AdminGrpc.getServiceDescriptor())
        .flatMap(service -> service.getMethods().stream());
  }

  private static Metadata goClient() {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3.7");
    return headers;
  }

  private static <Q, R> CompletableFuture<Status> callEmpty(
      Channel channel, MethodDescriptor<Q, R> method, Metadata headers) {
    return call(channel, method, method.parseRequest(InputStream.nullInputStream()), headers);
  }

  private static <Q, R> CompletableFuture<Status> call(
      Channel channel, MethodDescriptor<Q, R> method, Q request) {
    return call(channel, method, request, new Metadata());
  }

  /** Completes with the call's status, or with OK at its first response. */
  private static <Q, R> CompletableFuture<Status> call(
      Channel channel, MethodDescriptor<Q, R> method, Q request, Metadata headers) {
    CompletableFuture<Status> result = new CompletableFuture<>();
    ClientCall<Q, R> call =
        channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            result.complete(Status.OK);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            result.complete(status);
          }
        },
        headers);
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    return result;
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(cluster.member(0).clientUrl() + path));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
  }
}
