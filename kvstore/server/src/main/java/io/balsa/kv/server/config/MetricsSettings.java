package io.balsa.kv.server.config;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.UsageException;
import java.util.List;

/**
 * Which metrics a member measures. Immutable.
 *
 * @param isExtensive whether to measure the duration of calls
 * @param prefixes the key prefixes whose folders have their own metrics
 */
public record MetricsSettings(boolean isExtensive, List<ByteString> prefixes) {

  static MetricsSettings of(Flags flags) {
    return new MetricsSettings(
        flags.oneOf("metrics", "basic", "extensive").equals("extensive"),
        flags.list("balsa-metrics-prefixes").stream().map(MetricsSettings::prefix).toList());
  }

  private static ByteString prefix(String prefix) {
    if (!prefix.endsWith("/")) {
      throw new UsageException(
          "--balsa-metrics-prefixes: '" + prefix + "' must end with a slash, as in /registry/");
    }
    return ByteString.copyFromUtf8(prefix);
  }
}
