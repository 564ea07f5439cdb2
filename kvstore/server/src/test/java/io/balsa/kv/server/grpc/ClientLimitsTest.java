package io.balsa.kv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.Closer;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.http.HttpRoutes;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.MemoryPool.Account;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.ConnectionLimit;
import io.balsa.kv.server.port.ListenerTls;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.grpc.ManagedChannel;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Clients that exceed a limit don't affect others. All frames are valid or harmless to other software. Faulty clients use
 * plaintext, and the well-behaved one uses TLS on the same port.
 */
@Timeout(60)
@Tag("slow")
final class ClientLimitsTest {
  private static final int MIB = 1 << 20;
  private static final int CANCELLATIONS_MAX = 1000;
  private static final int REFUSED_STREAM = 7;
  private static final String RANGE = "/etcdserverpb.KV/Range";
  private static final String PUT = "/etcdserverpb.KV/Put";

  private final MemoryBudget responses = new MemoryBudget(8 * MIB);
  private final MemoryBudget requests = new MemoryBudget(8 * MIB);
  private final ClientRejections rejections = new ClientRejections(System::nanoTime);
  private final ClientMemory memory =
      new ClientMemory(
          responses, requests, MemoryBudget.UNLIMITED, ClientMemory.UNLIMITED.pool(), rejections);
  private final ClientLimits limits =
      new ClientLimits(
          memory,
          Scheduler.ofThreads(new ManualRuntime(1), "test", 1),
          3 * MIB,
          new ConnectionLimit(3, 2, memory.pool().connections(), memory, new TestMember()),
          new ConnectionLimit(3, 2, memory.pool().connections(), memory, new TestMember()),
          Account.fixed(3 * MemoryPlan.CALL_BYTES),
          CANCELLATIONS_MAX,
          Duration.ofMillis(50));
  private final ReservedPort socket = bind();
  private ClientPort port;
  private ManagedChannel channel;

  @BeforeEach
  void open() throws Exception {
    X509Bundle certificate =
        new CertificateBuilder()
            .subject("CN=member")
            .addSanIpAddress("127.0.0.1")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    SslContext tls =
        GrpcSslContexts.configure(SslContextBuilder.forServer(certificate.toKeyManagerFactory()))
            .build();
    record Fixed(SslContext server, SslContext client) implements TlsContexts {}
    socket.useTls(new ListenerTls(new Fixed(tls, tls), true));
    port = serve(socket, Duration.ofNanos(1));
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", socket.address().getPort())
            .sslContext(
                GrpcSslContexts.forClient().trustManager(certificate.getCertificate()).build())
            .build();
  }

  private static ReservedPort bind() {
    return ReservedPort.bind(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "clients", false);
  }

  private ClientPort serve(ReservedPort listener, Duration keepAliveMinTime) {
    return ClientPort.serve(
        List.of(listener),
        new ClientPort.Settings(
            2 * MIB, 100, keepAliveMinTime, Duration.ofHours(2), Duration.ofSeconds(20)),
        List.of(new Kv().bindService(), deafWatches()),
        new HttpRoutes(),
        limits,
        new ConnectionGate());
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    port.close();
  }

  private void assertOthersAreServed() {
    RangeResponse response =
        KVGrpc.newBlockingStub(channel)
            .withWaitForReady()
            .withDeadlineAfter(20, TimeUnit.SECONDS)
            .range(RangeRequest.getDefaultInstance());
    assertThat(response.getCount()).isEqualTo(1);
  }

  private long rejected(Reason reason) {
    return rejections.counts().getOrDefault(reason, 0L);
  }

  @Test
  void allPortsTogetherUseOnlyTheirFileDescriptors() {
    int threads = Math.min(32, Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
    ClientLimits few =
        ClientLimits.of(
            MemoryPlan.DEFAULT,
            256 + 3 * threads,
            limits.memory(),
            new TestMember(),
            limits.scheduler(),
            MIB);
    assertThat(few.connections().connectionsMax()).isEqualTo(256 - 3 * 8);
    assertThat(few.forMonitoring().connections().connectionsMax()).isEqualTo(8);
  }

  @Test
  void idleClientMayPing() throws Exception {
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      ping(client, 20);
    }
  }

  @Test
  void clientThatPingsTooOftenIsDisconnected() throws Exception {
    ReservedPort other = bind();
    ClientPort strict = serve(other, Duration.ofHours(1));
    try (RawHttp2Client client = new RawHttp2Client(other.address())) {
      for (int i = 0; i < 10; i++) {
        client.send(RawHttp2Client.PING, 0, 0, new byte[8]);
      }
      client.flush();
      byte[] goAway = client.next(RawHttp2Client.GOAWAY).payload();
      assertThat(new String(goAway, 8, 14, StandardCharsets.US_ASCII)).isEqualTo("too_many_pings");
    } finally {
      strict.close();
    }
  }

  @Test
  void callsAndConnectionsAreLimited() throws Exception {
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      for (int stream = 1; stream <= 9; stream += 2) {
        client.startCall(stream, RANGE);
      }
      client.flush();
      RawHttp2Client.Frame refusal = client.next(RawHttp2Client.RST_STREAM);
      assertThat(refusal.stream()).isEqualTo(9);
      assertThat(refusal.errorCode()).isEqualTo(REFUSED_STREAM);
      assertThat(rejected(Reason.TOO_MANY_CALLS)).isEqualTo(1);
      try (RawHttp2Client second = new RawHttp2Client(socket.address());
          RawHttp2Client third = new RawHttp2Client(socket.address())) {
        second.next(RawHttp2Client.SETTINGS);
        third.next(RawHttp2Client.SETTINGS);
        try (Socket fourth = connect(socket)) {
          assertThat(answers(fourth, "POST")).isFalse();
        }
      }
      assertThat(rejected(Reason.TOO_MANY_CONNECTIONS)).isEqualTo(1);
    }
    assertOthersAreServed();
  }

  @Test
  void connectionBeyondTheLimitGetsPagesButIsNeverReadyForGrpc() throws IOException {
    try (Closer clients = occupyConnections()) {
      try (RawHttp2Client probe = new RawHttp2Client(socket.address());
          RawHttp2Client grpc = new RawHttp2Client(socket.address())) {
        probe.startCall(1, PUT);
        probe.startRequest(3, "GET", "/", "text/plain");
        probe.send(RawHttp2Client.DATA, RawHttp2Client.END_STREAM, 3, new byte[0]);
        probe.flush();

        assertThat(probe.next(RawHttp2Client.RST_STREAM).errorCode()).isEqualTo(REFUSED_STREAM);
        assertThat(probe.next(RawHttp2Client.HEADERS).stream()).isEqualTo(3);
        assertThatThrownBy(() -> grpc.next(RawHttp2Client.SETTINGS))
            .isInstanceOf(EOFException.class);
      }
    }
  }

  @Test
  void writeBeyondTheLimitOfConnectionsIsNotSent() throws IOException {
    String endpoint = "127.0.0.1:" + socket.address().getPort();
    try (Closer clients = occupyConnections();
        StoreClient late = StoreClient.builder(List.of(endpoint)).build()) {
      assertThatThrownBy(() -> late.put("k", "v").join())
          .matches(failure -> !StoreErrors.isOutcomeUnknown(failure));
    }
  }

  @Test
  void crowdBeyondTheLimitDoesNotEvictASlowProbe() throws IOException {
    ReservedPort other = bind();
    Duration hour = Duration.ofHours(1);
    ClientPort.Settings settings =
        new ClientPort.Settings(MIB, 100, Duration.ofNanos(1), hour, hour);
    try (ClientPort oneLoop =
            ClientPort.serveHttp(List.of(other), settings, new HttpRoutes(), limits);
        RawHttp2Client admitted = new RawHttp2Client(other.address());
        Socket second = connect(other);
        Socket third = connect(other);
        Socket probe = connect(other);
        Closer crowd = Closer.create()) {
      for (int i = 0; i < 5; i++) {
        crowd.register(new RawHttp2Client(other.address())::close);
        // Let the server read the new client's preface: each ping takes one iteration of its event
        // loop.
        ping(admitted, 10);
      }

      assertThat(answers(probe, "GET")).isTrue();
    }
  }

  private static void ping(RawHttp2Client client, int times) throws IOException {
    for (int i = 0; i < times; i++) {
      client.send(RawHttp2Client.PING, 0, 0, new byte[8]);
      client.flush();
      assertThat(client.next(RawHttp2Client.PING).flags()).isEqualTo(1);
    }
  }

  private Closer occupyConnections() throws IOException {
    Closer clients = Closer.create();
    for (int i = 0; i < 3; i++) {
      clients.register(connect(socket));
    }
    return clients;
  }

  @Test
  void firstCallOfAConnectionIsServedAtTheLimitOfCalls() {
    assertThat(limits.calls().tryTake(limits.calls().bytesMax())).isTrue();

    assertOthersAreServed();
  }

  private static Socket connect(ReservedPort listener) throws IOException {
    Socket client = new Socket(listener.address().getAddress(), listener.address().getPort());
    client.setSoTimeout(20_000);
    return client;
  }

  private static boolean answers(Socket client, String method) throws IOException {
    try {
      client
          .getOutputStream()
          .write((method + " / HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
      return client.getInputStream().read() >= 0;
    } catch (SocketException reset) {
      return false;
    }
  }

  @Test
  void separateHttpPortHasTheSameLimits() throws Exception {
    ReservedPort httpSocket = bind();
    ReservedPort metricsSocket = bind();
    HttpRoutes routes = new HttpRoutes();
    Duration hour = Duration.ofHours(1);
    ClientPort.Settings settings = new ClientPort.Settings(MIB, 100, hour, hour, hour);
    ClientPort http = ClientPort.serveHttp(List.of(httpSocket), settings, routes, limits);
    ClientPort metrics =
        ClientPort.serveHttp(List.of(metricsSocket), settings, routes, limits.forMonitoring());
    assertThat(requests.open().tryExtend(6 * MIB)).isTrue();
    try (Socket upload = connect(httpSocket);
        RawHttp2Client second = new RawHttp2Client(socket.address());
        RawHttp2Client third = new RawHttp2Client(socket.address())) {
      second.next(RawHttp2Client.SETTINGS);
      third.next(RawHttp2Client.SETTINGS);
      String head = "POST / HTTP/1.1\r\nHost: member\r\nContent-Length: " + MIB + "\r\n\r\n";
      upload.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
      upload.getOutputStream().write(new byte[MIB / 4]);
      while (requests.waiting() == 0) {
        Thread.onSpinWait();
      }
      try (Socket fourth = connect(httpSocket);
          Socket monitoring = connect(metricsSocket)) {
        assertThat(answers(fourth, "POST")).isFalse();
        assertThat(answers(monitoring, "POST")).isTrue();
      }
    } finally {
      http.close();
      metrics.close();
    }
  }

  @Test
  void clientThatCancelsTooManyCallsIsDisconnected() throws Exception {
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      int stream = 1;
      try {
        for (int i = 0; i <= CANCELLATIONS_MAX; i++) {
          client.startCall(stream, RANGE);
          client.send(RawHttp2Client.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
          stream += 2;
        }
        client.flush();
        client.next(RawHttp2Client.GOAWAY);
      } catch (SocketException disconnected) {
        assertThat(stream).isGreaterThan(CANCELLATIONS_MAX);
      }
    }
    assertOthersAreServed();
  }

  @Test
  void invalidFramesEndOnlyTheirConnection() throws Exception {
    byte[] invalid = new byte[100];
    java.util.Arrays.fill(invalid, (byte) 0xff);
    for (int type : new int[] {RawHttp2Client.HEADERS, RawHttp2Client.SETTINGS}) {
      try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
        client.send(type, 0xff, 1, invalid);
        client.flush();
        assertThat(client.next(RawHttp2Client.GOAWAY).payload()).isNotEmpty();
      }
    }
    assertOthersAreServed();
  }

  @Test
  void largeRequestWaitsForMemoryWithoutDelayingSmallOnes() throws Exception {
    MemoryBudget.Reservation other = requests.open();
    assertThat(other.tryExtend(6 * MIB)).isTrue();
    PutRequest large =
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[3 * MIB / 2])).build();
    ListenableFuture<PutResponse> put = KVGrpc.newFutureStub(channel).put(large);
    while (requests.waiting() == 0) {
      Thread.onSpinWait();
    }
    assertOthersAreServed();
    assertThat(put.isDone()).isFalse();
    other.close();
    assertThat(put.get(20, TimeUnit.SECONDS).getHeader().getRevision()).isEqualTo(3 * MIB / 2);
    while (requests.used() > 0) {
      Thread.onSpinWait(); // The call ends shortly after the client has received its response.
    }
  }

  @Test
  void windowOpensForAWholeRequestOnceItHasMemory() throws Exception {
    MemoryBudget.Reservation other = requests.open();
    other.set(6 * MIB);
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      client.startCall(1, PUT);
      client.send(RawHttp2Client.DATA, 0, 1, new byte[] {0, 0, 0x10, 0, 0}); // 1 MiB follows.
      ping(client, 1); // Would skip an early update.
      other.close();

      assertThat(client.nextWindowUpdate(1)).isEqualTo(MIB + 5);
      for (int sent = 0; sent < MIB; sent += MIB / 64) {
        client.send(RawHttp2Client.DATA, 0, 1, new byte[MIB / 64]);
      }
      client.flush();
      for (int granted = 0; granted < 3 * MIB / 2; ) {
        granted += client.nextWindowUpdate(0); // The connection's window has grown, too.
      }
    }
  }

  @Test
  void streamWithAnUnreadLargeMessageMayNotWaitForMoreMemory() throws Exception {
    requests.open().set(4 * MIB);
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      client.startCall(1, "/etcdserverpb.Watch/Watch");
      client.send(RawHttp2Client.DATA, 0, 1, new byte[] {0, 0, 4, 0, 0}); // 256 KiB follow.
      for (int i = 0; i < 16; i++) {
        client.send(RawHttp2Client.DATA, 0, 1, new byte[16 << 10]);
      }
      client.send(RawHttp2Client.DATA, 0, 1, new byte[] {0, 0, 0x10, 0, 0});
      client.flush();

      assertThat(client.next(RawHttp2Client.RST_STREAM).errorCode()).isEqualTo(REFUSED_STREAM);
    }
    assertThat(rejected(Reason.TOO_MANY_LARGE_REQUESTS)).isEqualTo(1);
  }

  @Test
  void callWithSlowRequestIsCancelledWhileOthersWait() throws Exception {
    MemoryBudget.Reservation waiting = requests.open();
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      client.startCall(1, PUT);
      client.send(RawHttp2Client.DATA, 0, 1, new byte[] {0, 0, 0x10, 0, 0}); // 1 MiB follows.
      client.flush();
      while (requests.used() == 0) {
        Thread.onSpinWait();
      }
      var granted = waiting.exchange(6 * MIB);
      assertThat(client.next(RawHttp2Client.RST_STREAM).stream()).isEqualTo(1);
      granted.get(20, TimeUnit.SECONDS);
    }
    assertThat(rejected(Reason.SLOW_REQUEST)).isEqualTo(1);
  }

  @Test
  void requestInTinyFramesIsRefused() throws Exception {
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      client.startCall(1, PUT);
      client.send(RawHttp2Client.DATA, 0, 1, new byte[] {0, 0, 0, 1, 0}); // 256 bytes follow.
      for (int i = 0; i < 100; i++) {
        client.send(RawHttp2Client.DATA, 0, 1, new byte[1]);
      }
      client.flush();

      assertThat(client.next(RawHttp2Client.RST_STREAM).errorCode()).isEqualTo(REFUSED_STREAM);
    }
  }

  @Test
  void answeredCallIsClosedEvenIfItsClientKeepsItOpen() throws Exception {
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      client.startCall(1, "/etcdserverpb.KV/Unknown");
      client.flush();

      assertThat(client.next(RawHttp2Client.RST_STREAM).errorCode()).isZero();
    }
  }

  @Test
  void callWithoutEndIsCancelledWhileOthersWait() throws Exception {
    byte[] value = new byte[20_000];
    byte[] put = PutRequest.newBuilder().setValue(ByteString.copyFrom(value)).build().toByteArray();
    MemoryBudget.Reservation waiting = requests.open();
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      client.startCall(1, PUT);
      byte[] length = {0, 0, 0, (byte) (put.length >> 8), (byte) put.length};
      client.send(RawHttp2Client.DATA, 0, 1, length);
      client.send(RawHttp2Client.DATA, 0, 1, java.util.Arrays.copyOf(put, 10_000));
      client.send(RawHttp2Client.DATA, 0, 1, java.util.Arrays.copyOfRange(put, 10_000, put.length));
      client.flush();
      while (requests.used() == 0) {
        Thread.onSpinWait();
      }
      var granted = waiting.exchange(6 * MIB);
      assertThat(client.next(RawHttp2Client.RST_STREAM).stream()).isEqualTo(1);
      granted.get(20, TimeUnit.SECONDS);
    }
    assertThat(rejected(Reason.SLOW_REQUEST)).isEqualTo(1);
  }

  @Test
  void callWithUnreadResponseIsCancelledWhileOthersWait() throws Exception {
    assertThat(responses.open().tryExtend(6 * MIB)).isTrue();
    try (RawHttp2Client client = new RawHttp2Client(socket.address())) {
      client.startCall(1, RANGE);
      // An empty message. The response is larger than the client's flow-control window.
      client.send(RawHttp2Client.DATA, RawHttp2Client.END_STREAM, 1, new byte[5]);
      client.flush();
      assertThat(client.next(RawHttp2Client.RST_STREAM).stream()).isEqualTo(1);
    }
    assertThat(rejected(Reason.SLOW_RESPONSE)).isEqualTo(1);
    assertOthersAreServed();
  }

  /** A service that never asks for a request. */
  private static ServerServiceDefinition deafWatches() {
    return ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
        .addMethod(WatchGrpc.getWatchMethod(), (call, headers) -> new ServerCall.Listener<>() {})
        .build();
  }

  /** Responds with 256 KiB to a range request, and with the size of the value to a put. */
  private static final class Kv extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      KeyValue.Builder kv = KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[MIB / 4]));
      observer.onNext(RangeResponse.newBuilder().setCount(1).addKvs(kv).build());
      observer.onCompleted();
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      PutResponse.Builder response = PutResponse.newBuilder();
      response.getHeaderBuilder().setRevision(request.getValue().size());
      observer.onNext(response.build());
      observer.onCompleted();
    }
  }
}
