package io.balsa.kv.http.tracing;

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
}
