package io.balsa.raft.objects;

import java.lang.reflect.AnnotatedElement;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the fields, enum constants and subtypes in a value that later application versions have added; see {@link Since}. */
final class Additions {
  /** A version that is at least as high as any {@link Since}, so that no field is excluded. */
  static final int ALL = Integer.MAX_VALUE;

  /** The {@link Since} versions of an enum's constants, by their ordinals. */
  private static final ClassValue<int[]> OF_CONSTANTS =
      new ClassValue<>() {
        @Override
        protected int[] computeValue(Class<?> type) {
          return Arrays.stream(type.getEnumConstants())
              .mapToInt(each -> since(Values.fieldOf((Enum<?>) each)))
              .toArray();
        }
      };

  private final int version;
  private final int depthMax;

  /**
   * The {@link Since} versions of the fields that the value's encoding may contain. A record's encoding omits fields with default
   * values, but that of another class doesn't.
   */
  private final NavigableSet<Integer> fields = new TreeSet<>();

  private Addition newest = Addition.NONE;
  private Addition newestVariant = Addition.NONE;

  /** @param part the field, class or enum constant, for messages */
  record Addition(int version, Object part) {
    static final Addition NONE = new Addition(0, "nothing");

    private Addition orNewer(int since, Object other) {
      return since > version ? new Addition(since, other) : this;
    }

    @Override
    public String toString() {
      return part + ", which has @Since(" + version + ")";
    }
  }

  /**
   * Searches the value for parts that are marked with {@link Since}.
   *
   * @param version fields above this version are noted, but their contents aren't
   * @throws IllegalArgumentException if the value is nested too deeply, or has a cycle
   */
  Additions(Object value, int version, int depthMax) {
    this.version = version;
    this.depthMax = depthMax;
    visit(value, 0);
  }

  /**
   * Returns the part with the highest {@link Since} version that the value uses. A field is unused while it is null, 0, false or
   * empty.
   */
  Addition newest() {
    return newest;
  }

  /** Returns the newest enum constant or subtype. Unlike a field, these can't be left out of an encoding. */
  Addition newestVariant() {
    return newestVariant;
  }

  /** Returns the highest {@link Since} version of the value's fields that is at most {@code limit}, or 0. */
  int versionOfFields(int limit) {
    return Objects.requireNonNullElse(fields.floor(limit), 0);
  }

  private void visit(@Nullable Object value, int depth) {
    if (value == null || Values.isScalar(value)) {
      return;
    } else if (value instanceof Enum<?> constant) {
      addVariant(OF_CONSTANTS.get(constant.getDeclaringClass())[constant.ordinal()], constant);
      return;
    } else if (depth > depthMax) {
      throw new IllegalArgumentException("a value has more than " + depthMax + " levels");
    }
    addVariant(since(value.getClass()), value.getClass());
    switch (value) {
      case Map<?, ?> map -> {
        visit(map.keySet(), depth);
        visit(map.values(), depth);
      }
      case Collection<?> _, Optional<?> _, Object[] _ -> {
        for (Object element : Values.elements(value)) {
          visit(element, depth + 1);
        }
      }
      default -> visitFields(value, depth);
    }
  }

  private void visitFields(Object value, int depth) {
    for (StoredField field : StoredField.of(value.getClass())) {
      Object part = field.read(value);
      if (field.since() > 0 && !field.isDefault(part)) {
        newest = newest.orNewer(field.since(), field);
        fields.add(field.since());
      } else if (field.since() > 0 && !(value instanceof Record)) {
        fields.add(field.since());
      }
      if (field.since() <= version) {
        visit(part, depth + 1);
      }
    }
  }

  private void addVariant(int since, Object variant) {
    newest = newest.orNewer(since, variant);
    newestVariant = newestVariant.orNewer(since, variant);
  }

  static int since(AnnotatedElement element) {
    Since since = element.getAnnotation(Since.class);
    return since == null ? 0 : since.value();
  }
}
