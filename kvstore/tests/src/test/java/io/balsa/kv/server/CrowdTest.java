package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.testkit.cluster.Cluster;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** More watchers connect than a small member can hold. */
@Tag("slow")
@Timeout(120)
final class CrowdTest {
  private static final Logger LOG = (Logger) LoggerFactory.getLogger(ClientRejections.class);
  private static final String WATCH = "{\"create_request\": {\"key\": \"aw==\"}}";

  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final List<Socket> sockets = new ArrayList<>();
  private final Cluster cluster;

  CrowdTest(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 1, "--balsa-memory=48MiB");
    log.start();
    LOG.addAppender(log);
  }

  @AfterEach
  void close() throws IOException {
    LOG.detachAppender(log);
    for (Socket socket : sockets) {
      socket.close();
    }
    cluster.close();
  }

  @Test
  void memberAtItsLimitOfConnectionsAnswersProbesAndNamesTheLimit() throws IOException {
    while (receives("POST /v3/watch", WATCH, "created")) {
      assertThat(sockets.size()).isLessThan(500);
    }
    assertThat(sockets.size()).as("twice the part for connections").isGreaterThan(350);
    Socket oldestSilent = connect();
    for (int i = 0; i < 30; i++) {
      connect();
    }

    assertThat(receives("GET /livez", "", "200 OK")).isTrue();
    assertThat(receives("GET /metrics", "", "too_many_connections.. [1-9]")).isTrue();
    assertThat(oldestSilent.getInputStream().read()).isNegative();
    assertThat(log.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .filteredOn(line -> line.contains("too_many_connections") && line.contains("BALSA_HEAP"))
        .hasSizeBetween(1, 12);
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket("127.0.0.1", cluster.member(0).clientPort());
    sockets.add(socket);
    socket.setSoTimeout(30_000);
    return socket;
  }

  /** Sends a request on a new connection, which stays open, and searches the response. */
  private boolean receives(String request, String body, String pattern) throws IOException {
    Socket socket = connect();
    String text =
        "%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(request, body.length(), body);
    socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    return new Scanner(socket.getInputStream(), StandardCharsets.UTF_8)
            .findWithinHorizon(pattern, 0)
        != null;
  }
}
