package io.balsa.kv.server.config;

import java.util.regex.Pattern;

/** The effective flags for a bug report. A value is omitted unless it is known to be no secret. Stateless. */
final class ShownFlags {
  /** Matches the flags whose values are shown in addition to switches, numbers and durations: paths, addresses, sizes and choices. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          ".*-(file|dir|urls|per-second)|name|initial-cluster(-state)?|feature-gates|metrics|auto-compaction-mode"
              + "|cipher-suites|tls-(min|max)-version|log-(level|outputs|format)"
              + "|balsa-(memory|peer-compression|backup-url|moved-from|bootstrap-quorum|stateful-set|console)");

  /** Only values without white space are shown. This hides the content of a PEM file that was passed instead of its path. */
  private static final Pattern ONE_WORD = Pattern.compile("\\S+");

  private ShownFlags() {}

  static String of(Flags flags) {
    StringBuilder changed = new StringBuilder("# Set\n");
    StringBuilder defaults = new StringBuilder("\n# Defaults\n");
    for (Flag flag : FlagTable.all()) {
      String value = flags.get(flag.name());
      if (!value.equals(flag.defaultValue())) {
        changed.append(flag.spelling() + "=" + (isShown(flag, value) ? value : "(omitted)") + "\n");
      } else if (flag.isHonoured()) {
        defaults.append(flag.spelling() + "=" + value + "\n");
      }
    }
    return changed.append(defaults).toString();
  }

  private static boolean isShown(Flag flag, String value) {
    return flag.isHonoured() // The values of other flags are never validated.
        && ONE_WORD.matcher(value).matches()
        && (flag.isBoolean()
            || flag.isNumber()
            || flag.isDuration()
            || HARMLESS.matcher(flag.name()).matches());
  }
}
