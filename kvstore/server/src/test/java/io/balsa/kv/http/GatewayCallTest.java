package io.balsa.kv.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.BidiCall;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.rpc.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the gateway on one thread, with an embedded channel and scripted services. */
final class GatewayCallTest {

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final TestMember member = new TestMember(new MemoryBudget(10_000));
  private final MemoryBudget requests = new MemoryBudget(1 << 20);
  private final SlowSocket socket = new SlowSocket();
  private final Snapshots snapshots = new Snapshots();
  private final Renewals renewals = new Renewals();
  private final Queue<Runnable> work = new ArrayDeque<>();

  GatewayCallTest() {
    member.handlers.stream(Rpc.SNAPSHOT, snapshots::snapshot);
    member.handlers.unary(Rpc.STATUS, snapshots::status);
    member.handlers.bidi(Rpc.LEASE_KEEP_ALIVE, renewals::leaseKeepAlive);
    JsonGateway gateway = new JsonGateway(member.dispatcher, work::add, 1000, false);
    channel.pipeline().addFirst(socket);
    HttpConnection.addTo(channel.pipeline(), new HttpRoutes().api(gateway), 100_000, requests);
  }

  @Test
  void slowClientDelaysStream() {
    socket.slow = true;
    post("/v3/maintenance/snapshot", "{}", "");
    // The response head and one chunk are in flight. The next chunk is requested once they are
    // sent.
    assertThat(snapshots.sent).isEqualTo(1);
    for (int chunks = 2; chunks < 50; chunks++) {
      socket.completeAll();
      runAll();
      assertThat(snapshots.sent).isEqualTo(chunks);
      assertThat(socket.held).hasSizeLessThanOrEqualTo(1);
    }
  }

  @Test
  void disconnectCancelsCall() {
    socket.slow = true;
    post("/v3/maintenance/snapshot", "{}", "");
    assertThat(snapshots.canceled).isFalse();
    disconnect();
    runAll();
    assertThat(snapshots.canceled).isTrue();
  }

  @Test
  void clientMayDisconnectBeforeCallStarts() {
    send("/v3/maintenance/snapshot", "{}", "");
    disconnect();
    runAll();
    assertThat(snapshots.canceled).isTrue();
  }

  @Test
  void webSocketOpens() {
    upgradeToWebSocket();
    runAll();
    assertThat(read()).startsWith("HTTP/1.1 101 ");
  }

  @Test
  void webSocketIsNotReadWhileMessagesWait() {
    List<Boolean> wasReading = new ArrayList<>();
    member.handlers.bidi(
        Rpc.WATCH,
        call -> {
          call.receive(request -> wasReading.add(channel.config().isAutoRead()), () -> {});
          call.pull(10);
        });
    upgradeToWebSocket();
    runAll();
    byte[] textFrame = {(byte) 0x81, (byte) 0x82, 0, 0, 0, 0, '{', '}'};

    channel.writeInbound(Unpooled.copiedBuffer(textFrame, textFrame, textFrame));
    runAll();

    assertThat(wasReading).containsExactly(false, false, false);
    assertThat(channel.config().isAutoRead()).isTrue();
  }

  @Test
  void clientMayDisconnectBeforeWebSocketOpens() {
    upgradeToWebSocket();
    disconnect();
    runAll();
    channel.checkException();
  }

  @Test
  void failedStreamEndsWithErrorLine() {
    snapshots.failAfter = 2;
    assertThat(post("/v3/maintenance/snapshot", "{}", ""))
        .startsWith("HTTP/1.1 200 OK")
        .contains("{\"result\":{\"blob\":\"")
        .contains("{\"error\":{\"code\":14,\"message\":\"etcdserver: server stopped\"}}\n");
  }

  @Test
  void streamThatFailsImmediatelyHasErrorStatus() {
    snapshots.failAfter = 0;
    assertThat(post("/v3/maintenance/snapshot", "{}", ""))
        .startsWith("HTTP/1.1 503 ")
        .contains("{\"error\":{\"code\":14,");
  }

  @Test
  void requestsAreParsedOnlyWhenServiceIsReady() {
    renewals.holdBack = true;
    post("/v3/lease/keepalive", "{\"ID\":1}".repeat(1000), "");
    assertThat(renewals.received).hasSize(1);
    renewals.answerAll();
    runAll();
    assertThat(renewals.received).hasSize(2);
  }

  @Test
  void invalidRequestInBodyEndsStreamWithError() {
    assertThat(post("/v3/lease/keepalive", "{\"ID\":1}{\"ID\":\"x\"}", ""))
        .contains("{\"error\":{\"code\":3,");
    assertThat(renewals.received).containsExactly(1L);
  }

  @Test
  void requestsAreAnsweredWhileBodyIsOpen() {
    openRenewals();
    assertThat(chunk("{\"ID\":1}{\"x\":\"}\\")).containsOnlyOnce("result");
    assertThat(chunk("\"}\",\"ID\":2}\n")).containsOnlyOnce("result");
    pass(1000);
    assertThat(chunk("{\"ID\":3}")).containsOnlyOnce("result");
    assertThat(chunk("")).isEqualTo("0\r\n\r\n");
    assertThat(renewals.received).containsExactly(1L, 2L, 3L);
    assertThat(post("/v3/maintenance/status", "{}", "")).startsWith("HTTP/1.1 200 ");
  }

  @Test
  void openBodyIsNotReadWhileRequestsWait() {
    renewals.holdBack = true;
    openRenewals();
    chunk("{}{}");
    chunk("{}");
    assertThat(channel.config().isAutoRead()).isFalse();
    renewals.holdBack = false;
    renewals.answerAll();
    runAll();
    assertThat(renewals.received).hasSize(3);
    assertThat(channel.config().isAutoRead()).isTrue();
  }

  @Test
  void limitsApplyToEachRequestOfOpenBody() {
    openRenewals();
    for (int i = 0; i < 3; i++) {
      chunk("{" + " ".repeat(90_000));
      assertThat(requests.used()).isPositive();
      assertThat(chunk("}")).contains("result");
      assertThat(requests.used()).isZero();
    }
    assertThat(chunk("{" + " ".repeat(100_000))).contains("{\"error\":{\"code\":8,");
    assertThat(requests.used()).isZero();
  }

  @Test
  void incompleteRequestOfOpenBodyTimesOut() {
    openRenewals();
    chunk("{");
    pass(100);
    chunk(" ");
    pass(21);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void bodyIsDiscardedAfterResponse() {
    openRenewals();
    assertThat(chunk("{\"ID\":true}{")).startsWith("HTTP/1.1 400 ");
    assertThat(chunk("}{}") + chunk("")).isEmpty();
    assertThat(post("/v3/maintenance/status", "{}", "")).startsWith("HTTP/1.1 200 ");
    assertThat(renewals.received).isEmpty();
  }

  @Test
  void invalidChunkClosesStreamWithoutSecondResponse() {
    openRenewals();
    chunk("{}");
    assertThat(say("no size\r\n")).isEmpty();
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void watchContinuesAfterInvalidRequest() {
    List<Call> calls = new ArrayList<>();
    member.handlers.bidi(
        Rpc.WATCH,
        call -> {
          call.receive(request -> calls.add(call), () -> {});
          call.pull(10);
        });
    post("/v3/watch", "{}}{}", "");
    assertThat(calls).extracting(Call::isClosed).containsExactly(false);
  }

  @Test
  void invalidSingleRequestOfStreamHasPlainError() {
    assertThat(post("/v3/maintenance/snapshot", "{", "")).contains("\r\n\r\n{\"code\":3,");
  }

  @Test
  void authorizationBecomesTokenAndMetadataIsForwarded() {
    post("/v3/maintenance/status", "{}", "Authorization: Bearer abc.1\r\n");
    assertThat(snapshots.seen).isEqualTo("abc.1");
    post(
        "/v3/maintenance/status",
        "{}",
        "Authorization: abc.2\r\nGrpc-Metadata-Hasleader: true\r\n");
    assertThat(snapshots.seen).isEqualTo("abc.2");
    member.setLeader(false);
    assertThat(post("/v3/maintenance/status", "{}", "Grpc-Metadata-Hasleader: true\r\n"))
        .contains("no leader");
    post("/v3/maintenance/status", "{}", "Grpc-Metadata-: x\r\nGrpc-Metadata-x-bin: /\r\n");
    assertThat(snapshots.seen).isNull();
  }

  @Test
  void reservedMetadataIsIgnored() {
    assertThat(post("/v3/maintenance/status", "{}", "Grpc-Metadata-Grpc-Timeout: x\r\n"))
        .startsWith("HTTP/1.1 200 OK");
  }

  @Test
  void timeoutLimitsCall() {
    assertThat(post("/v3/maintenance/status", "{}", "Grpc-Timeout: 10S\r\n"))
        .startsWith("HTTP/1.1 200 OK");
    assertThat(post("/v3/maintenance/status", "{}", "Grpc-Timeout: 0n\r\n"))
        .startsWith("HTTP/1.1 504 ")
        .contains("{\"code\":4,");
    assertThat(post("/v3/maintenance/status", "{}", "Grpc-Timeout: soon\r\n"))
        .startsWith("HTTP/1.1 400 ")
        .contains("{\"code\":3,\"message\":\"invalid grpc-timeout: soon\"}");
  }

  @Test
  void timeoutCancelsCallThatWaits() {
    CompletableFuture<Message> never = new CompletableFuture<>();
    member.handlers.unary(Rpc.LOCK, (request, call) -> never);
    assertThat(post("/v3/lock/lock", "{}", "Grpc-Timeout: 20S\r\n")).isEmpty();
    channel.advanceTimeBy(20, TimeUnit.SECONDS);
    channel.runPendingTasks();
    runAll();
    assertThat(read()).startsWith("HTTP/1.1 504 ");
    assertThat(never).isCancelled();
  }

  @Test
  void pathMustMatchExactly() {
    assertThat(post("/v3/kv/range/", "{}", "")).startsWith("HTTP/1.1 404 ");
  }

  @Test
  void missingServiceIsUnimplemented() {
    assertThat(post("/v3/auth/status", "{}", ""))
        .startsWith("HTTP/1.1 501 ")
        .contains("\"code\":12");
  }

  @Test
  void messageLimitIsInclusive() {
    for (int bytes : new int[] {999, 1000, 1001}) {
      String name = "x".repeat(bytes - 3); // The field has a one-byte tag and a two-byte length.
      assertThat(post("/v3/auth/user/get", "{\"name\":\"" + name + "\"}", ""))
          .startsWith(bytes <= 1000 ? "HTTP/1.1 501 " : "HTTP/1.1 429 ");
    }
  }

  private void openRenewals() {
    channel.freezeTime();
    say("POST /v3/lease/keepalive HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n");
  }

  private String chunk(String text) {
    return say(Integer.toHexString(text.length()) + "\r\n" + text + "\r\n");
  }

  private String say(String text) {
    channel.writeInbound(Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII));
    runAll();
    return read();
  }

  private void pass(int seconds) {
    channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
    channel.runPendingTasks();
  }

  private void send(String path, String body, String headers) {
    String request =
        "POST %s HTTP/1.1\r\nContent-Length: %d\r\n%s\r\n%s"
            .formatted(path, body.length(), headers, body);
    channel.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
  }

  private String post(String path, String body, String headers) {
    send(path, body, headers);
    runAll();
    return read();
  }

  private void upgradeToWebSocket() {
    String request =
        "GET /v3/watch HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
    channel.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
  }

  private String read() {
    StringBuilder heard = new StringBuilder();
    for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
      heard.append(out.toString(StandardCharsets.UTF_8));
      out.release();
    }
    return heard.toString();
  }

  private void disconnect() {
    assertThat(channel.pipeline().firstContext().close().isSuccess()).isTrue();
  }

  private void runAll() {
    for (Runnable next = work.poll(); next != null; next = work.poll()) {
      next.run();
      channel.runPendingTasks();
    }
  }

  /** When slow, doesn't complete writes until a test calls {@link #completeAll}. */
  private static final class SlowSocket extends ChannelOutboundHandlerAdapter {
    private final List<ChannelPromise> held = new ArrayList<>();
    private boolean slow;

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise)
        throws Exception {
      if (slow && message instanceof ByteBuf bytes && bytes.readableBytes() > 100) {
        bytes.release();
        held.add(promise);
      } else {
        super.write(ctx, message, promise);
      }
    }

    void completeAll() {
      List<ChannelPromise> writes = List.copyOf(held);
      held.clear();
      writes.forEach(ChannelPromise::trySuccess);
    }
  }

  /** Sends chunks as long as the call is ready. */
  private static final class Snapshots {
    private int sent;
    private int failAfter = 10_000;
    private boolean canceled;
    private @Nullable String seen;

    void snapshot(SnapshotRequest request, StreamCall<SnapshotResponse> call) {
      call.onEnd(() -> canceled = true);
      call.onReady(() -> sendMore(call));
      sendMore(call);
    }

    private void sendMore(StreamCall<SnapshotResponse> call) {
      while (call.isReady() && sent < failAfter) {
        sent++;
        call.send(
            SnapshotResponse.newBuilder().setBlob(ByteString.copyFrom(new byte[600])).build());
      }
      if (sent == failAfter) {
        call.fail(KvError.SERVER_STOPPED.exception());
      }
    }

    CompletableFuture<StatusResponse> status(StatusRequest request, Call call) {
      seen = call.credentials().token();
      return CompletableFuture.completedFuture(StatusResponse.getDefaultInstance());
    }
  }

  /** Responds immediately, or on {@link #answerAll} if {@code holdBack} is set. */
  private static final class Renewals {
    private final List<Long> received = new ArrayList<>();
    private final List<Runnable> unanswered = new ArrayList<>();
    private boolean holdBack;

    void leaseKeepAlive(BidiCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call) {
      call.receive(
          request -> {
            received.add(request.getID());
            unanswered.add(() -> {
              call.send(LeaseKeepAliveResponse.getDefaultInstance());
              call.pull(1);
            });
            if (!holdBack) {
              answerAll();
            }
          },
          call::complete);
      call.pull(1);
    }

    void answerAll() {
      List<Runnable> answers = List.copyOf(unanswered);
      unanswered.clear();
      answers.forEach(Runnable::run);
    }
  }
}
