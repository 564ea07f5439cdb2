package io.balsa.kv.ctl.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.io.IOException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

final class CallFailureTest {

  @Test
  void connectionErrorsSayWhatToDo() {
    assertThat(
            tlsError(
                "error:1000045c:SSL routines:OPENSSL_internal:TLSV1_ALERT_CERTIFICATE_REQUIRED"))
        .isEqualTo("the member requires a client certificate: set --cert and --key");
    assertThat(
            CallFailure.describe(
                Status.UNAVAILABLE.withDescription("Network closed for unknown reason")))
        .contains("use https://");
    assertThat(
            CallFailure.describe(
                Status.UNAVAILABLE.withDescription(
                    "Failed ALPN negotiation: Unable to find compatible protocol\nChannel Pipeline: []")))
        .endsWith("is it the member's client port?");
    assertThat(tlsError("issued by CN=ca, which isn't among the trusted CAs of the Java runtime"))
        .contains("CN=ca", "--cacert");
  }

  private static String tlsError(String message) {
    return CallFailure.describe(
        Status.UNAVAILABLE
            .withDescription("io exception")
            .withCause(new IOException(new SSLHandshakeException(message))));
  }

  @Test
  void errorsOfMembersAreUnchanged() {
    assertThat(
            CallFailure.describe(
                Status.PERMISSION_DENIED.withDescription("etcdserver: permission denied")))
        .isEqualTo("etcdserver: permission denied");
    assertThat(CallFailure.describe(Status.UNAVAILABLE.withDescription("io exception\nChannel")))
        .isEqualTo("UNAVAILABLE: io exception");
  }
}
