package io.balsa.raft.objects;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.protobuf.MessageLite;
import io.balsa.raft.model.Bytes;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A field that belongs to a value: it is neither static nor transient.
 *
 * @param name the name in the encoding, which {@code JsonProperty} can keep when the field is renamed
 * @param since the field's {@link Since}, or 0
 * @param zero the value of the field before it is initialized
 */
record StoredField(Field field, String name, int since, @Nullable Object zero) {
  private static final ClassValue<Optional<List<StoredField>>> OF_CLASS =
      new ClassValue<>() {
        @Override
        protected Optional<List<StoredField>> computeValue(Class<?> type) {
          return find(type);
        }
      };

  /** Returns the fields of a class and its superclasses; none if it is opaque. */
  static List<StoredField> of(Class<?> type) {
    return OF_CLASS.get(type).orElse(List.of());
  }

  /** Returns whether the fields are hidden, like those of the JDK's classes, so that a value has only its {@code equals}. */
  static boolean isOpaque(Class<?> type) {
    return OF_CLASS.get(type).isEmpty();
  }

  private static Optional<List<StoredField>> find(Class<?> type) {
    boolean isContainer =
        Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
    boolean mayHaveOpaqueBase = isContainer || Throwable.class.isAssignableFrom(type);
    List<Field> fields = new ArrayList<>();
    for (Class<?> each = type;
        each != null && !(mayHaveOpaqueBase && Values.isStandard(each));
        each = each.getSuperclass()) {
      for (Field field : each.getDeclaredFields()) {
        if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0) {
          fields.add(field);
        }
      }
    }
    boolean isOpaque =
        type.getName().startsWith("java.")
            || type.isArray()
            || type == Bytes.class
            || Enum.class.isAssignableFrom(type)
            || MessageLite.class.isAssignableFrom(type)
            || !fields.stream().allMatch(Field::trySetAccessible);
    return isOpaque
        ? Optional.empty()
        : Optional.of(fields.stream().map(StoredField::describe).toList());
  }

  private static StoredField describe(Field field) {
    return new StoredField(
        field, nameOf(field), Additions.since(field), Values.zero(field.getType()));
  }

  static String nameOf(Field field) {
    JsonProperty property = field.getAnnotation(JsonProperty.class);
    return property == null || property.value().isEmpty() ? field.getName() : property.value();
  }

  @Nullable Object read(Object owner) {
    return Values.read(field, owner);
  }

  /** Returns whether a value of this field is null, 0, false or empty. */
  boolean isDefault(@Nullable Object value) {
    Class<?> type = field.getType();
    return Objects.equals(value, zero)
        || (type == Optional.class && Optional.empty().equals(value))
        || (Collection.class.isAssignableFrom(type)
            && value instanceof Collection<?> all
            && all.isEmpty())
        || (Map.class.isAssignableFrom(type) && value instanceof Map<?, ?> map && map.isEmpty());
  }

  /** Returns a name like {@code Job.tags}. */
  @Override
  public String toString() {
    return field.getDeclaringClass().getSimpleName() + "." + field.getName();
  }
}
