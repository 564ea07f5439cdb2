package io.balsa.kv.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError.Code;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class CallMetricsTest {

  /** The labels must spell status codes as Go does, because existing alert rules match them. */
  @Test
  void statusCodesHaveGoSpelling() {
    assertThat(Arrays.stream(Code.values()).map(Code::goName))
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
      versions.onCall(true, "3." + i);
    }
    assertThat(registry.scrape().get(0).getDataPoints()).hasSizeBetween(10, 100);
  }
}
