package io.balsa.raft.objects;

import com.google.protobuf.ByteString;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.objects.wire.ObjectsWire.MethodResult;
import io.balsa.raft.spi.Digests;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A class of exceptions that a caller receives with its own type, its message and its fields. Immutable. */
final class ExceptionType {
  private final Map<StoredField, ValueType> fields = new LinkedHashMap<>();
  private final List<Creator> creators = new ArrayList<>();

  private record Creator(Constructor<?> constructor, boolean takesMessage, boolean takesFields) {}

  /** @throws InvalidConfigException if callers can't recreate the exception */
  ExceptionType(Class<?> type, String method, ValueType.Factory types) {
    for (StoredField field : StoredField.of(type)) {
      fields.put(
          field, types.of(field.field().getGenericType(), "the non-transient field " + field));
    }
    addCreator(type, true, false);
    addCreator(type, true, true);
    boolean buildsMessage = creators.removeIf(this::altersMessage);
    if (!buildsMessage || !fields.isEmpty()) {
      addCreator(type, false, true);
    }
    if (creators.isEmpty() && buildsMessage) {
      throw new InvalidConfigException(
          ("%s declares %s, whose message callers can't rebuild: keep each parameter of its constructor in a field, in the same order,"
                  + " or let the constructor take the whole message")
              .formatted(method, type.getName()));
    } else if (creators.isEmpty()) {
      throw new InvalidConfigException(
          "%s declares %s, which callers can't receive: add a constructor whose parameters are the message, the fields, or both"
              .formatted(method, type.getName()));
    }
  }

  private void addCreator(Class<?> type, boolean takesMessage, boolean takesFields) {
    List<Class<?>> parameters = new ArrayList<>(takesMessage ? List.of(String.class) : List.of());
    if (takesFields) {
      fields.keySet().forEach(field -> parameters.add(field.field().getType()));
    }
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (List.of(constructor.getParameterTypes()).equals(parameters)) {
        var _ = constructor.trySetAccessible();
        creators.add(new Creator(constructor, takesMessage, takesFields));
      }
    }
  }

  /**
   * Returns whether the constructor's string is only a part of the message, as in {@code super("no value for " + key)}. The
   * signature doesn't show that, so this method calls the constructor.
   */
  private boolean altersMessage(Creator creator) {
    String sample = "a sample message";
    Map<StoredField, @Nullable Object> zeros = new LinkedHashMap<>();
    fields.keySet().forEach(field -> zeros.put(field, field.zero()));
    try {
      return create(creator, sample, zeros)
          .map(Exception::getMessage)
          .filter(message -> message.contains(sample) && !message.equals(sample))
          .isPresent();
    } catch (RuntimeException e) {
      return false; // An overridden getMessage() may need real values in the fields.
    }
  }

  /**
   * Adds the exception's fields to the result, except those that are null or newer than the finalized version.
   *
   * @throws IllegalArgumentException if a field can't be stored whole
   */
  void encodeFields(Throwable thrown, Release release, MethodResult.Builder result) {
    fields.forEach((field, type) -> {
      Object value = field.read(thrown);
      if (value != null && field.since() <= release.finalized()) {
        result.putExceptionFields(field.name(), Envelopes.field(type.encode(value, release)));
      }
    });
  }

  long digestFields(Throwable thrown, int version) {
    long sum = 0;
    for (Map.Entry<StoredField, ValueType> each : fields.entrySet()) {
      StoredField field = each.getKey();
      Object value = field.read(thrown);
      if (!field.isDefault(value) && field.since() <= version) {
        sum +=
            Digests.combine(
                ValueDigest.ofText(field.name()), each.getValue().digest(value, version));
      }
    }
    return sum;
  }

  /**
   * Recreates an exception; empty if all constructors fail. Prefers the constructor that yields the original message, because
   * a single string can be the message or a field. If none does, for example after a release has reworded the message, a suppressed
   * exception carries the original.
   *
   * @throws IllegalArgumentException if this version can't read a field
   */
  Optional<Exception> decode(MethodResult result, TypeGraph writable) {
    Map<StoredField, @Nullable Object> values = new LinkedHashMap<>();
    fields.forEach((field, type) -> {
      ByteString encoded = result.getExceptionFieldsMap().get(field.name());
      values.put(
          field,
          encoded == null ? field.zero() : type.decodeReply(Envelopes.bytes(encoded), writable));
    });
    Optional<Exception> fallback = Optional.empty();
    for (Creator creator : creators) {
      Optional<Exception> created = create(creator, result.getMessage(), values);
      if (created.isPresent() && result.getMessage().equals(created.get().getMessage())) {
        return created;
      }
      fallback = fallback.or(() -> created);
    }
    if (fallback.isPresent() && !result.getMessage().isEmpty()) {
      fallback
          .get()
          .addSuppressed(new ReplicatedCallException(result.getException(), result.getMessage()));
    }
    return fallback;
  }

  private static Optional<Exception> create(
      Creator creator, String message, Map<StoredField, @Nullable Object> values) {
    List<@Nullable Object> arguments = new ArrayList<>();
    if (creator.takesMessage()) {
      arguments.add(message);
    }
    if (creator.takesFields()) {
      arguments.addAll(values.values());
    }
    try {
      Exception created = (Exception) creator.constructor().newInstance(arguments.toArray());
      for (StoredField field : values.keySet()) {
        field.field().set(created, values.get(field));
      }
      return Optional.of(created);
    } catch (ReflectiveOperationException | RuntimeException e) {
      return Optional.empty();
    }
  }
}
