package io.balsa.kv.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Placeholder numbers for revisions relative to the newest or compacted one, and for generated lease ids. They keep a sequence of
 * operations meaningful after any history and on any server. Stateless; thread-safe.
 */
final class Symbols {
  private static final long NEWEST = 1L << 44;
  private static final long COMPACTED = 1L << 45;
  private static final long GENERATED_LEASE = 1L << 46;

  /** The maximum distance of a symbol from its base. */
  private static final long DISTANCE_MAX = 1L << 20;

  private static final Pattern LONG_NUMBER = Pattern.compile("\\d{14}");

  private Symbols() {}

  /** Returns a symbol for the newest revision plus a distance. */
  static long newest(long distance) {
    return NEWEST + distance;
  }

  /** Returns a symbol for the compacted revision plus a distance. */
  static long compacted(long distance) {
    return COMPACTED + distance;
  }

  /** Returns a symbol for the n-th generated lease id. */
  static long generatedLease(long n) {
    return GENERATED_LEASE + n;
  }

  static boolean isGeneratedLease(long id) {
    return isNear(id, GENERATED_LEASE);
  }

  private static boolean isNear(long number, long base) {
    return Math.abs(number - base) < DISTANCE_MAX;
  }

  /** Replaces every symbol with its value. The symbol of a lease that was never granted is kept. */
  static Message resolve(
      Message message, long newest, long compacted, Map<Long, Long> generatedIds) {
    return map(
        message,
        number -> {
          if (isNear(number, NEWEST)) {
            return newest + (number - NEWEST);
          }
          if (isNear(number, COMPACTED)) {
            return compacted + (number - COMPACTED);
          }
          return generatedIds.getOrDefault(number, number);
        });
  }

  /** Returns a copy in which every int64 field, including nested ones, is mapped. */
  static Message map(Message message, LongUnaryOperator mapping) {
    Message.Builder copy = message.toBuilder();
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      copy.setField(field.getKey(), mapped(field.getKey(), field.getValue(), mapping));
    }
    return copy.build();
  }

  private static Object mapped(FieldDescriptor field, Object value, LongUnaryOperator mapping) {
    if (value instanceof List<?> values) {
      List<Object> copies = new ArrayList<>();
      values.forEach(element -> copies.add(mapped(field, element, mapping)));
      return copies;
    }
    if (value instanceof Message nested) {
      return map(nested, mapping);
    }
    boolean signed =
        field.getJavaType() == JavaType.LONG && field.getType() == FieldDescriptor.Type.INT64;
    return signed ? mapping.applyAsLong((Long) value) : value;
  }

  /** Replaces the symbols in a text with readable names. */
  static String withNames(String text) {
    return LONG_NUMBER.matcher(text).replaceAll(Symbols::name);
  }

  private static String name(MatchResult number) {
    long value = Long.parseLong(number.group());
    if (isNear(value, NEWEST)) {
      return "newest%+d".formatted(value - NEWEST);
    }
    if (isNear(value, COMPACTED)) {
      return "compacted%+d".formatted(value - COMPACTED);
    }
    return isGeneratedLease(value) ? "lease#" + (value - GENERATED_LEASE) : number.group();
  }
}
