package io.balsa.kv.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.testkit.cluster.Cluster;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What a member hands to the logging of an application that embeds it, whose layout escapes nothing. */
@Timeout(120)
@Tag("slow")
final class MemberLogTest {
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final ListAppender<ILoggingEvent> events = new ListAppender<>();

  @BeforeEach
  void capture() {
    events.list = new CopyOnWriteArrayList<>();
    events.start();
    root.addAppender(events);
  }

  @AfterEach
  void release() {
    root.detachAppender(events);
  }

  @Test
  void nameOfAClientStaysOnItsLine() {
    String name = "ada\nWARN forged";
    new ClientRejections(System::nanoTime)
        .add(ClientRejections.Reason.PREFIX_QUOTA, () -> "refused " + name);

    assertThat(events.list)
        .map(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.contains("refused ada\\nWARN forged"));
    assertThat(new ClientId(name, "")).hasToString("client 'ada\\nWARN forged'");
  }

  @Test
  void stopWithoutQuorumUsesNoClosedEventLoop(@TempDir Path dir) throws IOException {
    try (Cluster cluster = TestClusters.start(dir, 2);
        MemberClient client = new MemberClient(cluster, 0)) {
      client.put("key", "value");
      cluster.member(1).stop();
      cluster.await(
          () -> client.maintenance().status(StatusRequest.getDefaultInstance()).getLeader() == 0);
      try (Socket probe = new Socket("127.0.0.1", cluster.member(0).clientPort())) {
        probe.getOutputStream().write("GET /readyz HTTP/1.0\r\n\r\n".getBytes(UTF_8));
        probe.setSoTimeout(300);
        assertThatThrownBy(probe.getInputStream()::read)
            .as("the probe waits")
            .isInstanceOf(SocketTimeoutException.class);
        cluster.member(0).stop();
      }
    }

    assertThat(events.list.stream().map(ILoggingEvent::getThrowableProxy).filter(Objects::nonNull))
        .map(ThrowableProxyUtil::asString)
        .noneMatch(trace -> trace.contains("RejectedExecutionException"));
  }
}
