package io.balsa.raft.protocol.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.Message.HostHeartbeat;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Heartbeats are due every 10, a host counts as silent after 50, and the start id of this host is 7. */
final class HostFailureDetectorTest {
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId N3 = NodeId.of("n3");

  private final HostFailureDetector detector = new HostFailureDetector(7, 10, 50);
  private final List<String> sent = new ArrayList<>();

  @Test
  void unmonitoredHostNeedsNoTimer() {
    assertThat(detector.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    detector.onHeartbeat(N2, new HostHeartbeat(1, false), 3);
    assertThat(detector.nextDeadline()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void oneHeartbeatServesAllGroups() {
    for (int group = 0; group < 1_000; group++) {
      detector.monitor(N2, 3);
    }
    assertThat(detector.nextDeadline()).isEqualTo(10);
    assertThat(tick(10)).isEmpty();
    assertThat(sent).containsExactly("n2 7 requested");
    for (int group = 0; group < 1_000; group++) {
      detector.stopMonitoring(N2);
    }
    assertThat(detector.nextDeadline()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void monitoredHostSendsHeartbeatsWithoutGroupsOfItsOwn() {
    detector.onHeartbeat(N2, new HostHeartbeat(1, true), 3);
    for (int i = 1; i <= 5; i++) {
      assertThat(tick(10 * i)).isEmpty();
    }
    assertThat(sent).hasSize(5).containsOnly("n2 7");
    // The peer no longer requests heartbeats.
    assertThat(detector.nextDeadline()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void silenceIsReportedOncePerOutage() {
    detector.monitor(N2, 0);
    detector.monitor(N3, 0);
    assertThat(tickUntilSilent(0)).isEqualTo(50);
    assertThat(tick(60)).isEmpty();
    detector.onHeartbeat(N2, new HostHeartbeat(1, true), 61);
    assertThat(tickUntilSilent(60)).isEqualTo(110);
  }

  /** A host's own pause doesn't count as its peers' silence, because their heartbeats may still be queued. */
  @Test
  void pausedHostDoesNotReportOthersAsSilent() {
    detector.monitor(N2, 0);
    assertThat(tick(10)).isEmpty();
    assertThat(tick(100_010)).isEmpty();
    assertThat(detector.nextDeadline()).isEqualTo(100_020);
  }

  @Test
  void newlyQuiescentGroupRestartsTheSilenceTimeout() {
    detector.monitor(N2, 0);
    assertThat(tickUntilSilent(0)).isEqualTo(50);
    detector.monitor(N2, 55);
    assertThat(tickUntilSilent(50)).isEqualTo(100);
  }

  @Test
  void hostRestartIsDetected() {
    detector.monitor(N2, 0);
    assertThat(detector.onHeartbeat(N2, new HostHeartbeat(1, true), 5)).isFalse();
    assertThat(detector.onHeartbeat(N2, new HostHeartbeat(1, true), 15)).isFalse();
    assertThat(detector.onHeartbeat(N2, new HostHeartbeat(2, true), 25)).isTrue();
    assertThat(detector.onHeartbeat(N2, new HostHeartbeat(2, true), 35)).isFalse();
  }

  private long tickUntilSilent(long from) {
    long now = from;
    List<NodeId> silent = List.of();
    while (silent.isEmpty()) {
      now += 10;
      silent = tick(now);
    }
    assertThat(silent).contains(N2);
    return now;
  }

  private List<NodeId> tick(long now) {
    return detector.tick(
        now,
        (peer, heartbeat) ->
            sent.add(
                peer
                    + " "
                    + heartbeat.startId()
                    + (heartbeat.expectsHeartbeats() ? " requested" : "")));
  }
}
