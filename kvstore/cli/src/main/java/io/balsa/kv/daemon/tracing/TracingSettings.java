package io.balsa.kv.daemon.tracing;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flags;
import java.util.Optional;

/**
 * The settings of distributed tracing, from the flags {@code --distributed-tracing-*}. Immutable.
 *
 * @param collector host and port of the OpenTelemetry collector, which receives spans by OTLP over gRPC
 * @param samplesPerMillion how many traces to record per million traces that begin at this member. A trace that a
 *     client begins is recorded if the client records it
 */
public record TracingSettings(
    String collector, String serviceName, Optional<String> instanceId, int samplesPerMillion) {
  public static final int SAMPLES_MAX = 1_000_000;

  /** Parses the flags {@code --distributed-tracing-*}. */
  public static TracingSettings of(Flags flags) {
    String collector = flags.get("distributed-tracing-address");
    if (!collector.matches("[^/\\s]+:[0-9]{1,5}")) {
      throw new UsageException(
          "--distributed-tracing-address must be host:port, not '" + collector + "'");
    }
    return new TracingSettings(
        collector,
        flags.get("distributed-tracing-service-name"),
        flags.given("distributed-tracing-instance-id"),
        (int) flags.number("distributed-tracing-sampling-rate", 0, SAMPLES_MAX));
  }
}
