package io.balsa.raft.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message.HostHeartbeat;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.liveness.HostFailureDetector;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a probe responds to the heartbeats of hosts. */
final class QuorumProbeTest {
  private static final long CLUSTER = 42;
  private static final NodeId HEALTHY = NodeId.of("healthy");
  private static final NodeId DAMAGED = NodeId.of("damaged");

  /** The damaged host has stopped before its first heartbeat, so the other one knows no start id to compare with. */
  @Test
  void responsesWakeTheQuiescentGroupsOfAHost() {
    HostFailureDetector host = new HostFailureDetector(1, 100, 1000);
    host.monitor(DAMAGED, 0);
    List<GroupMessage> heartbeats = new ArrayList<>();
    for (long now = 100; now <= 200; now += 100) {
      assertThat(host.tick(now, (to, heartbeat) -> heartbeats.add(fromHost(heartbeat)))).isEmpty();
    }

    assertThat(responsesOfNewProbe(HEALTHY, heartbeats))
        .map(response -> host.onHeartbeat(DAMAGED, (HostHeartbeat) response.message(), 200))
        .containsExactly(false, true);
  }

  @Test
  void probeDoesNotRespondToAnotherProbe() {
    List<GroupMessage> responses =
        responsesOfNewProbe(HEALTHY, List.of(fromHost(new HostHeartbeat(1, true))));
    assertThat(responses).hasSize(1);

    assertThat(responsesOfNewProbe(DAMAGED, responses)).isEmpty();
  }

  private static GroupMessage fromHost(HostHeartbeat heartbeat) {
    return new GroupMessage(GroupId.HOST, heartbeat, new HostIdentity(CLUSTER, 7));
  }

  private static List<GroupMessage> responsesOfNewProbe(NodeId from, List<GroupMessage> messages) {
    RecordingTransport transport = new RecordingTransport(new ArrayList<>());
    new QuorumProbe(transport, ThreadRuntime.daemon(), CLUSTER, List.of(GroupId.of(1)))
        .onMessages(from, messages);
    return transport.sent();
  }

  private record RecordingTransport(List<GroupMessage> sent) implements Transport {
    @Override
    public void start(Inbound inbound) {}

    @Override
    public void send(NodeId to, List<GroupMessage> messages) {
      sent.addAll(messages);
    }

    @Override
    public void close() {}
  }
}
