package io.balsa.raft.server.problem;

import java.util.List;

/**
 * Reports that an administrative call may have taken effect, wholly or in part, or may still do so. Read the status, or remove
 * the {@link #problems} and repeat the call.
 */
public final class OutcomeUnknownException extends AdminException {
  private static final long serialVersionUID = 1L;

  public OutcomeUnknownException(Problem problem) {
    this(List.of(problem));
  }

  public OutcomeUnknownException(List<Problem> problems) {
    super(
        "not finished: "
            + Problem.describe(problems)
            + ". The call may have taken effect. Repeat the call to continue",
        problems);
  }
}
