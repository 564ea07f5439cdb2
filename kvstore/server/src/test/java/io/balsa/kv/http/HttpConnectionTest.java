package io.balsa.kv.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.call.TestMember;
import io.balsa.kv.rpc.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a connection with an embedded channel. */
final class HttpConnectionTest {
  private static final int BODY_BYTES_MAX = 10;
  private static final String UPGRADE =
      "GET /v3/watch HTTP/1.1\r\nhost: h\r\nconnection: upgrade\r\nupgrade: websocket\r\n"
          + "sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";

  private final List<HttpExchange> exchanges = new ArrayList<>();
  private final HttpRoutes routes =
      new HttpRoutes()
          .api(exchanges::add)
          .get(
              "/hello", exchange -> exchange.respond(HttpReply.text(HttpResponseStatus.OK, "hi\n")))
          .get(
              "/broken",
              exchange -> {
                throw new IllegalStateException("broken on purpose");
              });
  private final EmbeddedChannel channel = new EmbeddedChannel();

  HttpConnectionTest() {
    HttpConnection.addTo(channel.pipeline(), routes, BODY_BYTES_MAX, MemoryBudget.UNLIMITED);
  }

  @Test
  void pagesSupportOnlyGetAndHead() {
    assertThat(say("HEAD /hello HTTP/1.1\r\n\r\n"))
        .startsWith("HTTP/1.1 200 OK")
        .endsWith("content-length: 3\r\n\r\n");
    assertThat(say("GET /hello?x=y HTTP/1.1\r\n\r\n"))
        .startsWith("HTTP/1.1 200 OK")
        .endsWith("hi\n");
    assertThat(say("GET /nothing HTTP/1.1\r\n\r\n"))
        .startsWith("HTTP/1.1 404 ")
        .endsWith("404 page not found\n");
    assertThat(say("POST /hello HTTP/1.1\r\ncontent-length: 0\r\n\r\n"))
        .startsWith("HTTP/1.1 405 ")
        .contains("allow: GET");
  }

  @Test
  void repeatedSlashesInPathAreRedirected() {
    assertThat(say("POST //v3//kv/put?x=//y HTTP/1.1\r\ncontent-length: 0\r\n\r\n"))
        .startsWith("HTTP/1.1 307 ")
        .contains("location: /v3/kv/put?x=//y\r\n");
    assertThat(exchanges).isEmpty();
    assertThat(say("GET /hello?x=//y HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 200 OK");
    assertThat(say("GET /%2Fhello HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 404 ");
  }

  @Test
  void dotSegmentsAreRedirectedWithinThisServer() {
    assertThat(say("GET /../a/.././hello HTTP/1.1\r\n\r\n")).contains("location: /hello\r\n");
    assertThat(say("GET /./\\host/ HTTP/1.1\r\n\r\n")).contains("location: /%5Chost/\r\n");
  }

  @Test
  void absoluteUrlReplacesHostHeader() {
    say("POST HTTP://user@a:1/v3/x?y=z HTTP/1.1\r\nhost: b\r\n\r\n");
    assertThat(exchanges.get(0).target()).isEqualTo("/v3/x?y=z");
    assertThat(exchanges.get(0).headers().getAll("host")).containsExactly("a:1");
  }

  @Test
  void handWrittenRequestsAreAnswered() {
    assertThat(say("GET /hello HTTP/1.1\nhost: h\n\n")).endsWith("hi\n");
    assertThat(say("GET /hello?" + "%".repeat(5000) + " HTTP/1.1\r\n\r\n")).endsWith("hi\n");
    assertThat(say("GET /hello HTTP/1.1\r\n" + "content-length: 0\r\n".repeat(2) + "\r\n"))
        .endsWith("hi\n");
    assertThat(say("GET /hello HTTP/1.0\r\nconnection: keep-alive\r\n\r\n"))
        .contains("connection: keep-alive");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "transfer-encoding: chunked\r\n\r\n1\nx\r\n0\r\n\r\n",
        "transfer-encoding: chunked\r\n\r\n1\r\nx\n0\r\n\r\n",
        "transfer-encoding: chunked\r\ncontent-length: 5\r\n\r\n0\r\n\r\n",
        "content-length: 0\r\ncontent-length: 1\r\n\r\nx"
      })
  void ambiguousBodyIsRejected(String rest) {
    assertThat(say("POST /v3/x HTTP/1.1\r\n" + rest)).startsWith("HTTP/1.1 400 ");
  }

  @Test
  void pageIsSentAfterClientHasClosedItsOutput() {
    say("GET /v3/x HTTP/1.1\r\n\r\n");
    channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    exchanges.get(0).respond(HttpReply.text(HttpResponseStatus.OK, "late"));
    assertThat(heard()).endsWith("late");
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void handlerExceptionIsInternalErrorAndConnectionStaysOpen() {
    assertThat(say("GET /broken HTTP/1.1\r\n\r\n"))
        .startsWith("HTTP/1.1 500 ")
        .doesNotContain("on purpose");
    assertThat(say("GET /hello HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 200 OK");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/%zz", "//a\1b", "//?a\177b"})
  void invalidTargetIsBadRequest(String target) {
    assertThat(say("GET " + target + " HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400 ");
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void bodyLimitIsInclusive() {
    for (int bytes : new int[] {0, BODY_BYTES_MAX - 1, BODY_BYTES_MAX}) {
      say(post(bytes));
      HttpExchange exchange = exchanges.remove(0);
      assertThat(exchange.body()).hasSize(bytes);
      exchange.respond(HttpReply.text(HttpResponseStatus.OK, ""));
      assertThat(heard()).startsWith("HTTP/1.1 200 OK");
    }
  }

  @Test
  void tooLargeBodyIsRejectedAndConnectionStaysOpen() {
    assertThat(say(post(BODY_BYTES_MAX + 1))).startsWith("HTTP/1.1 413 ");
    assertThat(exchanges).isEmpty();
    assertThat(say("GET /hello HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 200 OK");
  }

  @Test
  void tooLargeChunkedBodyIsRejected() {
    assertThat(
            say(
                "POST /v3/x HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n"
                    + "8\r\n12345678\r\n3\r\n123\r\n0\r\n\r\n"))
        .startsWith("HTTP/1.1 413 ");
    assertThat(exchanges).isEmpty();
  }

  @Test
  void timeLimitAppliesToRequestThatBeginsWithTheEndOfAnother() {
    channel.freezeTime();
    say("POST /v3/watch HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n");
    exchanges
        .get(0)
        .setBodyReader(
            new HttpExchange.BodyReader() {
              @Override
              public CompletableFuture<Void> onPart(byte[] json, boolean isLast) {
                return CompletableFuture.completedFuture(null);
              }

              @Override
              public void onTooLarge(int bytesMax) {}
            });
    say("3\r\n{}{\r\n");
    channel.advanceTimeBy(130, TimeUnit.SECONDS);
    channel.runPendingTasks();
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void timeLimitRestartsAfterWaitingForMemory() {
    MemoryBudget requests = new MemoryBudget(1 << 20);
    MemoryBudget.Reservation others = requests.open();
    others.set(1 << 20);
    EmbeddedChannel slow = new EmbeddedChannel();
    slow.freezeTime();
    HttpConnection.addTo(slow.pipeline(), routes, 1 << 20, requests);
    String head = "POST /v3/x HTTP/1.1\r\ncontent-length: 200000\r\n\r\n";
    slow.writeInbound(Unpooled.copiedBuffer(head + "x".repeat(100_000), StandardCharsets.US_ASCII));
    slow.advanceTimeBy(130, TimeUnit.SECONDS);
    slow.runPendingTasks();
    assertThat(slow.isOpen()).as("the client isn't responsible for the delay").isTrue();
    others.close();
    slow.runPendingTasks();
    for (int i = 0; i < 4; i++) {
      assertThat(slow.isOpen()).isTrue();
      slow.writeInbound(Unpooled.copiedBuffer("x", StandardCharsets.US_ASCII));
      slow.advanceTimeBy(30, TimeUnit.SECONDS);
      slow.runPendingTasks();
    }
    assertThat(slow.isOpen()).isFalse();
    slow.runPendingTasks();
    assertThat(requests.used()).isZero();
  }

  @Test
  void expectContinueIsAcceptedOnlyForAllowedBodySize() {
    String expect = "POST /v3/x HTTP/1.1\r\nexpect: 100-continue\r\ncontent-length: ";
    assertThat(say(expect + "3\r\n\r\n")).startsWith("HTTP/1.1 100 ");
    say("abc");
    assertThat(exchanges.get(0).body()).hasSize(3);
    exchanges.get(0).respond(HttpReply.text(HttpResponseStatus.OK, ""));
    assertThat(heard()).startsWith("HTTP/1.1 200 ");
    assertThat(say(expect + "11\r\n\r\n")).startsWith("HTTP/1.1 413 ");
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void pipelinedRequestsAreProcessedInOrder() {
    say(post(1) + post(2) + "GET /hello HTTP/1.1\r\n\r\n");
    assertThat(exchanges).hasSize(1);
    assertThat(channel.config().isAutoRead())
        .as("reading stops while a request is processed")
        .isFalse();
    exchanges.get(0).respond(HttpReply.text(HttpResponseStatus.OK, "first"));
    assertThat(heard()).endsWith("first");
    assertThat(exchanges).hasSize(2);
    exchanges.get(1).respond(HttpReply.text(HttpResponseStatus.OK, "second"));
    assertThat(heard()).containsSubsequence("second", "hi\n");
    assertThat(channel.config().isAutoRead()).isTrue();
  }

  @Test
  void webSocketReleasesPipelinedInput() {
    ByteBuf input = Unpooled.copiedBuffer(post(1) + UPGRADE + post(5), StandardCharsets.US_ASCII);
    channel.writeInbound(input);
    exchanges.get(0).respond(HttpReply.text(HttpResponseStatus.OK, ""));
    heard();
    exchanges.get(1).openWebSocket(100, new ChannelInboundHandlerAdapter());
    channel.runPendingTasks();
    assertThat(input.refCnt()).isZero();
  }

  @Test
  void webSocketIgnoresPingsWhileClientDoesNotRead() {
    say(UPGRADE);
    exchanges.get(0).openWebSocket(100, new ChannelInboundHandlerAdapter());
    assertThat(heard()).startsWith("HTTP/1.1 101 ");
    byte[] ping = {(byte) 0x89, (byte) 0x80, 0, 0, 0, 0};
    ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
    output.setUserDefinedWritability(1, false);
    channel.writeInbound(Unpooled.copiedBuffer(ping));
    assertThat(heard()).isEmpty();
    output.setUserDefinedWritability(1, true);
    channel.writeInbound(Unpooled.copiedBuffer(ping));
    assertThat(heard()).hasSize(2);
  }

  @Test
  void manyPipelinedRequestsDoNotOverflowStack() {
    String answers = say("GET /hello HTTP/1.1\r\n\r\n".repeat(20_000));
    assertThat(answers.split("hi\n", -1)).hasSize(20_001);
  }

  @Test
  void disconnectIsDetectedDuringSilentStream() {
    say(post(1));
    exchanges.get(0).beginStream(HttpResponseStatus.OK, HttpReply.JSON);
    assertThat(channel.config().isAutoRead())
        .as("reading continues to detect a disconnect")
        .isTrue();
    assertThat(exchanges.get(0).clientDisconnected()).isNotDone();
    disconnectClient();
    assertThat(exchanges.get(0).clientDisconnected()).isCompleted();
    assertThat(exchanges.get(0).write(Unpooled.EMPTY_BUFFER)).isCompletedExceptionally();
  }

  @Test
  void streamIsChunkedForHttp11AndEndsWithConnectionForHttp10() {
    say(post(1));
    stream(exchanges.get(0));
    assertThat(heard())
        .contains("transfer-encoding: chunked")
        .endsWith("\r\n\r\n5\r\npiece\r\n0\r\n\r\n");
    assertThat(channel.isOpen()).isTrue();
    say("POST /v3/x HTTP/1.0\r\ncontent-length: 0\r\n\r\n");
    stream(exchanges.get(1));
    assertThat(heard()).doesNotContain("chunked").endsWith("\r\n\r\npiece");
    assertThat(channel.isOpen()).isFalse();
  }

  private static void stream(HttpExchange exchange) {
    exchange.beginStream(HttpResponseStatus.OK, HttpReply.JSON);
    assertThat(exchange.write(Unpooled.copiedBuffer("piece", StandardCharsets.UTF_8)))
        .isCompleted();
    exchange.endStream();
  }

  @Test
  void stoppingServerCompletesCurrentResponse() {
    say(post(1));
    Future<Void> closed = channel.close();
    assertThat(channel.isOpen()).isTrue();
    exchanges.get(0).respond(HttpReply.text(HttpResponseStatus.OK, "the end"));
    assertThat(heard()).endsWith("the end");
    assertThat(channel.isOpen()).isFalse();
    assertThat(closed.isSuccess()).isTrue();
  }

  @Test
  void stoppingServerClosesIdleConnection() {
    say(post(5).substring(0, 40));
    assertThat(channel.close().isSuccess()).isTrue();
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void grpcMessageClosesConnectionImmediately() {
    say(post(1));
    assertThat(channel.writeAndFlush("close at once").isSuccess()).isTrue();
    assertThat(channel.isOpen()).isFalse();
    assertThat(exchanges.get(0).clientDisconnected()).isCompleted();
  }

  private static String post(int bytes) {
    return "POST /v3/x HTTP/1.1\r\ncontent-length: %d\r\n\r\n%s"
        .formatted(bytes, "x".repeat(bytes));
  }

  private void disconnectClient() {
    assertThat(channel.pipeline().firstContext().close().isSuccess()).isTrue();
  }

  private String say(String request) {
    channel.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
    return heard();
  }

  private String heard() {
    channel.runPendingTasks();
    StringBuilder heard = new StringBuilder();
    for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
      heard.append(out.toString(StandardCharsets.UTF_8));
      out.release();
    }
    return heard.toString();
  }

  @Test
  void headersCountByTheirNumberUntilTheConnectionCloses() {
    MemoryBudget headers = new MemoryBudget(1 << 20);
    String head = "POST / HTTP/1.1\r\nContent-Length: 1\r\n" + "a:b\r\n".repeat(4000) + "\r\n";
    List<EmbeddedChannel> clients = List.of(new EmbeddedChannel(), new EmbeddedChannel());
    for (EmbeddedChannel client : clients) {
      ClientSession.attach(
          client, new TestMember(), new TestMember(headers).dispatcher.memory(), false);
      HttpConnection.addTo(client.pipeline(), new HttpRoutes(), 1, MemoryBudget.UNLIMITED);
      client.writeInbound(Unpooled.copiedBuffer(head, StandardCharsets.US_ASCII));
    }
    assertThat(clients.stream().map(EmbeddedChannel::isOpen)).containsExactly(true, false);

    clients.forEach(EmbeddedChannel::finishAndReleaseAll);
    assertThat(headers.used()).isZero();
  }
}
