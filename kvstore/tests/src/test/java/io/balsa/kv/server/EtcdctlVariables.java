package io.balsa.kv.server;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names for values that a cluster generates. <code>{id1}</code>, <code>{name1}</code>, <code>{client1}</code> and
 * <code>{peer1}</code> describe the member with the smallest id. <code>{lease1}</code> is the first granted lease. A
 * <code>#</code> marks a decimal id: <code>{id1#}</code>. All other numbers in the output must be equal for both clusters. Not
 * thread-safe.
 */
final class EtcdctlVariables {
  private static final Pattern NAME = Pattern.compile("\\{(\\w+#?)}");

  /** New lease ids: in the output of "lease grant" in three formats, and in the keys of locks. */
  private static final List<Pattern> NEW_LEASES =
      List.of(
          Pattern.compile("lease ([0-9a-f]{16}) granted"),
          Pattern.compile("\"ID\":(\\d+),\"TTL\""),
          Pattern.compile("\"ID\" : (\\d+)\n\"TTL\" : \\d+\n(?!\"Granted)"),
          Pattern.compile("(?m)^\\w+/([0-9a-f]{12,16})$"),
          Pattern.compile("\"\\w+/([0-9a-f]{12,16})\""));

  private final Map<String, String> valueOfName = new LinkedHashMap<>();
  private final Map<String, String> nameOfValue = new LinkedHashMap<>();
  private int leases;

  void define(String name, String value) {
    valueOfName.put(name, value);
    nameOfValue.put(value, name);
  }

  void defineId(String name, long id) {
    define(name, Long.toHexString(id));
    nameOfValue.put(String.format("%016x", id), name);
    define(name + "#", Long.toUnsignedString(id));
  }

  String value(String name) {
    String value = valueOfName.get(name);
    if (value == null) {
      throw new IllegalArgumentException("{" + name + "} isn't one of " + valueOfName.keySet());
    }
    return value;
  }

  /** Replaces names with the values of this cluster. */
  String fill(String text) {
    return NAME.matcher(text).replaceAll(match -> Matcher.quoteReplacement(value(match.group(1))));
  }

  /** Replaces the values of this cluster with their names. */
  String mask(String text) {
    defineLeases(text);
    List<String> values = new ArrayList<>(nameOfValue.keySet());
    values.removeIf(value -> !text.contains(value)); // The pattern of a long value is costly.
    values.sort((a, b) -> b.length() - a.length());
    String masked = text;
    for (String value : values) {
      masked =
          masked.replaceAll(
              "(?<![\\w.])" + Pattern.quote(value) + "(?!\\w)",
              Matcher.quoteReplacement("{" + nameOfValue.get(value) + "}"));
    }
    return masked;
  }

  /** Numbers the new leases in this text. */
  void defineLeases(String text) {
    for (Pattern pattern : NEW_LEASES) {
      Matcher found = pattern.matcher(text);
      while (found.find()) {
        if (!nameOfValue.containsKey(found.group(1))) {
          boolean isDecimal = pattern.pattern().startsWith("\"ID");
          long id =
              isDecimal
                  ? Long.parseUnsignedLong(found.group(1))
                  : Long.parseUnsignedLong(found.group(1), 16);
          defineId("lease" + ++leases, id);
        }
      }
    }
  }
}
