package io.balsa.raft.transport.netty.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import org.junit.jupiter.api.Test;

final class PayloadBytesTest {

  @Test
  void payloadIsNeverCopied() {
    byte[] array = {1, 2, 3, 4};
    Bytes converted = PayloadBytes.fromWire(PayloadBytes.toWire(Bytes.wrap(array, 1, 2)));

    array[1] = 9;

    assertThat(converted.toByteArray()).containsExactly(9, 3);
  }
}
