package io.balsa.kv.health;

import java.time.Duration;
import java.util.List;

/** Formats lists and quantities for findings. */
public final class Words {
  private Words() {}

  static String list(List<String> items) {
    int last = items.size() - 1;
    return last < 1
        ? String.join("", items)
        : String.join(", ", items.subList(0, last)) + " and " + items.get(last);
  }

  /** Formats a size in the binary units of the flags. {@code balsactl} uses it too, so that its figures match the findings. */
  public static String size(long bytes) {
    if (bytes < 10 << 10) {
      return bytes + " bytes";
    }
    return bytes < 10 << 20
        ? (bytes >> 10) + " KiB"
        : Math.round(bytes / (double) (1 << 20)) + " MiB";
  }

  static String time(double millis) {
    Duration time = Duration.ofMillis(Math.round(millis));
    if (time.toSeconds() < 2) {
      return time.toMillis() + " ms";
    } else if (time.toMinutes() < 2) {
      return time.toSeconds() + " s";
    }
    return time.toHours() < 2 ? time.toMinutes() + " min" : time.toHours() + " h";
  }

  static String percent(double share) {
    return Math.round(100 * share) + " %";
  }
}
