package io.balsa.raft.server.problem;

import java.util.List;

/** Reports that an administrative call has failed. The subclass tells whether the call may have changed something. */
@SuppressWarnings("serial") // The list comes from List.copyOf, and is serializable.
public abstract sealed class AdminException extends IllegalStateException
    permits RefusedException, OutcomeUnknownException {
  private static final long serialVersionUID = 1L;

  private final List<Problem> problems;

  AdminException(String message, List<Problem> problems) {
    super(message);
    this.problems = List.copyOf(problems);
  }

  /** Returns why the call has failed, or what it was still waiting for at its timeout. */
  public List<Problem> problems() {
    return problems;
  }

  /** Returns whether one of the {@link #problems} has this cause. */
  public boolean has(Cause cause) {
    return problems.stream().anyMatch(problem -> problem.cause() == cause);
  }
}
