package io.balsa.kv.server.config;

import io.balsa.kv.http.tracing.TracingSettings;
import io.balsa.kv.model.UsageException;
import java.util.Optional;

/** Parses the flags {@code --distributed-tracing-*}. Stateless. */
final class TracingFlags {

  private TracingFlags() {}

  static Optional<TracingSettings> parse(Flags flags) {
    if (!flags.isOn("enable-distributed-tracing")) {
      return Optional.empty();
    }
    String collector = flags.get("distributed-tracing-address");
    if (!collector.matches("[^/\\s]+:[0-9]{1,5}")) {
      throw new UsageException(
          "--distributed-tracing-address must be host:port, not '" + collector + "'");
    }
    return Optional.of(
        new TracingSettings(
            collector,
            flags.get("distributed-tracing-service-name"),
            flags.given("distributed-tracing-instance-id"),
            (int)
                ServerConfig.number(
                    flags, "distributed-tracing-sampling-rate", 0, TracingSettings.SAMPLES_MAX)));
  }
}
