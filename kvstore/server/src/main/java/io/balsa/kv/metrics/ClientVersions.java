package io.balsa.kv.metrics;

import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Counts calls by the API version that their client states. Thread-safe. */
public final class ClientVersions {

  private static final String UNKNOWN = "unknown";

  /** The longest version text that gets its own counter. Clients choose the text, so the number of versions is limited too. */
  private static final int LENGTH_MAX = 16;

  private static final int VERSIONS_MAX = 50;

  private final Map<String, LongAdder> unary = new ConcurrentHashMap<>();
  private final Map<String, LongAdder> streams = new ConcurrentHashMap<>();

  public ClientVersions(PrometheusRegistry registry) {
    CounterWithCallback.builder()
        .name("etcd_server_client_requests_total")
        .help("Calls by the API version of the client.")
        .labelNames("type", "client_api_version")
        .callback(counter -> {
          unary.forEach((version, calls) -> counter.call(calls.sum(), "unary", version));
          streams.forEach((version, calls) -> counter.call(calls.sum(), "stream", version));
        })
        .register(registry);
  }

  public void onCall(boolean isUnary, @Nullable String version) {
    Map<String, LongAdder> calls = isUnary ? unary : streams;
    LongAdder counter = calls.get(version == null ? UNKNOWN : version);
    if (counter == null) {
      boolean isAccepted =
          version != null && version.length() <= LENGTH_MAX && calls.size() < VERSIONS_MAX;
      counter = calls.computeIfAbsent(isAccepted ? version : UNKNOWN, name -> new LongAdder());
    }
    counter.increment();
  }
}
