package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.http.HttpConnection;
import io.balsa.kv.http.HttpReply;
import io.balsa.kv.http.HttpRoutes;
import io.balsa.kv.http.VersionEndpoint;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.server.grpc.ConnectionGate;
import io.balsa.kv.server.grpc.PrefaceDetector;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The idle timeout of client connections, with a simulated clock. */
final class IdleConnectionTest {
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  private static final String GET = "GET /version HTTP/1.1\r\nHost: h\r\n\r\n";

  private final HttpRoutes routes =
      new HttpRoutes()
          .get("/version", new VersionEndpoint())
          .api(exchange -> exchange.beginStream(HttpResponseStatus.OK, HttpReply.JSON));
  private final ChannelInboundHandlerAdapter grpc = new ChannelInboundHandlerAdapter();
  private final EmbeddedChannel connection = connection();

  private EmbeddedChannel connection() {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    channel
        .pipeline()
        .addLast(
            new PrefaceDetector(
                grpc,
                pipeline -> HttpConnection.addTo(pipeline, routes, 0, MemoryBudget.UNLIMITED),
                new ConnectionGate()));
    return channel;
  }

  private void send(String text) {
    connection.writeInbound(Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII));
  }

  private void advanceSeconds(long seconds) {
    connection.advanceTimeBy(seconds, TimeUnit.SECONDS);
    connection.runPendingTasks();
    connection.runScheduledPendingTasks();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "PRI ", "PRI * HTTP/2.0\r\n\r\nSM\r\n", "GET /heal", GET})
  void idleConnectionIsClosed(String sent) {
    send(sent);
    advanceSeconds(50);
    assertThat(connection.isOpen()).isTrue();
    advanceSeconds(11);
    assertThat(connection.isOpen()).isFalse();
  }

  @Test
  void connectionWithRegularRequestsStaysOpen() {
    for (int i = 0; i < 5; i++) {
      send(GET);
      advanceSeconds(50);
      assertThat(connection.isOpen()).isTrue();
    }
    connection.finishAndReleaseAll();
  }

  @Test
  void connectionWithOpenStreamStaysOpen() {
    send("POST /v3/watch HTTP/1.1\r\nContent-Length: 0\r\n\r\n");
    advanceSeconds(600);
    assertThat(connection.isOpen()).isTrue();
    connection.finishAndReleaseAll();
  }

  @Test
  void http2ConnectionIsHandedToGrpcAfterFullPreface() {
    send(PREFACE.substring(0, 10));
    assertThat(connection.pipeline().context(grpc)).isNull();
    send(PREFACE.substring(10));
    assertThat(connection.pipeline().context(grpc)).isNotNull();
    advanceSeconds(600);
    assertThat(connection.isOpen()).isTrue();
    connection.finishAndReleaseAll();
  }
}
