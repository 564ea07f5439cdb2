package io.balsa.kv.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.http.metrics.ClientVersions;
import io.grpc.Metadata;
import io.grpc.Status;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class CallMetricsTest {

  /** Alert rules contain these names. */
  @Test
  void statusCodesHaveGoSpelling() {
    assertThat(Arrays.stream(Status.Code.values()).map(CallMetrics::codeName))
        .containsExactly(
            "OK",
            "Canceled",
            "Unknown",
            "InvalidArgument",
            "DeadlineExceeded",
            "NotFound",
            "AlreadyExists",
            "PermissionDenied",
            "ResourceExhausted",
            "FailedPrecondition",
            "Aborted",
            "OutOfRange",
            "Unimplemented",
            "Internal",
            "Unavailable",
            "DataLoss",
            "Unauthenticated");
  }

  @Test
  void clientsCanNotCreateUnlimitedMetrics() {
    PrometheusRegistry registry = new PrometheusRegistry();
    ClientVersions versions = new ClientVersions(registry);
    for (int i = 0; i < 1000; i++) {
      Metadata headers = new Metadata();
      headers.put(
          Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3." + i);
      versions.onCall(true, headers);
    }
    assertThat(registry.scrape().get(0).getDataPoints()).hasSizeBetween(10, 100);
  }
}
