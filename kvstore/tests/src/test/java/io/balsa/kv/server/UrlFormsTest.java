package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberUpdateRequest;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.process.FreePorts;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The URLs that docs/reference/flags.md describes. */
@Timeout(120)
@Tag("slow")
final class UrlFormsTest {
  private static final Logger LOG = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Path dir;
  private final CertificateAuthority authority;
  private final CertificateAuthority.Identity identity;

  UrlFormsTest(@TempDir Path dir) {
    this.dir = dir;
    authority = new CertificateAuthority(dir.resolve("authority"), "authority");
    identity = authority.issue("member");
    log.start();
    LOG.addAppender(log);
  }

  @AfterEach
  void close() {
    LOG.detachAppender(log);
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }

  @Test
  void memberServesEachDocumentedForm() throws Exception {
    List<String> clients = documentedUrls();
    List<String> http = documentedUrls();
    List<String> metrics = documentedUrls();
    List<String> peers = documentedUrls();
    try (KvServer member =
        start(
            "a",
            String.join(",", peers),
            "--listen-client-urls=" + String.join(",", clients),
            "--advertise-client-urls=" + String.join(",", clients),
            "--listen-client-http-urls=" + String.join(",", http),
            "--listen-metrics-urls=" + String.join(",", metrics))) {
      member.ready().get();
      for (int i = 0; i < clients.size(); i++) {
        if (!clients.get(i).endsWith(":0")) {
          put(clients.get(i));
          assertThat(get(http.get(i), "/version")).as(http.get(i)).contains("etcdserver");
          assertThat(get(metrics.get(i), "/livez")).as(metrics.get(i)).contains("200 OK");
          assertThat(get(peers.get(i), "/version")).as(peers.get(i)).contains("etcdserver");
        }
      }
    }
    assertThat(messages()).noneMatch(line -> line.contains("channel option"));
    assertThat(Stream.of(clients, http, metrics, peers).flatMap(List::stream))
        .filteredOn(url -> url.startsWith("unix"))
        .noneMatch(url -> Files.exists(Path.of(url.replaceFirst("unixs?://", ""))));
  }

  /** The first URL of each member leads nowhere. */
  @Test
  void membersTryEachPeerUrl() throws Exception {
    List<String> a = List.of(url("http://IP:PORT"), url("unixs:///DIR/FILE"));
    List<String> b =
        List.of(url("https://IP:PORT"), "unix://" + dir + "/absent", url("unix:///DIR/FILE"));
    try (KvServer first = start("a", String.join(",", a), "--listen-peer-urls=" + a.get(1));
        StoreClient client = StoreClient.of(first.channel())) {
      first.ready().get();
      var added =
          client
              .cluster()
              .memberAdd(MemberAddRequest.newBuilder().addAllPeerURLs(b.subList(0, 2)).build());
      var _ =
          client
              .cluster()
              .memberUpdate(
                  MemberUpdateRequest.newBuilder()
                      .setID(added.getMember().getID())
                      .addAllPeerURLs(b)
                      .build());
      try (KvServer second =
          start(
              "b",
              String.join(",", b),
              "--listen-peer-urls=" + b.get(2),
              "--initial-cluster-state=existing",
              "--initial-cluster=a=" + String.join(",a=", a) + ",b=" + String.join(",b=", b))) {
        second.ready().get();
        assertThat(client.put("k", "v").get()).isEqualTo(2);
      }
    }
  }

  @Test
  void peerPortServesHttpUnderItsRulesForTls() throws Exception {
    String peer = url("https://IP:PORT");
    try (KvServer member = start("a", peer, "--listen-peer-urls=http://127.0.0.1:0," + peer);
        StoreClient client = StoreClient.of(member.channel())) {
      member.ready().get();
      var header = client.status().getHeader();
      assertThat(get(peer, "/members"))
          .contains("X-Etcd-Cluster-Id: " + Long.toHexString(header.getClusterId()))
          .endsWith(
              "[{\"id\":%s,\"peerURLs\":[\"%s\"],\"name\":\"a\",\"clientURLs\":[\"http://127.0.0.1:0\"]}]\n"
                  .formatted(Long.toUnsignedString(header.getMemberId()), peer));
      assertThat(get(peer, "/health")).startsWith("HTTP/1.1 404");
      assertThat(get(peer, "/" + "long".repeat(3000))).isEmpty();
      assertThat(get(peer, "/members", SslContextBuilder.forClient())).isEmpty();
      assertThat(get(peer.replace("https", "http"), "/members")).doesNotContain("HTTP");

      assertThat(get(peer, "/raft/stream/message/1")).isEmpty();
      assertThat(messages())
          .anyMatch(line -> line.matches(".*runs etcd.*all members.*balsactl standby.*"));
    }
  }

  @Test
  void onlyStaleSocketFileIsReplaced() throws Exception {
    Path data = Files.writeString(dir.resolve("data"), "precious");
    assertThatThrownBy(() -> start("a", "unix://" + data)).hasMessageContaining("isn't a socket");
    assertThat(data).hasContent("precious");
    assertThatThrownBy(() -> start("a", "unix://" + "long".repeat(30)))
        .hasMessageContaining("shorter");

    Path socket = dir.resolve("my_client.sock");
    String flag = "--listen-client-urls=unix://" + socket;
    try (ServerSocketChannel other = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      other.bind(UnixDomainSocketAddress.of(socket));
      assertThatThrownBy(() -> start("a", "http://127.0.0.1:0", flag))
          .hasMessageContaining("in use");
    }
    assertThat(socket).exists();
    try (KvServer member = start("a", "http://127.0.0.1:0", flag)) {
      member.ready().get();
      put("unix:" + socket);
    }
  }

  private List<String> documentedUrls() throws Exception {
    String page = Files.readString(Path.of("../../docs/reference/flags.md"));
    String section = page.split("\n## URLs\n", 2)[1].split("\n## ", 2)[0];
    List<String> urls =
        Pattern.compile("`(\\w+://[^`]+)`")
            .matcher(section)
            .results()
            .map(form -> url(form.group(1)))
            .toList();
    assertThat(urls).isNotEmpty();
    return urls;
  }

  private String url(String form) {
    return form.replace("FILE", "NAME:PORT")
        .replace("NAME", "localhost")
        .replace("IP", FreePorts.HOST)
        .replace("PORT", Integer.toString(FreePorts.take()))
        .replace("///DIR", "//" + dir)
        .replace("//DIR", "//" + Path.of("").toAbsolutePath().relativize(dir));
  }

  private KvServer start(String name, String peerUrls, String... more) {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=" + name,
                "--data-dir=" + dir.resolve(name),
                "--listen-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=" + peerUrls,
                "--initial-advertise-peer-urls=" + peerUrls,
                "--cert-file=" + identity.certificate(),
                "--key-file=" + identity.key(),
                "--peer-cert-file=" + identity.certificate(),
                "--peer-key-file=" + identity.key(),
                "--peer-trusted-ca-file=" + authority.certificate(),
                "--peer-client-cert-auth"));
    flags.addAll(List.of(more));
    return KvServer.start(ServerConfig.of(Flags.parse(flags, new TreeMap<>())));
  }

  private List<String> messages() {
    synchronized (log) {
      return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
  }

  private void put(String url) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "put",
                "k",
                "v",
                "--dial-timeout=60s",
                "--command-timeout=60s",
                "--endpoints=" + url));
    if (MemberUrls.isTls(URI.create(url))) {
      command.add("--cacert=" + authority.certificate());
    }
    var _ = Ctl.expectSuccess(command.toArray(String[]::new));
  }

  private String get(String url, String path) throws Exception {
    return get(
        url,
        path,
        SslContextBuilder.forClient()
            .keyManager(identity.certificate().toFile(), identity.key().toFile()));
  }

  /** Returns all that the server sends until it closes the connection. */
  private String get(String url, String path, SslContextBuilder tls) throws Exception {
    // Build the TLS context before connecting. That is slow on a busy machine, and the peer port
    // closes a connection that stays silent.
    SslContext context = tls.trustManager(authority.certificate().toFile()).build();
    Response response = new Response();
    Channel channel =
        new Bootstrap()
            .group(loop)
            .channel(url.startsWith("unix") ? NioDomainSocketChannel.class : NioSocketChannel.class)
            .handler(response)
            .connect(MemberUrls.address(URI.create(url)))
            .sync()
            .channel();
    if (MemberUrls.isTls(URI.create(url))) {
      channel.pipeline().addFirst(context.newHandler(channel.alloc(), "localhost", 0));
    }
    String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    channel.writeAndFlush(Unpooled.copiedBuffer(request, StandardCharsets.UTF_8)).await();
    channel.closeFuture().sync();
    return response.text.toString();
  }

  private static final class Response extends SimpleChannelInboundHandler<ByteBuf> {
    final StringBuilder text = new StringBuilder();

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      text.append(bytes.toString(StandardCharsets.UTF_8));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable refusal) {
      var _ = context.close();
    }
  }
}
