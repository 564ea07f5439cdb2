package io.balsa.examples.chaos.checker;

import java.util.ArrayList;
import java.util.List;

/**
 * The result of a check. Immutable.
 * @param checked the number of checked items; if it is 0, the check proves nothing
 * @param violations the messages of the first violations
 * @param count the number of all violations
 * @param note additional information, such as the reason why the check was skipped
 */
public record Verdict(
    String check, long checked, List<String> violations, long count, String note) {
  public Verdict {
    violations = List.copyOf(violations);
  }

  public static Verdict of(Findings findings) {
    return findings.verdict();
  }

  /** Creates the result of a skipped check. */
  public static Verdict skipped(String check, String reason) {
    return new Verdict(check, 0, List.of(), 0, reason);
  }

  public Verdict plus(Verdict other) {
    List<String> all = new ArrayList<>(violations);
    all.addAll(other.violations);
    return new Verdict(check, checked + other.checked, all, count + other.count, note + other.note);
  }

  public boolean isViolated() {
    return count > 0;
  }
}
