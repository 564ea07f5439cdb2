package io.balsa.raft.server.rpc;

/** An administrative step returns its obstacle: a sentence that tells the operator why the step must be repeated. */
public final class Obstacles {
  /** The result of a step that has succeeded. It is empty, also on the wire. */
  public static final String NO_OBSTACLE = "";

  private Obstacles() {}
}
