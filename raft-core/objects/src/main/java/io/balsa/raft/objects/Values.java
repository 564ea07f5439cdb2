package io.balsa.raft.objects;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedList;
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

/**
 * Compares values field by field, independently of their codec and of their {@code equals}.
 *
 * @param version fields whose {@link Since} is higher aren't compared
 */
record Values(boolean isState, int version) {
  /** Compares arguments and results. Less strict than {@link #STATE}, because all their receivers get the same decoded copy. */
  static final Values CALL = new Values(false, Additions.ALL);

  /**
   * Compares states. A restarted replica continues with the decoded copy, so the copy's collections must also behave like the
   * originals when elements are added.
   */
  static final Values STATE = new Values(true, Additions.ALL);

  /** The names of the collections that have no data besides their elements. */
  private static final Pattern STANDARD =
      Pattern.compile(
          "java\\.|kotlin\\.collections\\.|com\\.google\\.(protobuf\\.|common\\.collect\\.\\w*Immutable)");

  /** The deepest nesting of any value. */
  static final int DEPTH_MAX = 1_000;

  Values asOf(int former) {
    return new Values(isState, former);
  }

  /** Recognizes the most frequent values without parts, faster than the checks for interfaces can. */
  static boolean isScalar(Object value) {
    return value instanceof String
        || value instanceof Long
        || value instanceof Integer
        || value instanceof Boolean;
  }

  static boolean isOrdered(Set<?> set) {
    return set.spliterator().hasCharacteristics(Spliterator.ORDERED);
  }

  /** Returns the first part of the value that differs in the copy, such as {@code Job.tags: HashSet}. */
  Optional<String> difference(@Nullable Object value, @Nullable Object copy) {
    if (value == null || copy == null || value == copy) {
      return unless(value == copy, value);
    } else if (isScalar(value)) {
      return unless(value.equals(copy), value);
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
    return StoredField.isOpaque(value.getClass())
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
            && (!isState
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
        && !(isState && (container instanceof EnumSet || container instanceof EnumMap));
  }

  static boolean isStandard(Class<?> container) {
    return STANDARD.matcher(container.getName()).lookingAt();
  }

  /** Returns whether the collection keeps itself sorted, even behind a view such as those of {@code Collections.unmodifiableMap}. */
  private static boolean isSorted(Collection<?> all) {
    return all instanceof SortedSet || all.spliterator().hasCharacteristics(Spliterator.SORTED);
  }

  private static @Nullable Comparator<?> comparator(Collection<?> all) {
    return switch (all) {
      case SortedSet<?> set -> set.comparator();
      case PriorityQueue<?> queue -> queue.comparator();
      case PriorityBlockingQueue<?> queue -> queue.comparator();
      default -> isSorted(all) ? all.spliterator().getComparator() : null;
    };
  }

  private static int capacity(Collection<?> all) {
    return all instanceof BlockingQueue<?> queue ? queue.remainingCapacity() : Integer.MAX_VALUE;
  }

  private Optional<String> inFields(Object value, Object copy) {
    for (StoredField field : StoredField.of(value.getClass())) {
      Optional<String> inField =
          field.since() > version
              ? Optional.empty()
              : difference(field.read(value), field.read(copy));
      if (inField.isPresent()) {
        return Optional.of(field + ": " + inField.get());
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

  /** Returns the value of an uninitialized field. */
  static @Nullable Object zero(Class<?> type) {
    return type.isPrimitive() && type != void.class
        ? Array.get(Array.newInstance(type, 1), 0)
        : null;
  }

  /** Returns the elements of a collection, an {@code Optional} or an array. */
  static Collection<?> elements(Object container) {
    return switch (container) {
      case Collection<?> all -> all;
      case Optional<?> optional -> optional.stream().toList();
      default -> Arrays.asList((Object[]) container);
    };
  }

  static Field fieldOf(Enum<?> constant) {
    try {
      return constant.getDeclaringClass().getField(constant.name());
    } catch (NoSuchFieldException e) {
      throw new AssertionError("each constant has a field", e);
    }
  }

  static @Nullable Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new AssertionError("the field was made accessible", e);
    }
  }
}
