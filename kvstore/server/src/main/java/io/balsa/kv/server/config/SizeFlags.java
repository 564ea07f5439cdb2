package io.balsa.kv.server.config;

import io.balsa.kv.model.UsageException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses sizes such as {@code 500MiB}. Stateless. */
public final class SizeFlags {
  private static final String LISTS = "balsa-min-list-bytes-per-second";

  private static final Pattern SIZE =
      Pattern.compile("([1-9][0-9]{0,17})B?|([1-9][0-9]{0,8})([KMG])iB");

  private static final String SNAPSHOTS = "balsa-snapshot-bytes-per-second";

  /** A smaller size without a unit is more likely meant in KiB, MiB or GiB than in bytes. */
  private static final long BARE_BYTES_MIN = 100_000;

  private static final long LIST_BYTES_MIN = 1 << 20;

  /** The default rate of list responses, in bytes per second and processor. It takes a few percent of a processor's time. */
  private static final long LIST_BYTES_PER_PROCESSOR = 32 << 20;

  private SizeFlags() {}

  static long listBandwidth(Flags flags) {
    String text = flags.get(LISTS);
    if (text.isEmpty()) {
      return Runtime.getRuntime().availableProcessors() * LIST_BYTES_PER_PROCESSOR;
    }
    if (text.equals("unlimited")) {
      return Long.MAX_VALUE;
    }
    if (!SIZE.matcher(text).matches() || size(LISTS, text) < LIST_BYTES_MIN) {
      throw new UsageException(
          "--"
              + LISTS
              + ": '"
              + text
              + "' must be a size of at least 1MiB, as in 200MiB, or unlimited to disable pacing");
    }
    return bytes(LISTS, text);
  }

  static long snapshotBandwidth(Flags flags) {
    String text = flags.get(SNAPSHOTS);
    return text.equals("0") ? Long.MAX_VALUE : bytes(SNAPSHOTS, text);
  }

  static long bytes(String flag, String text) {
    return parse("--" + flag, text);
  }

  /** @throws UsageException if the text is no size; its message starts with the name */
  public static long parse(String name, String text) {
    long bytes = size(name, text);
    if (bytes < BARE_BYTES_MIN && !text.endsWith("B")) {
      throw new UsageException(
          "%s: '%2$s' needs a unit, as in %2$sMiB, or %2$sB for bytes".formatted(name, text));
    }
    return bytes;
  }

  private static long size(String name, String text) {
    Matcher size = SIZE.matcher(text);
    if (!size.matches()) {
      throw new UsageException(
          name
              + ": '"
              + text
              + "' must be a positive whole number of bytes, or of KiB, MiB or GiB, as in 500MiB");
    }
    return size.group(1) != null
        ? Long.parseLong(size.group(1))
        : Long.parseLong(size.group(2)) << (10 * (1 + "KMG".indexOf(size.group(3))));
  }
}
