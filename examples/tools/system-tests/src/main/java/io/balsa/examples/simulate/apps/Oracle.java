package io.balsa.examples.simulate.apps;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The assertion with which the example applications' workloads report a violated property. */
final class Oracle {
  private Oracle() {}

  @FormatMethod
  static void check(
      boolean holds, String property, @FormatString String format, @Nullable Object... arguments) {
    if (!holds) {
      throw new PropertyViolation(property, String.format(Locale.ROOT, format, arguments));
    }
  }
}
