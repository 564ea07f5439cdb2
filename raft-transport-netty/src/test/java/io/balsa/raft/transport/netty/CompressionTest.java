package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TestAuthority;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@Tag("slow")
final class CompressionTest {
  private final Random random = new Random(1);

  @ParameterizedTest
  @CsvSource({
    "ALWAYS, AUTO, false, true",
    "ALWAYS, NEVER, false, false",
    "NEVER, ALWAYS, false, false",
    "AUTO, ALWAYS, false, false",
    "ALWAYS, AUTO, true, false",
    "ALWAYS, ALWAYS, true, true"
  })
  void similarMessagesOnLoopbackShrinkOnlyIfForcedAndAccepted(
      Compression sender,
      Compression receiver,
      boolean usesTls,
      boolean shrinks,
      @TempDir Path directory)
      throws Exception {
    TestAuthority authority = new TestAuthority(directory, "ca");
    Optional<TlsContexts> tls =
        usesTls
            ? Optional.of(
                ReloadingTls.load(authority.settings(authority.issue("localhost")).build()))
            : Optional.empty();
    try (ProxiedPair pair = new ProxiedPair(ProxiedPair.PATIENCE, sender, receiver, tls)) {
      Message message = randomProposal(40_000);
      for (int i = 0; i < 10; i++) {
        assertArrives(pair, message);
      }
      assertThat(pair.proxy.forwardedBytes() / 40_000).isEqualTo(shrinks ? 1 : 10);
      // The counters reveal nothing about the content.
      assertThat(pair.b.stats().peer(ProxiedPair.A).orElseThrow().bytesReceived() / 40_000)
          .isEqualTo(10);
      ProxiedPair.await(
          () -> pair.a.stats().peer(ProxiedPair.B).orElseThrow().bytesSent() > 400_000);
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
