package io.balsa.raft.testkit.world;

/** Unwinds a task whose process has crashed, or whose world was closed. Catching it doesn't revive the process. */
public final class ProcessKilled extends Error {
  private static final long serialVersionUID = 1L;

  public ProcessKilled() {
    super("the simulated process has ended", null, false, false);
  }
}
