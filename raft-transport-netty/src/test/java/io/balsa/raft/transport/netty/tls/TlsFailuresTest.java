package io.balsa.raft.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;

import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class TlsFailuresTest {
  /** JDK 25 starts a message with the name of the alert, whether it has sent or received the alert. */
  @Test
  void ownRefusalIsNotBlamedOnTheOtherHost() {
    assertThat(describe("(certificate_required) Empty client certificate chain"))
        .startsWith("the other host has no certificate");
    assertThat(describe("(handshake_failure) no cipher suites in common"))
        .doesNotContain("the other host refuses")
        .contains("no cipher suites in common");
    assertThat(describe("(certificate_required) Received fatal alert: certificate_required"))
        .startsWith("the other host requires a certificate");
  }

  private static String describe(String message) {
    return TlsFailures.describe(new SSLHandshakeException(message));
  }
}
