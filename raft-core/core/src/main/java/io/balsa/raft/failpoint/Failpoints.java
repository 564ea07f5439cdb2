package io.balsa.raft.failpoint;

import org.jspecify.annotations.Nullable;

/**
 * Triggers {@link Failpoint}s. Thread-safe.
 *
 * <p>Failpoints do nothing unless the system property {@code balsa.failpoints} arms them at JVM start, for example
 * {@code -Dbalsa.failpoints=LOG_AFTER_WRITE=crash@3;APPLY_BEFORE=delay:200@1+}. Each name has an action:
 *
 * <ul>
 *   <li>{@code crash}: halts the process like {@code kill -9}, with exit code 137.
 *   <li>{@code delay:MILLIS}: blocks the thread.
 *   <li>{@code fail}: throws an unchecked exception, to simulate a bug.
 * </ul>
 *
 * <p>With the suffix {@code @N}, only the Nth call triggers the action (default: the first). With {@code @N+}, the Nth
 * call and all later calls trigger it.
 */
public final class Failpoints {
  /** The system property that arms failpoints. */
  public static final String PROPERTY = "balsa.failpoints";

  private static final @Nullable ArmedFailpoints ARMED = armed(System.getProperty(PROPERTY));

  private Failpoints() {}

  /** Triggers the failpoint if it is armed. */
  public static void at(Failpoint point) {
    if (ARMED != null) {
      ARMED.trigger(point.name());
    }
  }

  /** Returns whether any failpoint is armed, so that servers can log a warning. */
  public static boolean areArmed() {
    return ARMED != null;
  }

  private static @Nullable ArmedFailpoints armed(@Nullable String property) {
    return property == null || property.isEmpty() ? null : ArmedFailpoints.parse(property);
  }
}
