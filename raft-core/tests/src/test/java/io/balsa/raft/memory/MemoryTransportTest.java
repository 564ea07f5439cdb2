package io.balsa.raft.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.testkit.contract.TransportContract;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MemoryTransportTest extends TransportContract {
  private final MemoryNetwork network = new MemoryNetwork();

  @Override
  protected Transport transport(NodeId self) {
    return network.transport(self);
  }

  @Test
  void cutLinkDropsBothDirectionsUntilHealed() throws Exception {
    RecordingInbound inboundOfA = new RecordingInbound();
    Transport a = start(A, inboundOfA);
    RecordingInbound inboundOfB = new RecordingInbound();
    Transport b = start(B, inboundOfB);

    network.cut(A, B);
    a.send(B, numbered(0, 10));
    b.send(A, numbered(0, 10));
    network.heal();

    connect(a, B, inboundOfB);
    connect(b, A, inboundOfA);
    assertThat(messages(inboundOfA)).isEmpty();
    assertThat(messages(inboundOfB)).isEmpty();
  }

  @Test
  void linkCutInOneDirectionCarriesTheOther() throws Exception {
    RecordingInbound inboundOfA = new RecordingInbound();
    Transport a = start(A, inboundOfA);
    RecordingInbound inboundOfB = new RecordingInbound();
    Transport b = start(B, inboundOfB);

    network.cutOneWay(A, B);
    a.send(B, numbered(0, 10));
    connect(b, A, inboundOfA);

    network.heal();
    connect(a, B, inboundOfB);
    assertThat(messages(inboundOfB)).isEmpty();
  }

  @Test
  void peerBehindCutLinkIsNotReportedUnreachable() throws Exception {
    RecordingInbound inboundOfA = new RecordingInbound();
    Transport a = start(A, inboundOfA);
    RecordingInbound inboundOfB = new RecordingInbound();
    Transport b = start(B, inboundOfB);
    RecordingInbound inboundOfC = new RecordingInbound();
    Transport c = start(C, inboundOfC);
    for (NodeId peer : List.of(B, C)) {
      connect(a, peer, peer.equals(B) ? inboundOfB : inboundOfC);
    }

    network.isolate(B);
    b.close();
    c.close();

    inboundOfA.awaitUnreachable(C, 1);
    assertThat(inboundOfA.unreachable()).containsExactly(C);
  }
}
