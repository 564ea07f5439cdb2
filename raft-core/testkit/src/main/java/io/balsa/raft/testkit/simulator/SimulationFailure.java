package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import org.jspecify.annotations.Nullable;

/** A failed run. The message contains the seed and describes what has failed. */
public final class SimulationFailure extends AssertionError {
  private static final long serialVersionUID = 1L;

  private final transient SeedRunner.Finding finding;

  private SimulationFailure(SeedRunner.Finding finding, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.finding = finding;
  }

  static SimulationFailure of(SeedRunner.Finding finding, Throwable cause) {
    return new SimulationFailure(finding, finding.report(), cause);
  }

  /**
   * Returns the failure of the simplest run, without a cause: its report contains the exception, and the cause of this
   * failure belongs to another run.
   *
   * @param instructions how to repeat the run
   */
  static SimulationFailure ofSimplest(
      SeedRunner.Finding finding, String instructions, boolean withEvents) {
    String[] report = finding.report().split("\\R", 2);
    String details = report.length == 1 ? "" : "\n" + report[1];
    String events =
        withEvents
            ? "\n" + finding.events()
            : "\nTo print the last events of all nodes, add -Dsim.events=true";
    return new SimulationFailure(finding, report[0] + "\n" + instructions + details + events, null);
  }

  /** Returns the name of the violated property, or the class name of the unexpected exception. */
  public static String property(Throwable cause) {
    if (cause instanceof ApplicationFailure application) {
      return property(application.failure());
    }
    return cause instanceof PropertyViolation failed
        ? failed.property()
        : cause.getClass().getSimpleName();
  }

  @Internal
  public SeedRunner.Finding finding() {
    return finding;
  }

  public long seed() {
    return finding.seed();
  }

  /** Returns the name of the violated property, or the class name of the unexpected exception. */
  public String property() {
    return finding.property();
  }
}
