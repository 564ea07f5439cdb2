package io.balsa.raft.objects;

import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives the new fields of a state the values that they have in a new object. Doesn't look into collections. */
final class InitialValues {
  private static final Logger log = LoggerFactory.getLogger(InitialValues.class);

  private InitialValues() {}

  /**
   * Returns the saved state, in which each unset field whose {@link Since} is above the version has its value from the initial
   * state.
   *
   * @param saved a decoded state, which may be changed
   * @param initial a copy of the initial state, whose parts the result takes over
   */
  static Object fill(Object saved, Object initial, int version) {
    if (saved.getClass() != initial.getClass()) {
      return saved;
    }
    Map<String, @Nullable Object> parts = new HashMap<>();
    boolean isChanged = false;
    try {
      for (StoredField field : StoredField.of(saved.getClass())) {
        Object part = field.read(saved);
        Object first = field.read(initial);
        Object filled = part;
        if (field.since() > version) {
          filled = field.isDefault(part) ? first : part; // A constructor may have computed it.
        } else if (part != null && first != null) {
          filled = fill(part, first, version);
        }
        isChanged |= filled != part;
        parts.put(field.field().getName(), filled);
        if (filled != part && !(saved instanceof Record)) {
          field.field().set(saved, filled);
        }
      }
      return isChanged && saved instanceof Record ? newRecord(saved.getClass(), parts) : saved;
    } catch (ReflectiveOperationException e) {
      OutOfMemory.rethrowIfCauseOf(e);
      // Only logs the failure. It occurs on every replica, so an exception would stop them all,
      // when the upgrade can no longer be rolled back.
      log.warn(
          "{} refuses the initial values of its new fields, which stay absent",
          saved.getClass(),
          e);
      return saved;
    }
  }

  static Object newRecord(Class<?> type, Map<String, @Nullable Object> parts)
      throws ReflectiveOperationException {
    List<RecordComponent> components = List.of(type.getRecordComponents());
    Constructor<?> canonical =
        type.getDeclaredConstructor(
            components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new));
    canonical.setAccessible(true);
    return canonical.newInstance(
        components.stream().map(each -> parts.get(each.getName())).toArray());
  }
}
