package io.balsa.raft.server;

import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/** Writes one JSON object, so that the server needn't depend on a JSON library. Not thread-safe. */
final class JsonObject {
  private final StringJoiner members = new StringJoiner(",", "{", "}");

  /** Adds a property. An empty optional is written as null, and a value without a JSON type as its {@code toString}. */
  JsonObject put(String name, Object value) {
    members.add(encode(name) + ":" + encode(value));
    return this;
  }

  private static String encode(Object value) {
    if (value instanceof Optional<?> optional) {
      return optional.map(JsonObject::encode).orElse("null");
    } else if (value instanceof List<?> list) {
      return list.stream().map(JsonObject::encode).collect(Collectors.joining(",", "[", "]"));
    } else if (value instanceof Integer
        || value instanceof Boolean
        || value instanceof JsonObject) {
      return value.toString();
    }
    return value
        .toString()
        .chars()
        .mapToObj(
            c ->
                c < ' ' || c > '~' || c == '"' || c == '\\'
                    ? "\\u%04x".formatted(c)
                    : Character.toString(c))
        .collect(Collectors.joining("", "\"", "\""));
  }

  @Override
  public String toString() {
    return members.toString();
  }
}
