package io.balsa.raft.protocol.distance;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.Message.Ping;
import io.balsa.raft.model.NodeId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RoundTripsTest {
  private static final long MILLI = 1_000_000;
  private static final long TIMEOUT = 1_000 * MILLI;
  private static final NodeId SELF = NodeId.of("n1");
  private static final NodeId PEER = NodeId.of("n2");

  private final RoundTrips own = new RoundTrips(SELF, 1, TIMEOUT, () -> 0, 0);
  private final RoundTrips other = new RoundTrips(PEER, 2, TIMEOUT, () -> 0, 0);
  private long now;

  /** The long link comes from the store's seed 925898463, in which the leader moved to a voter that only looked near. */
  @ParameterizedTest
  @ValueSource(longs = {100, 500, 900})
  void longerRouteIsNoticedAfterTheSameTimeOnAllLinks(long millis) {
    measure(MILLI);
    while (own.roundTripNanos(SELF, PEER) < millis * MILLI) {
      measure(millis * MILLI);
    }

    assertThat(now).isBetween(15 * TIMEOUT, 17 * TIMEOUT);
  }

  /** Exchanges a ping and its response, and waits until the next ping is due. */
  private void measure(long roundTripNanos) {
    Ping ping = own.takePing(PEER, now).orElseThrow();
    own.onPong(PEER, other.responseTo(ping, now), now + roundTripNanos);
    now += Math.max(roundTripNanos, TIMEOUT / 2);
  }
}
