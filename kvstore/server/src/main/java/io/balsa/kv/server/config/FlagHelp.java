package io.balsa.kv.server.config;

import io.balsa.kv.server.config.Flag.Treatment;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/** The output of {@code --help}: the honoured flags by section, then the ignored and refused flags with reasons. */
public final class FlagHelp {
  private FlagHelp() {}

  public static String text() {
    StringBuilder text = new StringBuilder("Usage: balsa [--FLAG VALUE]...\n\n");
    text.append("Runs a member of a replicated key-value store with the etcd v3 API.\n");
    text.append("The environment variable ETCD_SOME_FLAG sets --some-flag.\n");
    String section = "";
    for (Flag flag : FlagTable.all()) {
      if (flag.isHonoured()) {
        if (!flag.section().equals(section)) {
          section = flag.section();
          text.append('\n').append(section).append(":\n");
        }
        String byDefault =
            flag.defaultValue().isEmpty() || flag.isBoolean()
                ? ""
                : " (" + flag.defaultValue() + ")";
        text.append(String.format("  %-34s %s%s%n", flag.spelling(), flag.help(), byDefault));
      }
    }
    text.append("\nAccepted without effect, because Balsa doesn't need them:\n");
    append(Treatment.UNNECESSARY, text);
    text.append("\nRefused, unless they have their default value:\n");
    append(Treatment.REFUSED, text);
    return text.toString();
  }

  private static void append(Treatment treatment, StringBuilder text) {
    reasons(treatment)
        .forEach((reason, flags) -> text.append("  " + flags + "\n      " + reason + "\n"));
  }

  /** Returns the names of the flags with this treatment, grouped by description. */
  static Map<String, StringJoiner> reasons(Treatment treatment) {
    Map<String, StringJoiner> reasons = new LinkedHashMap<>();
    FlagTable.all().stream()
        .filter(flag -> flag.treatment() == treatment)
        .forEach(flag ->
            reasons
                .computeIfAbsent(flag.description(), reason -> new StringJoiner(", "))
                .add(flag.spelling()));
    return reasons;
  }
}
