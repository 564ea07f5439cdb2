package io.balsa.kv.http;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.rpc.CallException;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the header {@code Grpc-Timeout}, which limits the duration of a call: {@code 500m} means 500 ms. Stateless. */
final class GatewayTimeout {
  private static final String HEADER = "grpc-timeout";

  private static final Pattern FORMAT = Pattern.compile("([0-9]{1,18})([HMSmun])");

  private static final Map<String, TimeUnit> UNITS =
      Map.of(
          "H", TimeUnit.HOURS,
          "M", TimeUnit.MINUTES,
          "S", TimeUnit.SECONDS,
          "m", TimeUnit.MILLISECONDS,
          "u", TimeUnit.MICROSECONDS,
          "n", TimeUnit.NANOSECONDS);

  private GatewayTimeout() {}

  /** @throws CallException if the header is invalid */
  static OptionalLong nanos(HttpHeaders headers) {
    String timeout = headers.get(HEADER);
    if (timeout == null) {
      return OptionalLong.empty();
    }
    Matcher parts = FORMAT.matcher(timeout);
    TimeUnit unit = parts.matches() ? UNITS.get(parts.group(2)) : null;
    if (unit == null) {
      throw new CallException(Code.INVALID_ARGUMENT, "invalid grpc-timeout: " + timeout);
    }
    return OptionalLong.of(unit.toNanos(Long.parseLong(parts.group(1))));
  }
}
