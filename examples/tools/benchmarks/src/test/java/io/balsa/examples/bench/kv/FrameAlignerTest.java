package io.balsa.examples.bench.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FrameAlignerTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 8, 9, 10, 100, 5_000, 100_000})
  void passesAllBytesAndOnlyCompleteFrames(int readBytes) {
    Random random = new Random(1);
    ByteBuf sent = Unpooled.buffer();
    Set<Integer> frameEnds = new HashSet<>(Set.of(0));
    for (int payloadBytes : new int[] {0, 1, 0, 300, 16_384, 8, 0}) {
      byte[] rest = new byte[6 + payloadBytes];
      random.nextBytes(rest);
      frameEnds.add(sent.writeMedium(payloadBytes).writeBytes(rest).writerIndex());
    }

    EmbeddedChannel channel = new EmbeddedChannel(new FrameAligner());
    for (int at = 0; at < sent.writerIndex(); at += readBytes) {
      channel.writeInbound(sent.copy(at, Math.min(readBytes, sent.writerIndex() - at)));
    }

    ByteBuf received = Unpooled.buffer();
    for (ByteBuf part = channel.readInbound(); part != null; part = channel.readInbound()) {
      assertThat(received.writeBytes(part).writerIndex()).isIn(frameEnds);
      assertThat(part.release()).isTrue();
    }
    assertThat(received).isEqualTo(sent);
  }
}
