package io.balsa.raft.objects;

import com.google.protobuf.MessageLite;
import io.balsa.raft.model.Bytes;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedSet;
import java.util.Spliterator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Inspects values field by field, independently of their codec and of their {@code equals}. */
enum Values {
  /** Compares arguments and results, whose receivers all get the same copy. */
  CALL,

  /** Compares states. A restarted replica continues with the copy, so its collections must also treat new elements alike. */
  STATE;

  /** The names of the collections that have no data besides their elements. */
  private static final Pattern STANDARD =
      Pattern.compile(
          "java\\.|kotlin\\.collections\\.|com\\.google\\.(protobuf\\.|common\\.collect\\.\\w*Immutable)");

  /** The deepest nesting of an argument. A state that contains it must remain within the limits of its codec. */
  private static final int DEPTH_MAX = 100;

  /** The stored fields of a class; absent if it is opaque, like those of the JDK, and so has only its {@code equals}. */
  private static final ClassValue<Optional<List<Field>>> FIELDS =
      new ClassValue<>() {
        @Override
        protected Optional<List<Field>> computeValue(Class<?> type) {
          return findFields(type);
        }
      };

  private static Optional<List<Field>> findFields(Class<?> type) {
    List<Field> fields = new ArrayList<>();
    boolean isContainer =
        Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
    for (Class<?> each = type;
        each != Object.class && !(isContainer && isStandard(each));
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
    return isOpaque ? Optional.empty() : Optional.of(fields);
  }

  static boolean isOrdered(Set<?> set) {
    return set.spliterator().hasCharacteristics(Spliterator.ORDERED);
  }

  /** Returns the first part of the value that differs in the copy, such as {@code Job.tags: HashSet}. */
  Optional<String> difference(@Nullable Object value, @Nullable Object copy) {
    if (value == null || copy == null) {
      return unless(value == copy, value);
    } else if (value instanceof Map<?, ?> map && copy instanceof Map<?, ?> other) {
      return inContainer(map, map.keySet(), other, other.keySet())
          .or(() -> first(map.values(), valuesInOrderOf(map, other)));
    } else if (value instanceof Collection<?> all && copy instanceof Collection<?> other) {
      return inContainer(all, all, other, other);
    } else if (value.getClass() != copy.getClass()) {
      return unless(false, value);
    } else if (value instanceof Optional || value instanceof Object[]) {
      return difference(elements(value), elements(copy));
    }
    return FIELDS.get(value.getClass()).isEmpty()
        ? unless(Objects.deepEquals(value, copy), value)
        : inFields(value, copy);
  }

  private Optional<String> inContainer(
      Object value, Collection<?> all, Object copy, Collection<?> copies) {
    boolean isAlike =
        all.size() == copies.size()
            && (value.getClass() == copy.getClass() || isReplaceable(value))
            && Objects.equals(comparator(all), comparator(copies))
            && capacity(all) == capacity(copies)
            && (this == CALL
                || (isSorted(all) == isSorted(copies)
                    && (all instanceof Set) == (copies instanceof Set)));
    return unless(isAlike, value)
        .or(() -> first(all, elementsInOrderOf(all, copies)))
        .or(() -> inFields(value, copy));
  }

  /** Returns whether a collection or map of another class can behave like this one. */
  private boolean isReplaceable(Object container) {
    if (container instanceof Queue) {
      return container.getClass() == ArrayDeque.class || container.getClass() == LinkedList.class;
    }
    return isStandard(container.getClass())
        && !(container instanceof IdentityHashMap)
        && !(this == STATE && (container instanceof EnumSet || container instanceof EnumMap));
  }

  private static boolean isStandard(Class<?> container) {
    return STANDARD.matcher(container.getName()).lookingAt();
  }

  /** Also recognizes views, such as those of {@code Collections.unmodifiableMap}. */
  private static boolean isSorted(Collection<?> all) {
    return all instanceof SortedSet || all.spliterator().hasCharacteristics(Spliterator.SORTED);
  }

  private static @Nullable Comparator<?> comparator(Collection<?> all) {
    if (all instanceof SortedSet<?> set) {
      return set.comparator();
    } else if (all instanceof PriorityQueue<?> queue) {
      return queue.comparator();
    } else if (all instanceof PriorityBlockingQueue<?> queue) {
      return queue.comparator();
    }
    return isSorted(all) ? all.spliterator().getComparator() : null;
  }

  private static int capacity(Collection<?> all) {
    return all instanceof BlockingQueue<?> queue ? queue.remainingCapacity() : Integer.MAX_VALUE;
  }

  private Optional<String> inFields(Object value, Object copy) {
    for (Field field : FIELDS.get(value.getClass()).orElse(List.of())) {
      Optional<String> inField = difference(read(field, value), read(field, copy));
      if (inField.isPresent()) {
        return Optional.of(
            value.getClass().getSimpleName() + "." + field.getName() + ": " + inField.get());
      }
    }
    return Optional.empty();
  }

  private static Optional<String> unless(boolean isSame, @Nullable Object value) {
    return isSame
        ? Optional.empty()
        : Optional.of(value == null ? "null" : value.getClass().getName());
  }

  private Optional<String> first(Collection<?> values, Collection<?> copies) {
    Iterator<?> copy = copies.iterator();
    for (Object value : values) {
      Optional<String> found = difference(value, copy.next());
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  private static Collection<?> valuesInOrderOf(Map<?, ?> map, Map<?, ?> copy) {
    return isOrdered(map.keySet()) ? copy.values() : map.keySet().stream().map(copy::get).toList();
  }

  private static Collection<?> elementsInOrderOf(Collection<?> all, Collection<?> copy) {
    if (!(all instanceof Set<?> set) || isOrdered(set)) {
      return copy;
    }
    Map<Object, Object> index = new HashMap<>();
    copy.forEach(element -> index.put(element, element));
    return set.stream().map(index::get).toList();
  }

  /**
   * Returns the highest {@link Since} of the classes, enum constants and fields that the value uses.
   *
   * @throws IllegalArgumentException if the value is nested too deeply, or has a cycle
   */
  static int version(Object value) {
    return version(value, 0);
  }

  private static int version(@Nullable Object value, int depth) {
    if (value == null) {
      return 0;
    } else if (value instanceof Enum<?> constant) {
      return since(constant);
    } else if (depth > DEPTH_MAX) {
      throw new IllegalArgumentException("an argument has more than " + DEPTH_MAX + " levels");
    } else if (value instanceof Map<?, ?> map) {
      return Math.max(version(map.keySet(), depth), version(map.values(), depth));
    }
    int version = since(value.getClass());
    if (value instanceof Collection || value instanceof Optional || value instanceof Object[]) {
      for (Object element : elements(value)) {
        version = Math.max(version, version(element, depth + 1));
      }
      return version;
    }
    for (Field field : FIELDS.get(value.getClass()).orElse(List.of())) {
      Object part = read(field, value);
      if (!isDefault(field.getType(), part)) {
        version = Math.max(version, Math.max(since(field), version(part, depth + 1)));
      }
    }
    return version;
  }

  static int since(AnnotatedElement element) {
    Since since = element.getAnnotation(Since.class);
    return since == null ? 0 : since.value();
  }

  private static int since(Enum<?> constant) {
    try {
      return since(constant.getDeclaringClass().getField(constant.name()));
    } catch (NoSuchFieldException e) {
      throw new AssertionError("each constant has a field", e);
    }
  }

  /** Returns the value of an uninitialized field. */
  static @Nullable Object zero(Class<?> type) {
    return type.isPrimitive() && type != void.class
        ? Array.get(Array.newInstance(type, 1), 0)
        : null;
  }

  private static boolean isDefault(Class<?> type, @Nullable Object value) {
    return Objects.equals(value, zero(type))
        || (type == Optional.class && Optional.empty().equals(value))
        || (Collection.class.isAssignableFrom(type)
            && value instanceof Collection<?> all
            && all.isEmpty())
        || (Map.class.isAssignableFrom(type) && value instanceof Map<?, ?> map && map.isEmpty());
  }

  /** Returns the elements of a collection, an {@code Optional} or an array. */
  private static Collection<?> elements(Object container) {
    if (container instanceof Collection<?> all) {
      return all;
    }
    return container instanceof Optional<?> optional
        ? optional.stream().toList()
        : Arrays.asList((Object[]) container);
  }

  static @Nullable Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new AssertionError("the field was made accessible", e);
    }
  }
}
