package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.output.CtlException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Reads the memory of a member from its metrics. Immutable. */
record MemberMemory(URI url) {
  private static final String METRIC = "process_resident_memory_bytes ";
  private static final int MEBIBYTE = 1 << 20;

  static MemberMemory of(Optional<String> metricsUrl, String endpoint) {
    if (metricsUrl.isEmpty() && endpoint.matches("(https|unixs?):.*")) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "set --metrics-url to one of the member's --listen-metrics-urls, which need no certificate");
    }
    String base = endpoint.startsWith("http://") ? endpoint : "http://" + endpoint;
    return new MemberMemory(URI.create(metricsUrl.orElse(base + "/metrics")));
  }

  double megabytes() throws IOException {
    try (InputStream metrics = url.toURL().openStream()) {
      return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .filter(line -> line.startsWith(METRIC))
              .mapToDouble(line -> Double.parseDouble(line.substring(METRIC.length())))
              .findFirst()
              .orElseThrow(() -> new CtlException(url + " doesn't contain " + METRIC.strip()))
          / MEBIBYTE;
    }
  }
}
