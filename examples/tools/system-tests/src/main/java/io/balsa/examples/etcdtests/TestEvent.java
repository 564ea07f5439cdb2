package io.balsa.examples.etcdtests;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.util.Optional;

/**
 * One line of {@code go test -json}. Immutable.
 *
 * @param action such as {@code run}, {@code output}, {@code pass}, {@code fail} or {@code skip}
 * @param test the name of the test, or empty if the event concerns the package
 * @param output the printed text of an {@code output} event, otherwise empty
 * @param seconds the duration of a test that ended, otherwise 0
 */
record TestEvent(String action, String test, String output, double seconds) {

  /** Parses a line. Returns empty for other output, such as errors of the Go toolchain. */
  static Optional<TestEvent> parse(String line) {
    if (!line.startsWith("{")) {
      return Optional.empty();
    }
    try {
      JsonObject event = JsonParser.parseString(line).getAsJsonObject();
      JsonElement elapsed = event.get("Elapsed");
      return event.has("Action")
          ? Optional.of(
              new TestEvent(
                  text(event, "Action"),
                  text(event, "Test"),
                  text(event, "Output"),
                  elapsed == null ? 0 : elapsed.getAsDouble()))
          : Optional.empty();
    } catch (JsonParseException e) {
      return Optional.empty();
    }
  }

  private static String text(JsonObject event, String field) {
    JsonElement value = event.get(field);
    return value == null ? "" : value.getAsString();
  }
}
