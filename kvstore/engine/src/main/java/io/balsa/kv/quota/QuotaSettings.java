package io.balsa.kv.quota;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The limits of clients and key prefixes. Immutable.
 *
 * @param callsPerSecond the rate limit of each user or common name, and of {@link #OTHER_CLIENTS}
 * @param prefixBytes the maximum total size of the current keys and values with each prefix
 * @param listBytesPerSecondMin the bandwidth that long responses keep even if they slow down writes
 */
public record QuotaSettings(
    Map<String, Long> callsPerSecond,
    Map<ByteString, Long> prefixBytes,
    long listBytesPerSecondMin) {
  /** Stands for each client without a limit of its own. */
  public static final String OTHER_CLIENTS = "*";

  /** The rate of a client that is exempt from the limit of {@link #OTHER_CLIENTS}. */
  public static final long UNLIMITED = Long.MAX_VALUE;

  public QuotaSettings {
    callsPerSecond = Map.copyOf(callsPerSecond);
    prefixBytes = Collections.unmodifiableMap(new LinkedHashMap<>(prefixBytes));
  }
}
