package io.balsa.kv.server.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each channel has its own event loop, which runs only when the test says so. */
final class AcceptBackpressureTest {
  private final EmbeddedChannel listener = new EmbeddedChannel();
  private final AcceptBackpressure backpressure = new AcceptBackpressure(listener);
  private final List<EmbeddedChannel> crowd =
      Stream.generate(EmbeddedChannel::new).limit(AcceptBackpressure.PENDING_MAX).toList();

  @BeforeEach
  void acceptCrowd() {
    listener.pipeline().addLast(backpressure);
    crowd.forEach(listener::writeInbound);
  }

  private boolean accepts() {
    listener.runPendingTasks();
    return listener.config().isAutoRead();
  }

  @Test
  void listenerWaitsForBusyEventLoops() {
    assertThat(accepts()).isFalse();

    crowd.get(0).runPendingTasks();

    assertThat(accepts()).isTrue();
  }

  @Test
  void listenerAlsoWaitsForAnEvictedConnection() {
    backpressure.pauseUntilClosed(crowd.get(0));
    crowd.forEach(EmbeddedChannel::runPendingTasks);
    assertThat(accepts()).isFalse();

    crowd.get(0).finish();

    assertThat(accepts()).isTrue();
  }
}
