package io.balsa.raft.invariant;

import java.util.Locale;

/** Assertions that are always enabled. If an invariant is violated, the node stops before it sends another message. */
public final class Invariant {
  /** Reports a violated invariant. The cause is a bug in Balsa, or corrupt memory or storage. The node stops. */
  public static final class Violation extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public Violation(String message) {
      super(message);
    }
  }

  private Invariant() {}

  /**
   * @param format as for {@link String#format(String, Object...)}; formatted only if the check fails
   * @throws Violation if the condition is false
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

  private static Violation violation(String format, Object... args) {
    return new Violation(String.format(Locale.ROOT, format, args));
  }
}
