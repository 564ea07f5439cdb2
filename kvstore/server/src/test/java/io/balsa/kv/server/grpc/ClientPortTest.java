package io.balsa.kv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.call.Fitness;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.http.HttpReply;
import io.balsa.kv.http.HttpRoutes;
import io.balsa.kv.http.VersionEndpoint;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ClientPortTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final ClientPort.Settings SETTINGS =
      new ClientPort.Settings(
          1024, 100, Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofSeconds(20));

  private static final ClientLimits LIMITS =
      ClientLimits.of(
          MemoryPlan.DEFAULT,
          1000,
          ClientMemory.of(MemoryPlan.DEFAULT, System::nanoTime),
          new TestMember(),
          Scheduler.ofThreads(new ManualRuntime(1), "test", 1),
          SETTINGS.messageBytesMax());

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private ReservedPort first;
  private ReservedPort second;
  private ClientPort port;
  private final ConnectionGate gate = new ConnectionGate();

  @BeforeEach
  void serve() {
    first = ReservedPort.bind(ANY_PORT, "clients", false);
    second = ReservedPort.bind(ANY_PORT, "clients", false);
    port =
        ClientPort.serve(
            List.of(first, second),
            SETTINGS,
            List.of(new CountingKv().bindService()),
            routes(),
            LIMITS,
            gate);
  }

  @AfterEach
  void close() {
    port.close();
  }

  @Test
  void grpcAndHttpShareEveryPort() throws Exception {
    for (ReservedPort socket : List.of(first, second)) {
      assertThat(rangeOn(socket).getCount()).isEqualTo(42);
      assertThat(get(socket, "/version").body())
          .isEqualTo("{\"etcdserver\":\"3.7.4\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\"}");
      assertThat(rangeOn(socket).getCount()).isEqualTo(42);
    }
  }

  @Test
  void unfitMemberLeavesTheRotationButCanBeAsked() throws Exception {
    ManagedChannel channel = channelTo(first);
    try (StoreClient own = StoreClient.builder(List.of(uri(first, "").toString())).build()) {
      awaitState(channel, ConnectivityState.READY);

      gate.onChange(Fitness.State.DISK_FULL);

      awaitState(channel, ConnectivityState.TRANSIENT_FAILURE);
      assertThat(own.kv().range(RangeRequest.getDefaultInstance()).getCount()).isEqualTo(42);
      assertThat(get(first, "/version").statusCode()).isEqualTo(200);
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void heldConnectionIsServedOnceTheMemberIsFit() throws Exception {
    gate.onChange(Fitness.State.STARTING);
    ManagedChannel channel = channelTo(first);
    try {
      var stub = KVGrpc.newFutureStub(channel);
      var patient = stub.range(RangeRequest.getDefaultInstance());
      var hasty =
          stub.withDeadlineAfter(Duration.ofMillis(500)).range(RangeRequest.getDefaultInstance());
      assertThatThrownBy(hasty::get).hasMessageContaining("DEADLINE_EXCEEDED");

      gate.onChange(Fitness.State.FIT);

      assertThat(patient.get().getCount()).isEqualTo(42);
    } finally {
      channel.shutdownNow();
    }
  }

  private static void awaitState(ManagedChannel channel, ConnectivityState wanted)
      throws InterruptedException {
    for (var state = channel.getState(true); state != wanted; state = channel.getState(true)) {
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      changed.await();
    }
  }

  @Test
  void otherMethodsAndUnknownPathsAreRejected() throws Exception {
    HttpRequest post =
        HttpRequest.newBuilder(uri(first, "/health"))
            .POST(HttpRequest.BodyPublishers.ofString("{}"))
            .build();
    assertThat(http.send(post, HttpResponse.BodyHandlers.ofString()).statusCode()).isEqualTo(405);
    assertThat(get(first, "/nothing").statusCode()).isEqualTo(404);
  }

  @Test
  void protocolIsDetectedFromSingleBytes() throws Exception {
    try (Socket socket = connect()) {
      for (byte b : "GET /health HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII)) {
        socket.getOutputStream().write(b);
        socket.getOutputStream().flush();
      }
      assertThat(readAll(socket)).startsWith("HTTP/1.1 200 OK").contains("\"health\":\"true\"");
    }
  }

  @Test
  void pipelinedRequestsAreAnsweredInOrder() throws Exception {
    try (Socket socket = connect()) {
      String requests =
          "GET /version HTTP/1.1\r\nHost: x\r\n\r\n"
              + "GET /health HTTP/1.1\r\nHost: x\r\n\r\n"
              + "GET /nothing HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(requests.getBytes(StandardCharsets.US_ASCII));
      assertThat(readAll(socket)).containsSubsequence("etcdserver", "health", "404");
    }
  }

  @Test
  void unknownProtocolIsClosed() throws Exception {
    try (Socket socket = connect()) {
      socket.getOutputStream().write(new byte[] {0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00});
      socket.getOutputStream().write("\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      assertThat(readAll(socket)).doesNotContain("200 OK");
    }
    assertThat(rangeOn(first).getCount()).isEqualTo(42);
  }

  @Test
  void missingServiceIsUnimplemented() throws Exception {
    ManagedChannel channel = channelTo(first);
    try {
      assertThatThrownBy(() ->
              ClusterGrpc.newBlockingStub(channel)
                  .memberList(MemberListRequest.getDefaultInstance()))
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNIMPLEMENTED));
    } finally {
      closeChannel(channel);
    }
  }

  @Test
  void tooLargeMessageIsRejected() throws Exception {
    ManagedChannel channel = channelTo(first);
    try {
      PutRequest huge =
          PutRequest.newBuilder()
              .setValue(com.google.protobuf.ByteString.copyFrom(new byte[600 * 1024]))
              .build();
      assertThatThrownBy(() -> KVGrpc.newBlockingStub(channel).put(huge))
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED));
    } finally {
      closeChannel(channel);
    }
  }

  @Test
  void portInUseIsRejectedWithAddress() {
    assertThatThrownBy(() -> ReservedPort.bind(first.address(), "clients", false))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(first.address().toString())
        .hasMessageEndingWith(": Address already in use");
  }

  @Test
  void portIsSharedIfAllProcessesAllowIt() {
    try (ReservedPort one = ReservedPort.bind(ANY_PORT, "clients", true);
        ReservedPort two = ReservedPort.bind(one.address(), "clients", true)) {
      assertThat(two.address()).isEqualTo(one.address());
      assertThatThrownBy(() -> ReservedPort.bind(one.address(), "clients", false))
          .isInstanceOf(StartupException.class);
    }
  }

  @Test
  void reservedPortQueuesConnections() throws Exception {
    ReservedPort early = ReservedPort.bind(ANY_PORT, "clients", false);
    try (Socket socket = new Socket(early.address().getAddress(), early.address().getPort())) {
      socket
          .getOutputStream()
          .write("GET /health HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      ClientPort late =
          ClientPort.serve(
              List.of(early), SETTINGS, List.of(), routes(), LIMITS, new ConnectionGate());
      try {
        assertThat(readAll(socket)).startsWith("HTTP/1.1 200 OK");
      } finally {
        late.close();
      }
    }
  }

  private static HttpRoutes routes() {
    return new HttpRoutes()
        .get("/version", new VersionEndpoint())
        .get(
            "/health",
            exchange ->
                exchange.respond(HttpReply.json(HttpResponseStatus.OK, "{\"health\":\"true\"}")));
  }

  private RangeResponse rangeOn(ReservedPort socket) throws InterruptedException {
    ManagedChannel channel = channelTo(socket);
    try {
      return KVGrpc.newBlockingStub(channel)
          .withDeadlineAfter(20, TimeUnit.SECONDS)
          .range(RangeRequest.getDefaultInstance());
    } finally {
      closeChannel(channel);
    }
  }

  private static ManagedChannel channelTo(ReservedPort socket) {
    return NettyChannelBuilder.forAddress(socket.address()).usePlaintext().build();
  }

  private static void closeChannel(ManagedChannel channel) throws InterruptedException {
    assertThat(channel.shutdownNow().awaitTermination(20, TimeUnit.SECONDS)).isTrue();
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(first.address().getAddress(), first.address().getPort());
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(20_000);
    return socket;
  }

  private static String readAll(Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    return new String(in.readAllBytes(), StandardCharsets.UTF_8);
  }

  private HttpResponse<String> get(ReservedPort socket, String path) throws Exception {
    return http.send(
        HttpRequest.newBuilder(uri(socket, path)).build(), HttpResponse.BodyHandlers.ofString());
  }

  private static URI uri(ReservedPort socket, String path) {
    return URI.create("http://127.0.0.1:" + socket.address().getPort() + path);
  }

  /** Responds to every range request with the same count. */
  private static final class CountingKv extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      observer.onNext(RangeResponse.newBuilder().setCount(42).build());
      observer.onCompleted();
    }
  }
}
