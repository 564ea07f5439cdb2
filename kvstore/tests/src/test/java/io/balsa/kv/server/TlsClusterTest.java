package io.balsa.kv.server;

import static io.balsa.kv.server.Jetcd.bytes;
import static io.balsa.kv.server.Jetcd.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import io.balsa.kv.api.KvError;
import io.balsa.kv.ctl.BalsaCtl;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.server.config.ClusterDiscovery;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.test.Prerequisite;
import io.etcd.jetcd.Client;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSocket;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A cluster of three members that require certificates from clients and from each other. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class TlsClusterTest {
  private Path dir;
  private CertificateAuthority authority;
  private Identity root;
  private Identity ada;
  private Cluster cluster;
  private final ListAppender<ILoggingEvent> certificateLog = new ListAppender<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    dir = folder;
    authority = new CertificateAuthority(dir.resolve("authority"), "authority");
    root = authority.issue("root", "CN=root,O=test");
    ada = authority.issue("ada", "CN=ada,O=test");
    Identity member = authority.issue("member", "CN=member,O=test");
    CertificateAuthority peerAuthority =
        new CertificateAuthority(dir.resolve("peer-authority"), "peer-authority");
    Identity peer = peerAuthority.issue("peer", "CN=peer,O=test");
    Logger logger = (Logger) LoggerFactory.getLogger(ReloadingTls.class);
    certificateLog.start();
    logger.addAppender(certificateLog);
    logger.setLevel(Level.INFO);
    cluster =
        TestClusters.start(
            dir,
            3,
            "--cert-file=" + member.certificate(),
            "--key-file=" + member.key(),
            "--client-cert-auth",
            "--trusted-ca-file=" + authority.certificate(),
            "--peer-cert-file=" + peer.certificate(),
            "--peer-key-file=" + peer.key(),
            "--peer-client-cert-auth",
            "--peer-trusted-ca-file=" + peerAuthority.certificate(),
            "--peer-cert-allowed-cn=peer");
    logger.setLevel(null);
    logger.detachAppender(certificateLog);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @AfterEach
  void disconnect() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private SslContext context(Identity client) throws Exception {
    return GrpcSslContexts.forClient()
        .trustManager(authority.certificate().toFile())
        .keyManager(client.certificate().toFile(), client.key().toFile())
        .build();
  }

  private AuthClient connect(int member, Identity client) throws Exception {
    return open(
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(member).clientPort())
            .sslContext(context(client)));
  }

  private AuthClient open(NettyChannelBuilder builder) {
    ManagedChannel channel = builder.build();
    channels.add(channel);
    return new AuthClient(channel);
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  private static RangeRequest get(String key) {
    return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  @Test
  void eachMemberLogsOnceWhatItsCertificatesAreFor() {
    assertThat(certificateLog.list)
        .extracting(
            event -> event.getFormattedMessage().replaceAll(" \\(serial.*?\\)|, valid.*", ""))
        .containsOnly(
            "using TLS certificate CN=member,O=test for clients",
            "using TLS certificate CN=peer,O=test for peers")
        .hasSize(2 * cluster.allMembers().size());
  }

  @Test
  void jetcdUsesAllMembers() throws Exception {
    try (Client client = jetcd()) {
      join(client.getKVClient().put(bytes("jetcd"), bytes("1")));
      assertThat(join(client.getKVClient().get(bytes("jetcd"))).getCount()).isEqualTo(1);
    }
  }

  private Client jetcd() throws Exception {
    return Client.builder().endpoints(clientUrls()).sslContext(context(ada)).build();
  }

  private String[] clientUrls() {
    return new String[] {
      cluster.member(0).clientUrl(), cluster.member(1).clientUrl(), cluster.member(2).clientUrl()
    };
  }

  @Test
  void commonNameIsTheUser() throws Exception {
    AuthClient admin = connect(0, root);
    var _ = admin.enableAuth();
    int follower = (cluster.awaitLeader().number() + 1) % 3;
    AuthClient user = connect(follower, ada);
    try {
      assertThat(user.kv().put(put("ada/1", "x")).hasHeader()).isTrue();
      assertDenied(KvError.PERMISSION_DENIED, () -> user.kv().put(put("secret", "x")));
      assertDenied(
          KvError.PERMISSION_DENIED,
          () -> connect(0, authority.issue("eve", "CN=eve,O=test")).kv().put(put("x", "")));
      assertJetcdAndEtcdctlActAsAda();
      // A token has priority over the certificate, even if it is invalid.
      assertThat(user.as("root").kv().put(put("secret", "x")).hasHeader()).isTrue();
      assertDenied(
          KvError.INVALID_AUTH_TOKEN, () -> user.withToken("invalid").kv().range(get("ada/1")));
      // The follower forwards these calls to the leader, together with the user.
      long lease =
          user.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
      assertThat(
              user.lease()
                  .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
                  .getGrantedTTL())
          .isEqualTo(600);
      // As in etcd, the JSON gateway ignores the certificate.
      assertThat(curl(0, ada, "/v3/kv/range", "-d", "{\"key\":\"YWRhLzE=\"}"))
          .contains(KvError.USER_EMPTY.text());
      // Deleting a user denies its open calls, although its certificate stays valid.
      RawCall held = new RawCall(user, "etcdserverpb.Maintenance/Status");
      assertThat(user.kv().range(get("ada/1")).hasHeader()).isTrue();
      user.as("root").auth().userDelete(AuthUserDeleteRequest.newBuilder().setName("ada").build());
      assertThat(held.send(Empty.getDefaultInstance()).halfClose().end().getDescription())
          .isEqualTo(KvError.PERMISSION_DENIED.text());
    } finally {
      assertThat(admin.auth().authDisable(AuthDisableRequest.getDefaultInstance()).hasHeader())
          .isTrue();
    }
  }

  private void assertJetcdAndEtcdctlActAsAda() throws Exception {
    try (Client client = jetcd()) {
      join(client.getKVClient().put(bytes("ada/2"), bytes("x")));
      assertDenied(
          KvError.PERMISSION_DENIED,
          () -> join(client.getKVClient().put(bytes("secret"), bytes("x"))));
    }
    if (Prerequisite.ETCD.isAvailable(Programs.onPath("etcdctl").isPresent())) {
      assertThat(etcdctl("put", "ada/3", "x").exit()).isZero();
      assertThat(etcdctl("put", "secret", "x").err()).contains(KvError.PERMISSION_DENIED.text());
    }
  }

  private static void assertDenied(KvError error, ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageContaining(error.text());
  }

  @Test
  void plaintextAndTlsShareTheSameAddress() throws Exception {
    AuthClient plaintext =
        open(
            NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(1).clientPort())
                .usePlaintext());
    assertThat(plaintext.kv().put(put("shared", "1")).hasHeader()).isTrue();
    assertThat(connect(1, ada).kv().range(get("shared")).getCount()).isEqualTo(1);
  }

  @Test
  void curlReadsProbesMetricsAndKeys() throws Exception {
    assertThat(curl(0, ada, "/health")).contains("\"health\":\"true\"");
    assertThat(curl(0, ada, "/version", "-i")).startsWith("HTTP/2 200");
    assertThat(curl(0, ada, "/version", "-i", "--http1.1")).startsWith("HTTP/1.1 200");
    assertThat(curl(0, ada, "/metrics")).contains("etcd_server_has_leader");
    assertThat(curl(0, ada, "/v3/kv/put", "-d", "{\"key\":\"Y3VybA==\"}")).contains("revision");
  }

  /** Browsers add the user's certificate to the requests of every page. */
  @Test
  void pageOfOtherSiteCannotUseCertificateOfBrowser() throws Exception {
    String forged = cluster.member(0).clientUrl().replace("https:", "http:");
    for (String origin : List.of("https://other", forged)) {
      String[] put = {"-d", "{\"key\":\"Y3VybA==\"}", "-H", "Origin: " + origin};
      assertThat(curl(0, ada, "/v3/kv/put", put)).contains("'" + origin + "' isn't in --cors");
    }
  }

  private String curl(int member, Identity client, String path, String... options)
      throws Exception {
    Prerequisite.CURL.assume(Programs.onPath("curl").isPresent());
    List<String> command =
        new ArrayList<>(
            List.of(
                "curl",
                "-sS",
                "--max-time",
                "30",
                "--cacert",
                authority.certificate().toString(),
                "--cert",
                client.certificate().toString(),
                "--key",
                client.key().toString()));
    command.addAll(Arrays.asList(options));
    command.add(cluster.member(member).clientUrl() + path);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  @Test
  void etcdctlUsesAllMembers() throws Exception {
    Prerequisite.ETCD.assume(Programs.onPath("etcdctl").isPresent());
    EtcdctlProcess.Output output = etcdctl("endpoint", "health");
    assertThat(output.exit()).as("%s", output).isZero();
  }

  private EtcdctlProcess.Output etcdctl(String... command) throws Exception {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--endpoints=" + String.join(",", clientUrls()),
                "--cacert=" + authority.certificate(),
                "--cert=" + ada.certificate(),
                "--key=" + ada.key()));
    arguments.addAll(Arrays.asList(command));
    return EtcdctlProcess.run(dir, arguments.toArray(String[]::new));
  }

  @Test
  void balsactlSavesSnapshot() {
    StringWriter output = new StringWriter();
    PrintWriter printer = new PrintWriter(output, true);
    String endpoint = "--endpoints=" + cluster.member(0).clientUrl();
    String[] save = {"snapshot", "save", dir.resolve("saved").toString(), endpoint};
    List<String> secured = new ArrayList<>(Arrays.asList(save));
    secured.addAll(
        List.of(
            "--cacert=" + authority.certificate(),
            "--cert=" + ada.certificate(),
            "--key=" + ada.key()));
    assertThat(BalsaCtl.execute(printer, printer, secured.toArray(String[]::new)))
        .as("%s", output)
        .isZero();
  }

  @Test
  void clusterIsRegistryForDiscovery() throws Exception {
    String size = "/_etcd/registry/secure/_config/size";
    assertThat(connect(0, ada).kv().put(put(size, "1")).hasHeader()).isTrue();
    ServerConfig config =
        ServerConfig.of(
            Flags.parse(
                List.of(
                    "--name=a",
                    "--discovery-token=secure",
                    "--discovery-endpoints=" + cluster.member(0).clientUrl(),
                    "--discovery-cacert=" + authority.certificate(),
                    "--discovery-cert=" + ada.certificate(),
                    "--discovery-key=" + ada.key()),
                new TreeMap<>()));
    List<URI> peerUrls = config.urls().advertisePeer();
    assertThat(
            config
                .discovery()
                .orElseThrow()
                .discover(new ClusterDiscovery.Self("a", peerUrls, "token"))
                .peerUrls())
        .isEqualTo(Map.of("a", peerUrls));
  }

  @Test
  void clientOfUnknownAuthorityIsRejectedWithReason() throws Exception {
    Identity stranger =
        new CertificateAuthority(dir.resolve("strange-authority"), "strange-authority")
            .issue("stranger", "CN=stranger,O=test");
    Logger logger = (Logger) LoggerFactory.getLogger("io.balsa.kv.server.port");
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    try {
      AuthClient client = connect(0, stranger);
      assertThatThrownBy(() -> client.kv().range(get("x")))
          .isInstanceOf(StatusRuntimeException.class);
      cluster.await(
          () -> contains(lines, "rejected a TLS connection", "no certificate from the CAs"));
    } finally {
      logger.detachAppender(lines);
    }
  }

  private static boolean contains(ListAppender<ILoggingEvent> lines, String... parts) {
    synchronized (lines) { // The appender's own lock.
      return lines.list.stream()
          .map(ILoggingEvent::getFormattedMessage)
          .anyMatch(line -> Arrays.stream(parts).allMatch(line::contains));
    }
  }

  @Test
  void renewedCertificateIsUsedWithoutFailedRequest() throws Exception {
    X509Certificate before = certificateOf(0);
    List<AuthClient> clients = List.of(connect(0, ada), connect(1, ada), connect(2, ada));
    var _ = authority.issue("member", "CN=member,O=test");
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    int requests = 0;
    do {
      assertThat(System.nanoTime()).as("the new certificate is used").isLessThan(deadline);
      for (AuthClient client : clients) {
        assertThat(client.kv().put(put("renewal", "" + requests++)).hasHeader()).isTrue();
      }
    } while (certificateOf(0).equals(before));
    assertThat(clients.get(0).kv().range(get("renewal")).getKvs(0).getVersion())
        .isEqualTo(requests);
  }

  /** Returns the certificate that a member presents to a new connection. */
  private X509Certificate certificateOf(int member) throws Exception {
    SslContext context =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(authority.certificate().toFile())
            .keyManager(ada.certificate().toFile(), ada.key().toFile())
            .build();
    try (SSLSocket socket =
        (SSLSocket)
            ((JdkSslContext) context)
                .context()
                .getSocketFactory()
                .createSocket("127.0.0.1", cluster.member(member).clientPort())) {
      socket.startHandshake();
      return (X509Certificate) socket.getSession().getPeerCertificates()[0];
    }
  }
}
