package io.balsa.raft.server.rpc;

import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import java.util.Arrays;
import java.util.List;

/** An administrative step returns its obstacles: the problems because of which it must be repeated. */
public final class Obstacles {
  /** The result of a step that has succeeded. */
  public static final List<Problem> NO_OBSTACLE = List.of();

  private Obstacles() {}

  /** Returns the obstacle of a step that ends without an operator. */
  public static Problem inProgress(String what) {
    return Problem.of(Cause.IN_PROGRESS).withDetail(what);
  }

  /** Returns the exception for a request that doesn't fit the cluster, if no cause describes why. */
  public static RefusedException invalid(String why) {
    return new RefusedException(Problem.of(Cause.INVALID_REQUEST).withDetail(why));
  }

  /** Returns the cause that a host has named, or the general one if the name is empty or comes from a later release. */
  public static Cause causeOf(String name, Cause general) {
    return Arrays.stream(Cause.values())
        .filter(cause -> cause.name().equals(name))
        .findAny()
        .orElse(general);
  }
}
