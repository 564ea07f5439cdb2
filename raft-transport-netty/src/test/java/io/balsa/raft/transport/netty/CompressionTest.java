package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@Tag("slow")
final class CompressionTest {
  private final Random random = new Random(1);

  @ParameterizedTest
  @CsvSource({
    "ALWAYS, AUTO, true",
    "ALWAYS, NEVER, false",
    "NEVER, ALWAYS, false",
    "AUTO, ALWAYS, false"
  })
  void similarMessagesOnLoopbackShrinkOnlyIfForcedAndAccepted(
      Compression sender, Compression receiver, boolean shrinks) throws Exception {
    try (ProxiedPair pair = new ProxiedPair(ProxiedPair.PATIENCE, sender, receiver)) {
      Message message = randomProposal(4_000);
      for (int i = 0; i < 10; i++) {
        assertArrives(pair, message);
      }
      assertThat(pair.b.stats().peer(ProxiedPair.A).orElseThrow().bytesReceived() / 4_000)
          .isEqualTo(shrinks ? 1 : 10);
    }
  }

  @Test
  void compressedAndPlainFramesAlternate() throws Exception {
    try (ProxiedPair pair =
        new ProxiedPair(ProxiedPair.PATIENCE, Compression.ALWAYS, Compression.AUTO)) {
      for (int size : List.of(300, 10, 128 << 10, 3 << 20, (2 << 20) - 100, 300)) {
        assertArrives(pair, randomProposal(size));
        assertArrives(pair, ProxiedPair.proposal(size));
      }
    }
  }

  @Test
  void newConnectionBeginsANewStream() throws Exception {
    try (ProxiedPair pair =
        new ProxiedPair(ProxiedPair.PATIENCE, Compression.ALWAYS, Compression.AUTO)) {
      pair.a.removePeer(ProxiedPair.B); // The proxy would hide that B closes the connection.
      pair.a.setPeer(ProxiedPair.B, pair.b.localAddress().orElseThrow());
      Message message = randomProposal(4_000);
      assertArrives(pair, message);
      pair.b.removePeer(ProxiedPair.A);
      ProxiedPair.await(() -> !pair.a.isConnected(ProxiedPair.B));
      pair.b.setPeer(ProxiedPair.A, pair.a.localAddress().orElseThrow());
      ProxiedPair.await(() -> pair.a.isConnected(ProxiedPair.B));
      assertArrives(pair, message);
    }
  }

  private static void assertArrives(ProxiedPair pair, Message message) throws InterruptedException {
    int before = pair.heardByB.received().size();
    pair.send(message);
    pair.heardByB.awaitCount(any -> true, before + 1);
    assertThat(pair.heardByB.received().get(before).message().message()).isEqualTo(message);
  }

  private Message randomProposal(int size) {
    byte[] command = new byte[size];
    random.nextBytes(command);
    return new Message.ProposeRequest(1, 1, List.of(Bytes.wrap(command)));
  }
}
