package io.balsa.kv.server.grpc;

import static io.balsa.kv.server.grpc.RawHttp2Client.DATA;
import static io.balsa.kv.server.grpc.RawHttp2Client.END_STREAM;
import static io.balsa.kv.server.grpc.RawHttp2Client.HEADERS;
import static io.balsa.kv.server.grpc.RawHttp2Client.RST_STREAM;
import static io.balsa.kv.server.grpc.RawHttp2Client.WINDOW_UPDATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.call.EncodedRequest;
import io.balsa.kv.call.Fitness;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.http.HttpExchange;
import io.balsa.kv.http.HttpReply;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.MemoryPool.Account;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.ConnectionLimit;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Plain HTTP requests on a connection that also carries gRPC calls. */
@Timeout(60)
final class HttpOverHttp2Test {

  private static final int FRAME_BYTES = 16 << 10;

  /** The memory budget for requests, sized so that only one request may wait for memory. */
  private final MemoryBudget requests = new MemoryBudget(ClientLimits.FLOW_CONTROL_WINDOW_BYTES);

  private final BlockingQueue<HttpExchange> exchanges = new LinkedBlockingQueue<>();
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
  private ClientPort port;
  private RawHttp2Client client;

  @BeforeEach
  void connect() throws Exception {
    ClientRejections rejections = new ClientRejections(System::nanoTime);
    MemoryBudget any = MemoryBudget.UNLIMITED;
    ConnectionLimit connections =
        new ConnectionLimit(
            1,
            1,
            ClientMemory.UNLIMITED.pool().connections(),
            ClientMemory.UNLIMITED,
            new TestMember());
    Duration hour = Duration.ofHours(1);
    ClientLimits limits =
        new ClientLimits(
            new ClientMemory(any, requests, any, ClientMemory.UNLIMITED.pool(), rejections),
            Scheduler.ofThreads(new ManualRuntime(1), "test", 1),
            1 << 20,
            connections,
            connections,
            Account.fixed(MemoryPlan.CALL_BYTES),
            100,
            hour);
    ReservedPort socket =
        ReservedPort.bind(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "clients", false);
    ClientPort.Settings settings =
        new ClientPort.Settings(1 << 20, 100, Duration.ofNanos(1), hour, hour);
    // Close the gate. Plain HTTP requests must reach even an unfit member, because they include
    // probes.
    ConnectionGate gate = new ConnectionGate();
    gate.onChange(Fitness.State.BEHIND);
    port = ClientPort.serve(List.of(socket), settings, List.of(), exchanges::add, limits, gate);
    client = new RawHttp2Client(socket.address());
    // The port's flow-control window applies once its settings are acknowledged.
    client.send(Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0, new byte[0]);
  }

  @AfterEach
  void close() throws Exception {
    client.close();
    port.close();
  }

  private void request(int stream, String method, int frames) throws Exception {
    client.startRequest(stream, method, "/page", "text/plain");
    for (int i = 0; i < frames; i++) {
      client.send(DATA, 0, stream, new byte[FRAME_BYTES]);
    }
    client.send(DATA, END_STREAM, stream, new byte[0]);
    client.flush();
  }

  private void send(int type, int stream, int number) throws Exception {
    client.send(type, 0, stream, ByteBuffer.allocate(4).putInt(number).array());
    client.flush();
  }

  private Http2Headers decode(RawHttp2Client.Frame frame) throws Exception {
    return decoder.decodeHeaders(frame.stream(), Unpooled.wrappedBuffer(frame.payload()));
  }

  @Test
  void requestAndCallShareAConnection() throws Exception {
    request(1, "POST", 2);
    HttpExchange exchange = exchanges.take();
    assertThat(exchange.body()).hasSize(2 * FRAME_BYTES);
    assertThat(exchange.headers().get("Host")).isEqualTo("test");
    assertThat(exchange.isFromLoopback()).isTrue();
    client.startCall(3, "/unknown/Method");
    client.flush();
    assertThat(decode(client.next(HEADERS)).get("grpc-status")).hasToString("12");

    exchange.respond(HttpReply.text(HttpResponseStatus.ACCEPTED, "page"));
    assertThat(decode(client.next(HEADERS)).status()).hasToString("202");
    RawHttp2Client.Frame body = client.next(DATA);
    assertThat(body.payload()).asString().isEqualTo("page");
    assertThat(body.flags()).isEqualTo(END_STREAM);
  }

  @Test
  void responseToHeadHasNoBody() throws Exception {
    request(1, "HEAD", 0);
    exchanges.take().respond(HttpReply.text(HttpResponseStatus.OK, "page"));
    RawHttp2Client.Frame head = client.next(HEADERS);
    assertThat(head.flags() & END_STREAM).isEqualTo(END_STREAM);
    assertThat(decode(head).get("content-length")).hasToString("4");
  }

  @Test
  void streamWaitsForItsClientAndEndsWhenItIsReset() throws Exception {
    int bytes = 200_000;
    request(1, "GET", 0);
    HttpExchange exchange = exchanges.take();
    exchange.beginStream(HttpResponseStatus.OK, "text/plain");
    CompletableFuture<Void> written = exchange.write(Unpooled.wrappedBuffer(new byte[bytes]));
    int received = client.next(DATA).payload().length;
    assertThat(written).isNotDone();
    send(WINDOW_UPDATE, 0, bytes);
    send(WINDOW_UPDATE, 1, bytes);
    while (received < bytes) {
      received += client.next(DATA).payload().length;
    }
    written.get();
    send(RST_STREAM, 1, (int) Http2Error.CANCEL.code());
    exchange.clientDisconnected().get();
  }

  @Test
  void requestsCountAsCalls() throws Exception {
    for (int stream : List.of(1, 3, 5)) {
      request(stream, "GET", 0);
    }
    assertThat(client.next(RST_STREAM).stream()).isEqualTo(5);
    assertThat(exchanges).hasSize(2);
  }

  @Test
  void bodyNeedsMemoryFromTheSameSizeAsInGrpc() throws Exception {
    MemoryBudget.Reservation all = requests.open();
    all.set(requests.bytesMax());
    int uncounted = EncodedRequest.UNCOUNTED_BYTES;
    client.startRequest(1, "POST", "/page", "text/plain");
    client.send(RawHttp2Client.DATA, RawHttp2Client.END_STREAM, 1, new byte[uncounted + 1]);
    client.startRequest(3, "POST", "/page", "text/plain");
    client.send(RawHttp2Client.DATA, RawHttp2Client.END_STREAM, 3, new byte[uncounted]);
    client.flush();

    assertThat(exchanges.take().body().length).isEqualTo(uncounted);
    all.close();
    assertThat(exchanges.take().body()).hasSize(uncounted + 1);
  }

  @Test
  void bodyOfSeveralWindowsArrivesIntactAfterWaiting() throws Exception {
    byte[] body = new byte[30 * FRAME_BYTES];
    new Random(1).nextBytes(body);
    MemoryBudget.Reservation all = requests.open();
    all.set(requests.bytesMax());
    client.startRequest(1, "POST", "/page", "text/plain");
    int window = ClientLimits.FLOW_CONTROL_WINDOW_BYTES;
    for (int at = 0; at < body.length; at += FRAME_BYTES) {
      if (at == ClientLimits.FLOW_CONTROL_WINDOW_BYTES) {
        request(3, "GET", 0);
        assertThat(exchanges.take().body()).isEmpty();
        all.close();
      }
      while (window < at + FRAME_BYTES) {
        window += client.nextWindowUpdate(1);
      }
      int end = at + FRAME_BYTES;
      client.send(DATA, end == body.length ? END_STREAM : 0, 1, Arrays.copyOfRange(body, at, end));
      client.flush();
    }
    assertThat(exchanges.take().body()).isEqualTo(body);
  }

  @Test
  void limitedNumberOfLargeRequestsWaitsForMemory() throws Exception {
    MemoryBudget.Reservation all = requests.open();
    all.set(requests.bytesMax());
    request(1, "POST", 7);
    request(3, "POST", 7);
    assertThat(client.next(RST_STREAM).stream()).isEqualTo(3);
    assertThat(exchanges).isEmpty();
    all.close();
    assertThat(exchanges.take().body()).hasSize(7 * FRAME_BYTES);
  }
}
