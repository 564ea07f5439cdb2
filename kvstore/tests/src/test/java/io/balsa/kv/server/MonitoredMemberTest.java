package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member with TLS, separate ports for metrics and HTTP, extensive metrics and automatic compaction. */
@Timeout(120)
@Tag("slow")
final class MonitoredMemberTest {
  @TempDir private static Path dir;
  private static Cluster cluster;
  private static CertificateAuthority authority;
  private static HttpClient http;
  private static String metricsAddress;
  private static String httpUrl;

  @BeforeAll
  static void start() throws Exception {
    authority = new CertificateAuthority(dir.resolve("authority"), "authority");
    Identity member = authority.issue("member", "CN=member,O=test");
    SslContext context =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(authority.certificate().toFile())
            .build();
    http = HttpClient.newBuilder().sslContext(((JdkSslContext) context).context()).build();
    metricsAddress = freeAddress();
    httpUrl = "https://" + freeAddress();
    cluster =
        TestClusters.start(
            dir,
            1,
            "--cert-file=" + member.certificate(),
            "--key-file=" + member.key(),
            "--listen-metrics-urls=http://" + metricsAddress + ",https://" + metricsAddress,
            "--listen-client-http-urls=" + httpUrl,
            "--metrics=extensive",
            "--balsa-metrics-prefixes=/registry/",
            "--auto-compaction-retention=1s");
  }

  private static String freeAddress() {
    return "127.0.0.1:" + FreePorts.take();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private HttpResponse<String> get(String url) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void metricsPortServesOnlyMonitoring() throws Exception {
    for (String path : new String[] {"/health?serializable=true", "/livez", "/readyz"}) {
      assertThat(get("http://" + metricsAddress + path).statusCode()).as(path).isEqualTo(200);
    }
    String url = "https://" + metricsAddress;
    assertThat(get(url + "/metrics").body()).contains("etcd_server_has_leader 1");
    assertThat(get(url + "/v3/kv/range").statusCode()).isEqualTo(404);
  }

  @Test
  void httpIsServedOnItsOwnPort() throws Exception {
    assertThat(get(httpUrl + "/version").statusCode()).isEqualTo(200);
    HttpResponse<String> misdirected = get(cluster.member(0).clientUrl() + "/version");
    assertThat(misdirected.statusCode()).isEqualTo(421);
    assertThat(misdirected.body()).contains(httpUrl);
  }

  /** Compaction by a client requires the role root. The member itself needs no user. */
  @Test
  void historyIsCompactedWhileAuthenticationIsOn() throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(0).clientPort())
            .sslContext(
                GrpcSslContexts.forClient().trustManager(authority.certificate().toFile()).build())
            .build();
    try {
      AuthClient root = new AuthClient(channel).enableAuth();
      ByteString key = ByteString.copyFromUtf8("/registry/leases/a");
      PutRequest put = PutRequest.newBuilder().setKey(key).setValue(key).build();
      long first = root.kv().put(put).getHeader().getRevision();
      RangeRequest past = RangeRequest.newBuilder().setKey(key).setRevision(first).build();
      assertThat(root.kv().put(put).getHeader().getRevision()).isEqualTo(first + 1);
      cluster.await(() -> isCompacted(root, past));
      assertThat(get("http://" + metricsAddress + "/metrics").body())
          .contains(
              "grpc_server_handling_seconds_bucket",
              "balsa_prefix_writes_total{prefix=\"/registry/leases/\"} 2",
              "balsa_long_reads_waiting 0");
    } finally {
      channel.shutdownNow();
    }
  }

  private static boolean isCompacted(AuthClient client, RangeRequest past) {
    try {
      return client.kv().range(past).getCount() < 0;
    } catch (StatusRuntimeException e) {
      return KvError.COMPACTED.text().equals(e.getStatus().getDescription());
    }
  }
}
