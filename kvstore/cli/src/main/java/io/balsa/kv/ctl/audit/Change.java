package io.balsa.kv.ctl.audit;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.output.QuotedText;
import io.balsa.kv.model.UserText;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** One line of the audit. Clients choose the keys and names, so both formats escape them. Not thread-safe. */
final class Change {
  private static final String COLUMNS = "%-24s  %10s  %-26s  %-13s  %s";
  static final String HEADER = COLUMNS.formatted("TIME", "REVISION", "USER", "ACTION", "OBJECT");

  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  private final String action;
  private final String object;
  private final Map<String, Object> details = new LinkedHashMap<>();
  private long revision;

  /** @param object the key, or the name or the id of what has changed */
  Change(String action, String object) {
    this.action = action;
    this.object = object;
  }

  /** Sets the revision, which only changes of keys have. */
  Change at(long newRevision) {
    revision = newRevision;
    return this;
  }

  /** Adds a named detail to the line: a number, a text, or secret data as a {@link ByteString}. Ignores an empty text. */
  Change with(String name, Object detail) {
    if (!detail.equals("")) {
      details.put(name, detail);
    }
    return this;
  }

  Change withoutSecrets() {
    details.values().removeIf(ByteString.class::isInstance);
    return this;
  }

  String row(long timeMillis, String user) {
    StringBuilder text = new StringBuilder(word(object));
    details.forEach((name, detail) ->
        text.append("  ")
            .append(name)
            .append('=')
            .append(
                detail instanceof ByteString data
                    ? QuotedText.quote(data)
                    : word(detail.toString())));
    return COLUMNS.formatted(
        time(timeMillis), revision == 0 ? "-" : revision, word(user), action, text);
  }

  String json(long timeMillis, String user) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("time", time(timeMillis));
    if (revision != 0) {
      fields.put("revision", revision);
    }
    fields.put("user", user);
    fields.put("action", action);
    fields.put("object", object);
    fields.putAll(details);
    fields.replaceAll((name, field) -> jsonValue(field));
    return Output.json(fields);
  }

  private static Object jsonValue(Object field) {
    if (field instanceof ByteString data) {
      return Base64.getEncoder().encodeToString(data.toByteArray());
    }
    return field instanceof String text ? UserText.exact(text) : field;
  }

  static String time(long millis) {
    return millis == Long.MAX_VALUE ? "an unknown time" : TIME.format(Instant.ofEpochMilli(millis));
  }

  /** Quotes a text that could be mistaken for several columns or for none. */
  private static String word(String text) {
    if (text.isEmpty()) {
      return "-";
    }
    return text.contains(" ") || text.equals("-") ? QuotedText.quote(text) : UserText.exact(text);
  }
}
