package io.balsa.kv.server.config;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.quota.QuotaSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the limits of clients and key prefixes, which are lists of {@code NAME=LIMIT}, and of long responses. Stateless. */
final class QuotaFlags {
  private static final String RATES = "balsa-client-rate-limits";
  private static final String QUOTAS = "balsa-prefix-quotas";
  private static final String LISTS = "balsa-min-list-bytes-per-second";

  private static final Pattern RATE = Pattern.compile("[1-9][0-9]{0,6}");
  private static final Pattern SIZE =
      Pattern.compile("([1-9][0-9]{0,17})|([1-9][0-9]{0,8})([KMG])iB");

  private static final long LIST_BYTES_MIN = 1 << 20;

  /** Sending this much per second takes a few percent of a processor's time. */
  private static final long LIST_BYTES_PER_PROCESSOR = 32 << 20;

  private QuotaFlags() {}

  /** @throws UsageException if a flag has an invalid value */
  static QuotaSettings parse(Flags flags) {
    Map<ByteString, Long> quotas = new HashMap<>();
    limits(
            flags,
            QUOTAS,
            "PREFIX=SIZE, as in /registry/events/=500MiB",
            size -> bytes(QUOTAS, size))
        .forEach((prefix, bytes) -> quotas.put(ByteString.copyFromUtf8(prefix), bytes));
    return new QuotaSettings(
        limits(flags, RATES, "NAME=CALLS, as in backup=100", QuotaFlags::rate),
        quotas,
        listBandwidth(flags));
  }

  private static long listBandwidth(Flags flags) {
    String text = flags.get(LISTS);
    if (text.isEmpty()) {
      return Runtime.getRuntime().availableProcessors() * LIST_BYTES_PER_PROCESSOR;
    }
    if (text.equals("unlimited")) {
      return QuotaSettings.UNLIMITED;
    }
    if (!SIZE.matcher(text).matches() || bytes(LISTS, text) < LIST_BYTES_MIN) {
      throw new UsageException(
          "--"
              + LISTS
              + ": '"
              + text
              + "' must be a size of at least 1MiB, as in 200MiB, or unlimited to disable pacing");
    }
    return bytes(LISTS, text);
  }

  private static Map<String, Long> limits(
      Flags flags, String flag, String form, ToLongFunction<String> parser) {
    Map<String, Long> limits = new HashMap<>();
    for (String element : flags.list(flag)) {
      int separator = element.lastIndexOf('=');
      if (separator < 1) {
        throw new UsageException("--" + flag + ": '" + element + "' must have the form " + form);
      }
      String name = element.substring(0, separator);
      if (name.contains("=") && name.contains(";")) {
        throw new UsageException(
            "--" + flag + ": separate the limits in '" + element + "' with commas");
      }
      if (name.endsWith("*") && !(flag.equals(RATES) && name.equals(QuotaSettings.OTHER_CLIENTS))) {
        throw new UsageException(
            "--" + flag + ": '" + name + "' can't contain a wildcard; use the form " + form);
      }
      if (limits.put(name, parser.applyAsLong(element.substring(separator + 1))) != null) {
        throw new UsageException("--" + flag + ": '" + name + "' has two limits");
      }
    }
    return limits;
  }

  private static long rate(String text) {
    if (text.equals("unlimited")) {
      return QuotaSettings.UNLIMITED;
    }
    if (!RATE.matcher(text).matches()) {
      throw new UsageException(
          "--"
              + RATES
              + ": '"
              + text
              + "' must be a number of calls per second from 1 to 9999999, or unlimited");
    }
    return Long.parseLong(text);
  }

  static long bytes(String flag, String text) {
    Matcher size = SIZE.matcher(text);
    if (!size.matches()) {
      throw new UsageException(
          "--"
              + flag
              + ": '"
              + text
              + "' must be a positive whole number of bytes, or of KiB, MiB or GiB, as in 500MiB");
    }
    return size.group(1) != null
        ? Long.parseLong(size.group(1))
        : Long.parseLong(size.group(2)) << (10 * (1 + "KMG".indexOf(size.group(3))));
  }
}
