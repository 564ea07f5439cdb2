package io.balsa.kv.http;

import io.grpc.CallOptions;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the header {@code Grpc-Timeout}, which limits the duration of a call: {@code 500m} means 500 ms. Stateless. */
final class GatewayTimeout {
  static final String HEADER = "grpc-timeout";

  private static final Pattern FORMAT = Pattern.compile("([0-9]{1,8})([HMSmun])");

  private static final Map<String, TimeUnit> UNITS =
      Map.of(
          "H", TimeUnit.HOURS,
          "M", TimeUnit.MINUTES,
          "S", TimeUnit.SECONDS,
          "m", TimeUnit.MILLISECONDS,
          "u", TimeUnit.MICROSECONDS,
          "n", TimeUnit.NANOSECONDS);

  private GatewayTimeout() {}

  /** Returns the options for the call; empty if the header is invalid. */
  static Optional<CallOptions> options(HttpHeaders headers) {
    String timeout = headers.get(HEADER);
    if (timeout == null) {
      return Optional.of(CallOptions.DEFAULT);
    }
    Matcher parts = FORMAT.matcher(timeout);
    TimeUnit unit = parts.matches() ? UNITS.get(parts.group(2)) : null;
    return Optional.ofNullable(unit)
        .map(known -> CallOptions.DEFAULT.withDeadlineAfter(Long.parseLong(parts.group(1)), known));
  }
}
