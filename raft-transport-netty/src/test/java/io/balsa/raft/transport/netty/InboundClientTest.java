package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class InboundClientTest {
  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, 127.0.0.11, true",
    "::1, ::1, true",
    "192.0.2.1, 192.0.2.1, true",
    "192.0.2.2, 192.0.2.1, false",
    "127.0.0.6, 192.0.2.1, false"
  })
  void clientIsLocalOnlyIfBothEndsAreThisMachine(String source, String target, boolean isLocal) {
    assertThat(
            InboundClient.isLocal(
                new InetSocketAddress(source, 1), new InetSocketAddress(target, 2)))
        .isEqualTo(isLocal);
  }
}
