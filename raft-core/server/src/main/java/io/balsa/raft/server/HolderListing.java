package io.balsa.raft.server;

import io.balsa.raft.spi.RaftRuntime.Origin;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/** Formats the holders of locks and job leases as a table, or as one line of JSON. */
final class HolderListing {
  /** Writes only ASCII, so that no name can act on a terminal. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  /** The texts that a table shows without quotes: printable ASCII, without what could be mistaken for a column or an escape. */
  private static final Pattern PLAIN =
      Pattern.compile("(?!-$)(?!.*  )(?! )[ -~&&[^\"\\\\]]+(?<! )");

  private static final String UNKNOWN = "-";

  private HolderListing() {}

  static String locksTable(List<LockHolder> holders) {
    return table(
        List.of("NAME", "TOKEN", "KIND", "HOST", "PID", "THREAD", "AGE", "WAITERS", "STATE"),
        holders,
        holder ->
            List.of(
                cell(holder.name()),
                Long.toString(holder.token()),
                kind(holder),
                cellIfKnown(holder.origin().host()),
                pid(holder.origin()),
                cellIfKnown(holder.origin().thread()),
                holder.age().map(HolderListing::time).orElse(UNKNOWN),
                Integer.toString(holder.waiters()),
                holder.isRevoked() ? "revoked" : "held"));
  }

  static String jobsTable(List<JobLeaseHolder> holders) {
    return table(
        List.of("JOB", "ID", "HOST", "PID", "THREAD", "AGE", "REMAINING", "STATE"),
        holders,
        holder ->
            List.of(
                cell(holder.job()),
                Long.toString(holder.id()),
                cellIfKnown(holder.origin().host()),
                pid(holder.origin()),
                cellIfKnown(holder.origin().thread()),
                time(holder.age()),
                time(holder.remaining()),
                holder.isReleased() ? "released" : "held"));
  }

  private static String kind(LockHolder holder) {
    if (!holder.candidate().isEmpty()) {
      return "leader " + cell(holder.candidate());
    }
    return holder.permits() == 1 ? "lock" : "1 of " + holder.permits() + " permits";
  }

  private static String pid(Origin origin) {
    return origin.pid() == 0 ? UNKNOWN : Long.toString(origin.pid());
  }

  private static String time(Duration time) {
    return String.format(
        Locale.ROOT, "%d:%02d:%02d", time.toHours(), time.toMinutesPart(), time.toSecondsPart());
  }

  private static String cellIfKnown(String text) {
    return text.isEmpty() ? UNKNOWN : cell(text);
  }

  private static String cell(String text) {
    return PLAIN.matcher(text).matches() ? text : json(text, JsonGenerator::writeString);
  }

  private static <T> String table(
      List<String> header, List<T> holders, Function<T, List<String>> toRow) {
    List<List<String>> rows = new ArrayList<>(List.of(header));
    holders.forEach(holder -> rows.add(toRow.apply(holder)));
    return ClusterStatus.table(rows);
  }

  static String locksJson(List<LockHolder> holders) {
    return array(
        holders,
        (json, holder) -> {
          json.writeStringProperty("name", holder.name());
          json.writeNumberProperty("token", holder.token());
          json.writeNumberProperty("permits", holder.permits());
          json.writeStringProperty("candidate", holder.candidate());
          writeOrigin(json, holder.origin());
          json.writeName("ageMillis");
          holder.age().ifPresentOrElse(age -> json.writeNumber(age.toMillis()), json::writeNull);
          json.writeNumberProperty("waiters", holder.waiters());
          json.writeBooleanProperty("isRevoked", holder.isRevoked());
        });
  }

  static String jobsJson(List<JobLeaseHolder> holders) {
    return array(
        holders,
        (json, holder) -> {
          json.writeStringProperty("job", holder.job());
          json.writeNumberProperty("id", holder.id());
          writeOrigin(json, holder.origin());
          json.writeNumberProperty("ageMillis", holder.age().toMillis());
          json.writeNumberProperty("remainingMillis", holder.remaining().toMillis());
          json.writeBooleanProperty("isReleased", holder.isReleased());
        });
  }

  private static void writeOrigin(JsonGenerator json, Origin origin) {
    json.writeStringProperty("host", origin.host());
    json.writeNumberProperty("pid", origin.pid());
    json.writeStringProperty("thread", origin.thread());
  }

  private static <T> String array(List<T> holders, BiConsumer<JsonGenerator, T> properties) {
    return json(
        holders,
        (json, all) -> {
          json.writeStartArray();
          for (T holder : all) {
            properties.accept(json.writeStartObject(), holder);
            json.writeEndObject();
          }
          json.writeEndArray();
        });
  }

  private static <T> String json(T value, BiConsumer<JsonGenerator, T> writer) {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), text)) {
      writer.accept(json, value);
    }
    return text.toString().replace("\177", "\\u007F");
  }
}
