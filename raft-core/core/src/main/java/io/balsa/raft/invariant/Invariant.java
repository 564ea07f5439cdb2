package io.balsa.raft.invariant;

import java.util.Locale;

/** Assertions that are always enabled. If an invariant is violated, the node stops before it sends another message. */
public final class Invariant {
  private Invariant() {}

  /**
   * @param format as for {@link String#format(String, Object...)}; formatted only if the check fails
   * @throws InvariantViolation if the condition is false
   */
  public static void check(boolean condition, String format, Object... args) {
    if (!condition) {
      throw violation(format, args);
    }
  }

  /** As {@link #check(boolean, String, Object...)}, without an array and boxed numbers for each successful check. */
  public static void check(boolean condition, String format, long first, long second) {
    if (!condition) {
      throw violation(format, first, second);
    }
  }

  /** As {@link #check(boolean, String, Object...)}, without an array and boxed numbers for each successful check. */
  public static void check(boolean condition, String format, long first, long second, long third) {
    if (!condition) {
      throw violation(format, first, second, third);
    }
  }

  private static InvariantViolation violation(String format, Object... args) {
    return new InvariantViolation(String.format(Locale.ROOT, format, args));
  }
}
