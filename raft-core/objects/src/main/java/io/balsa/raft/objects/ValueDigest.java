package io.balsa.raft.objects;

import com.fasterxml.jackson.annotation.JsonTypeName;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Digests;
import java.lang.reflect.Array;
import java.lang.reflect.Type;
import java.net.URI;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Computes canonical digests of one declared type's values, as of a finalized version. Immutable.
 *
 * <p>A difference quarantines a replica, so the digest omits all that may differ between correct ones: the order of sets, maps and
 * fields, the classes of collections, the names of classes outside of sealed types, fields that have their default or aren't
 * finalized, and opaque values without a stable text. Releases of Balsa compare these digests, so they must never change.
 */
final class ValueDigest {
  private static final long NULL = 1;
  private static final long OPAQUE = 2;

  /** The opaque types whose {@code toString} is the same in all processes. */
  private static final List<Class<?>> PRINTABLE =
      List.of(
          Number.class,
          Character.class,
          CharSequence.class,
          TemporalAccessor.class,
          TemporalAmount.class,
          ZoneId.class,
          UUID.class,
          URI.class,
          BitSet.class,
          Currency.class,
          OptionalInt.class,
          OptionalLong.class);

  /** The digests of an enum's constants, by their ordinals. */
  private static final ClassValue<long[]> OF_CONSTANTS =
      new ClassValue<>() {
        @Override
        protected long[] computeValue(Class<?> type) {
          return Arrays.stream(type.getEnumConstants())
              .mapToLong(each -> ofText(StoredField.nameOf(Values.fieldOf((Enum<?>) each))))
              .toArray();
        }
      };

  private final boolean areListsOrdered;
  private final int version;
  private final TypeGraph types;

  /** @param areListsOrdered false for a state, because a correct {@code save} can list the contents of a hash table */
  ValueDigest(Type type, int version, boolean areListsOrdered) {
    this.areListsOrdered = areListsOrdered;
    this.version = version;
    this.types = new TypeGraph(List.of(type), version);
  }

  /** @throws IllegalArgumentException if the value is nested too deeply, or has a cycle */
  long of(@Nullable Object value) {
    return of(value, 0);
  }

  /** Uses {@link String#hashCode}, which the language specifies and each string caches. */
  static long ofText(String text) {
    return Digests.combine(text.length(), text.hashCode());
  }

  private long of(@Nullable Object value, int depth) {
    return switch (value) {
      case null -> NULL;
      case String text -> ofText(text);
      case Long _, Integer _, Short _, Byte _ -> Digests.combine(0, ((Number) value).longValue());
      case Boolean flag -> ofText(flag.toString());
      case Enum<?> constant -> OF_CONSTANTS.get(constant.getDeclaringClass())[constant.ordinal()];
      case Object _ when depth > Values.DEPTH_MAX ->
          throw new IllegalArgumentException(
              "a value has more than " + Values.DEPTH_MAX + " levels");
      case Optional<?> optional -> of(optional.orElse(null), depth + 1);
      case Record _ -> ofFields(value, depth + 1);
      case Map<?, ?> map -> ofEntries(map, depth + 1);
      case Collection<?> all ->
          ofElements(
              all, areListsOrdered && (all instanceof List || all instanceof Deque), depth + 1);
      default ->
          StoredField.isOpaque(value.getClass())
              ? ofOpaque(value, depth + 1)
              : ofFields(value, depth + 1);
    };
  }

  private long ofEntries(Map<?, ?> map, int depth) {
    long sum = 0;
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      sum += Digests.combine(of(entry.getKey(), depth), of(entry.getValue(), depth));
    }
    return sum;
  }

  private long ofElements(Collection<?> all, boolean isOrdered, int depth) {
    long digest = 0;
    int position = 0;
    for (Object element : all) {
      digest += Digests.combine(isOrdered ? position++ : 0, of(element, depth));
    }
    return digest;
  }

  private long ofFields(Object value, int depth) {
    long sum = types.isAlternative(value) ? ofText(nameOf(value.getClass())) : 0;
    for (StoredField field : StoredField.of(value.getClass())) {
      sum += ofField(field, field.read(value), depth);
    }
    return sum;
  }

  private static String nameOf(Class<?> alternative) {
    JsonTypeName name = alternative.getAnnotation(JsonTypeName.class);
    return name == null || name.value().isEmpty() ? alternative.getSimpleName() : name.value();
  }

  private long ofField(StoredField field, @Nullable Object part, int depth) {
    if (field.since() > version || field.isDefault(part)) {
      return 0;
    }
    // Uses the declared type to decide whether the order of the elements counts, because loading a
    // snapshot can change a collection's runtime class.
    Class<?> declared = field.field().getType();
    boolean isQueue = declared == Queue.class || Deque.class.isAssignableFrom(declared);
    long digest =
        (declared == Collection.class || isQueue) && part instanceof Collection<?> all
            ? ofElements(all, isQueue, depth + 1)
            : of(part, depth);
    return Digests.combine(ofText(field.name()), digest);
  }

  private long ofOpaque(Object value, int depth) {
    return switch (value) {
      case Double _, Float _ ->
          Digests.combine(1, Double.doubleToLongBits(((Number) value).doubleValue()));
      case Instant time -> Digests.combine(time.getEpochSecond(), time.getNano());
      case Date date -> of(date.getTime(), depth);
      case Bytes bytes -> Digests.of(bytes);
      case byte[] bytes -> Digests.of(Bytes.wrap(bytes));
      case Message message -> ofMessage(message, depth);
      case Object array when array.getClass().isArray() -> ofArray(array, depth);
      default ->
          PRINTABLE.stream().anyMatch(type -> type.isInstance(value))
              ? ofText(value.toString())
              : OPAQUE;
    };
  }

  private long ofArray(Object array, int depth) {
    long sum = 0;
    for (int i = 0; i < Array.getLength(array); i++) {
      sum += Digests.combine(i, of(Array.get(array, i), depth));
    }
    return sum;
  }

  private long ofMessage(Message message, int depth) {
    long sum = 0;
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      List<?> parts =
          field.getValue() instanceof List<?> repeated ? repeated : List.of(field.getValue());
      List<Object> plain = parts.stream().map(ValueDigest::withoutProtobufTypes).toList();
      sum +=
          Digests.combine(
              field.getKey().getNumber(),
              ofElements(plain, areListsOrdered && !field.getKey().isMapField(), depth));
    }
    return sum;
  }

  private static Object withoutProtobufTypes(Object part) {
    return switch (part) {
      case ByteString bytes -> Digests.of(Envelopes.bytes(bytes));
      case EnumValueDescriptor constant -> constant.getNumber();
      default -> part;
    };
  }
}
