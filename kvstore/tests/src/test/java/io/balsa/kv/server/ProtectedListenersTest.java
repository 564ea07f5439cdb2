package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.process.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member whose client port requires certificates, and which has all other listeners without TLS. */
@Timeout(120)
@Tag("slow")
final class ProtectedListenersTest {
  private static final String PUT = "{\"key\":\"aw==\"}";
  private static final String WATCH = "{\"create_request\":{\"key\":\"aw==\"}}";

  private final int clientPort = FreePorts.take();
  private final int httpPort = FreePorts.take();
  private final int secureHttpPort = FreePorts.take();
  private final int metricsPort = FreePorts.take();
  private final int peerPort = FreePorts.take();
  private final HttpClient http;
  private final Path dir;
  private final CertificateAuthority authority;
  private final Identity identity;
  private final Path trusted;

  ProtectedListenersTest(@TempDir Path dir) throws IOException {
    this.dir = dir;
    authority = new CertificateAuthority(dir.resolve("authority"), "authority");
    identity = authority.issue("member");
    trusted = Files.copy(authority.certificate(), dir.resolve("trusted.pem"));
    http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .sslContext(authority.forHttp(identity))
            .build();
  }

  @AfterEach
  void close() {
    http.shutdownNow();
  }

  private KvServer start(String console) throws Exception {
    List<String> flags =
        List.of(
            "--data-dir=" + dir.resolve("data"),
            "--listen-client-urls=https://127.0.0.1:" + clientPort,
            "--listen-client-http-urls=%s,https://127.0.0.1:%d"
                .formatted(url(httpPort), secureHttpPort),
            "--listen-metrics-urls=" + url(metricsPort),
            "--listen-peer-urls=" + url(peerPort),
            "--initial-advertise-peer-urls=" + url(peerPort),
            "--cert-file=" + identity.certificate(),
            "--key-file=" + identity.key(),
            "--trusted-ca-file=" + trusted,
            "--enable-pprof",
            "--bcrypt-cost=4",
            "--balsa-console=" + console);
    KvServer member = KvServer.start(ServerConfig.of(Flags.parse(flags, new TreeMap<>())));
    member.ready().get();
    return member;
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  private HttpResponse<Stream<String>> post(String url, String json, String token)
      throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create(url))
            .header("Authorization", token)
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build(),
        HttpResponse.BodyHandlers.ofLines());
  }

  /** Uses a socket, because Java's client doesn't let its caller choose the host. */
  private static String statusOf(int port, String path, String headers) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      String request = "GET %s HTTP/1.1\r\n%s\r\n\r\n".formatted(path, headers);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII)
          .substring(9);
    }
  }

  @Test
  void withoutCertificateOnlyUsersAreServed() throws Exception {
    try (KvServer member = start("metrics")) {
      List<String> open = List.of(url(httpPort), url(metricsPort));
      for (String url : open) {
        assertThat(post(url + "/v3/kv/put", PUT, "").statusCode()).isEqualTo(403);
        assertThat(post(url + "/v3/balsa/public-status", "{}", "").statusCode()).isEqualTo(200);
      }
      assertThat(statusOf(httpPort, "/debug/", "Host: localhost")).isEqualTo("403");
      assertThat(post("https://127.0.0.1:" + secureHttpPort + "/v3/kv/put", PUT, "").statusCode())
          .isEqualTo(200);

      AuthClient anonymous = new AuthClient(member.channel());
      AuthClient root = anonymous.enableAuth();
      String token = anonymous.logIn("root", "pw-root");
      for (String url : open) {
        assertThat(post(url + "/v3/kv/put", PUT, token).statusCode()).isEqualTo(200);
      }
      Iterator<String> watch = post(url(metricsPort) + "/v3/watch", WATCH, token).body().iterator();
      assertThat(watch.next()).contains("created");

      root.auth().authDisable(AuthDisableRequest.getDefaultInstance());
      assertThat(watch.next()).contains("requires a client certificate");
    }
  }

  @Test
  void everyListenerRefusesBrowsersUnderForeignNames() throws Exception {
    try (KvServer _ = start("client")) {
      String program = "Host: site.example\r\nAccept-Encoding: gzip";
      String browser = program + "\r\nAccept-Language: en";
      for (var page :
          Map.of(httpPort, "/version", metricsPort, "/metrics", peerPort, "/members").entrySet()) {
        assertThat(statusOf(page.getKey(), page.getValue(), program)).isEqualTo("200");
        assertThat(statusOf(page.getKey(), page.getValue(), browser)).isEqualTo("421");
      }
    }
  }

  @Test
  @Tag("long")
  void streamsEndWhenTheirAuthorityIsRemoved() throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", clientPort)
            .sslContext(authority.forGrpc(identity))
            .build();
    try (KvServer _ = start("client")) {
      WatchRequest create =
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(AccessTable.KEY))
              .build();
      RawCall watch = new RawCall(new AuthClient(channel), "etcdserverpb.Watch/Watch").send(create);
      assertThat(watch.next(WatchResponse.getDefaultInstance()).getCreated()).isTrue();
      String url = "https://127.0.0.1:" + secureHttpPort + "/v3/watch";
      Iterator<String> json = post(url, WATCH, "").body().iterator();
      assertThat(json.next()).contains("created");

      Path next = new CertificateAuthority(dir.resolve("next"), "next").certificate();
      Files.copy(next, trusted, StandardCopyOption.REPLACE_EXISTING);

      // After this code, clients resume their watches on a new connection.
      assertThat(watch.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      assertThatThrownBy(json::next).isInstanceOf(UncheckedIOException.class);
    } finally {
      channel.shutdownNow();
    }
  }
}
