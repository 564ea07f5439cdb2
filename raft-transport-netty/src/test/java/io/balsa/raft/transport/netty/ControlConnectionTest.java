package io.balsa.raft.transport.netty;

import static io.balsa.raft.transport.netty.ProxiedPair.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.Message;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class ControlConnectionTest {
  @Test
  void readIndexRequestOvertakesAProposalThatNeedsMinutes() throws Exception {
    try (ProxiedPair pair = new ProxiedPair(Duration.ofHours(1))) {
      pair.proxy.limitTo(5000);
      pair.send(ProxiedPair.proposal(1 << 20));
      await(() -> pair.connectionsOpenedByA() == 2);
      Message read = new Message.ReadIndexRequest(1, 1);
      pair.send(read);

      pair.heardByB.awaitCount(any -> true, 1);
      assertThat(pair.heardByB.received()).singleElement().asString().contains(read.toString());
    }
  }
}
