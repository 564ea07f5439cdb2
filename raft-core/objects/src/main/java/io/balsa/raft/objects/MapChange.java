package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.type.TypeReference;

/** The event of a replicated map. {@code value} is empty if the key was removed. */
record MapChange<K, V>(K key, Optional<V> value) {
  /** The fields that decide whether two records are equal; none if the class has its own {@code equals}. */
  private static final ClassValue<List<Field>> COMPARED =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          // Detects a record's generated equals by its modifier: the compiler makes it final.
          boolean isGenerated =
              Arrays.stream(type.getDeclaredMethods())
                  .anyMatch(method ->
                      method.getName().equals("equals") && Modifier.isFinal(method.getModifiers()));
          return Arrays.stream(type.getDeclaredFields())
              .filter(field -> isGenerated && !Modifier.isStatic(field.getModifiers()))
              .filter(Field::trySetAccessible)
              .toList();
        }
      };

  /**
   * Returns the topic of a map's changes. The map's {@link ValueType.Factory} later resolves {@code K} and {@code V} by their
   * names.
   */
  static <K, V> Topic<MapChange<K, V>> topic() {
    return new Topic<>("", new TypeReference<MapChange<K, V>>() {}.getType(), 0);
  }

  /**
   * Returns a text that is the same for equal keys, in all processes and releases; neither an encoding nor a hash code is.
   * Different keys can share a text.
   */
  static String eventKey(@Nullable Object key) {
    return switch (key) {
      case String _, Long _, Integer _, UUID _ -> String.valueOf(key);
      case Enum<?> constant -> constant.name();
      case Bytes bytes -> HexFormat.of().formatHex(bytes.toByteArray());
      // Sorts the fields' texts, and omits those that are empty or 0. The result then stays the
      // same if a release reorders or adds fields.
      case Record fields ->
          COMPARED.get(fields.getClass()).stream()
              .map(field -> eventKey(Values.read(field, fields)))
              .filter(text -> !text.isEmpty() && !text.equals("0"))
              .sorted()
              .collect(Collectors.joining("/"));
      case null, default -> "";
    };
  }
}
