package io.balsa.kv.daemon;

import com.google.protobuf.ByteString;
import io.balsa.kv.daemon.log.LogFlags;
import io.balsa.kv.daemon.log.LogSetup;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.server.KvServer;
import io.balsa.kv.server.MemberComponents;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The training run of {@code balsa-archive}. The JVM records the classes that this program loads. First, a member
 * without TLS starts, serves each kind of call and restarts. Then, three members with TLS do the same as a cluster.
 * Arguments: an empty directory for the members, the temporary directory of RocksDB's native library, and a directory
 * for copies of all native libraries.
 */
final class ClassArchiveTraining {
  private static final int MEMBERS = 3;
  private static final ByteString KEY = ByteString.copyFromUtf8("training");
  private static final ByteString END = ByteString.copyFromUtf8("u");

  private final Path dir;
  private final List<Integer> ports;

  private ClassArchiveTraining(Path dir) throws IOException {
    this.dir = dir;
    this.ports = freePorts();
  }

  public static void main(String[] args) throws Exception {
    BalsaMain.run(List.of("--version"), MemberComponents.DEFAULT);
    LogSetup.use(LogFlags.parse(Flags.parse(List.of(), new TreeMap<>())));
    ClassArchiveTraining training = new ClassArchiveTraining(Path.of(args[0]));
    training.runCluster(training.runAlone());
    Path libraries = Path.of(args[2]);
    copyFiles(Path.of(args[1]), libraries);
    copyLibrary("netty_transport_native_epoll_" + PlatformDependent.normalizedArch(), libraries);
    copyLibrary("netty_tcnative_linux_" + PlatformDependent.normalizedArch(), libraries);
    // Without this call, library threads would delay the exit by a few seconds.
    System.exit(0);
  }

  /** Runs a member without TLS. Returns the directory of a certificate that this member has generated. */
  private Path runAlone() throws Exception {
    Path data = dir.resolve("alone");
    String url = "http://127.0.0.1:" + ports.get(0);
    String peerUrl = "http://127.0.0.1:" + ports.get(1);
    List<String> flags =
        List.of(
            "--data-dir=" + data,
            "--auto-tls",
            "--listen-client-urls=" + url + ",https://127.0.0.1:" + ports.get(2),
            "--advertise-client-urls=" + url,
            "--listen-peer-urls=" + peerUrl,
            "--initial-advertise-peer-urls=" + peerUrl,
            "--initial-cluster=default=" + peerUrl);
    for (int start = 0; start < 2; start++) {
      try (KvServer member = start(flags)) {
        awaitReady(member);
        call(NettyChannelBuilder.forAddress("127.0.0.1", ports.get(0)).usePlaintext().build());
        callHttp(url + "/health", "");
        callHttp(url + "/metrics", "");
        callHttp(url + "/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"YQ==\"}");
        callHttp(url + "/v3/kv/range", "{\"key\":\"YQ==\"}");
      }
    }
    return data.resolve("fixtures").resolve("client");
  }

  private void runCluster(Path certificate) throws Exception {
    Path chain = certificate.resolve("cert.pem");
    Path key = certificate.resolve("key.pem");
    String initialCluster =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> "m" + i + "=" + peerUrl(i))
            .collect(Collectors.joining(","));
    List<KvServer> members = new ArrayList<>();
    try {
      for (int i = 0; i < MEMBERS; i++) {
        members.add(
            start(
                List.of(
                    "--name=m" + i,
                    "--data-dir=" + dir.resolve("m" + i),
                    "--listen-client-urls=" + clientUrl(i),
                    "--advertise-client-urls=" + clientUrl(i),
                    "--listen-peer-urls=" + peerUrl(i),
                    "--initial-advertise-peer-urls=" + peerUrl(i),
                    "--initial-cluster=" + initialCluster,
                    "--cert-file=" + chain,
                    "--key-file=" + key,
                    "--trusted-ca-file=" + chain,
                    "--client-cert-auth",
                    "--peer-cert-file=" + chain,
                    "--peer-key-file=" + key,
                    "--peer-trusted-ca-file=" + chain,
                    "--peer-client-cert-auth",
                    // Prevents timeouts on a busy build machine.
                    "--heartbeat-interval=200",
                    "--election-timeout=2000")));
      }
      ReloadingTls tls =
          ReloadingTls.load(
              TlsSettings.builder()
                  .certificate(chain, key)
                  .trustedAuthorities(chain)
                  .applicationProtocols(List.of("h2"))
                  .build());
      for (int i = 0; i < MEMBERS; i++) {
        awaitReady(members.get(i));
        call(
            NettyChannelBuilder.forAddress("127.0.0.1", ports.get(i))
                .sslContext(tls.client())
                .build());
      }
    } finally {
      members.forEach(KvServer::close);
    }
  }

  private static KvServer start(List<String> flags) {
    return KvServer.start(ServerConfig.of(Flags.parse(flags, new TreeMap<>())));
  }

  private static void awaitReady(KvServer member) throws Exception {
    member.ready().get(1, TimeUnit.MINUTES);
  }

  /** Sends a GET request, or a POST request if there is a body. */
  private static void callHttp(String url, String body) throws IOException {
    var connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
    if (!body.isEmpty()) {
      connection.setDoOutput(true);
      connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
    }
    connection.getInputStream().readAllBytes();
    connection.disconnect();
  }

  /** Sends one call of each kind and closes the channel. */
  private static void call(ManagedChannel channel) throws InterruptedException {
    try {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      long lease =
          LeaseGrpc.newBlockingStub(channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build())
              .getID();
      PutRequest put = PutRequest.newBuilder().setKey(KEY).setValue(KEY).setLease(lease).build();
      CountDownLatch event = watch(channel);
      kv.put(put);
      kv.txn(TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)).build());
      kv.range(RangeRequest.newBuilder().setKey(KEY).build());
      kv.range(RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build());
      kv.range(RangeRequest.newBuilder().setKey(KEY).setRangeEnd(END).build());
      kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build());
      if (!event.await(1, TimeUnit.MINUTES)) {
        throw new IllegalStateException("the watch has received no event");
      }
    } finally {
      channel.shutdownNow();
    }
  }

  /** Watches the key from its first revision on. Returns a latch that opens with the first event. */
  private static CountDownLatch watch(ManagedChannel channel) {
    CountDownLatch event = new CountDownLatch(1);
    ClientCall<WatchRequest, WatchResponse> call =
        channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(WatchResponse response) {
            if (response.getEventsCount() > 0) {
              event.countDown();
            }
          }
        },
        new Metadata());
    call.request(Integer.MAX_VALUE);
    WatchRequest.Builder request = WatchRequest.newBuilder();
    request
        .getCreateRequestBuilder()
        .setKey(KEY)
        .setRangeEnd(END)
        .setStartRevision(1)
        .setPrevKv(true);
    call.sendMessage(request.build());
    return event;
  }

  private static void copyFiles(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  /** Copies one of Netty's native libraries. Does nothing if there is none for this platform. */
  private static void copyLibrary(String name, Path to) throws IOException {
    String file = System.mapLibraryName(name);
    try (InputStream library =
        ClassArchiveTraining.class.getResourceAsStream("/META-INF/native/" + file)) {
      if (library != null) {
        Files.copy(library, to.resolve(file));
      }
    }
  }

  private String clientUrl(int i) {
    return "https://127.0.0.1:" + ports.get(i);
  }

  private String peerUrl(int i) {
    return "https://127.0.0.1:" + ports.get(MEMBERS + i);
  }

  private static List<Integer> freePorts() throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    for (int i = 0; i < 2 * MEMBERS; i++) {
      sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    }
    List<Integer> free = sockets.stream().map(ServerSocket::getLocalPort).toList();
    for (ServerSocket socket : sockets) {
      socket.close();
    }
    return free;
  }
}
