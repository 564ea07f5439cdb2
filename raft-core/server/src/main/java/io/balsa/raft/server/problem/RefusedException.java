package io.balsa.raft.server.problem;

import java.util.List;

/** Reports that an administrative call had no effect, and will have none. */
public final class RefusedException extends AdminException {
  private static final long serialVersionUID = 1L;

  public RefusedException(Problem problem) {
    this(List.of(problem));
  }

  public RefusedException(List<Problem> problems) {
    this("", problems);
  }

  private RefusedException(String prefix, List<Problem> problems) {
    super(prefix + Problem.describe(problems) + ". Nothing was changed", problems);
  }

  /** Returns the exception of a call that has waited for these problems to end, and then given up. */
  public static RefusedException afterWaiting(List<Problem> problems) {
    return new RefusedException("not finished: ", problems);
  }
}
