package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.NodeId;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class MemberEndpointsTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");

  private final MemberEndpoints endpoints = new MemberEndpoints();

  @Test
  void answerStaysWithinItsLimit() {
    for (int i = 0; i < 10_000; i++) {
      endpoints.put(NodeId.of("n" + i), "host-%d.example.com:2380".formatted(i));
    }
    Map<String, String> sent = endpoints.toSend();
    assertThat(sent).hasSizeBetween(500, 5_000);
    assertThat(
            new Handshake(A, -1, () -> 0)
                .accept(Handshake.helloTo(0).build(), sent)
                .getSerializedSize())
        .isLessThan(Handshake.ANSWER_BYTES_MAX);
  }

  @Test
  void removedPeerIsForgotten() {
    endpoints.receive(A, Map.of("b", "10.0.0.2:2380", "c", "10.0.0.3:2380"));
    assertThat(endpoints.fromPeers(B)).contains("10.0.0.2:2380");
    endpoints.remove(B);
    assertThat(endpoints.fromPeers(B)).isEmpty();
    assertThat(endpoints.fromPeers(NodeId.of("c"))).isPresent();
  }
}
