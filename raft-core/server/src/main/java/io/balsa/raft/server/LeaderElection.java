package io.balsa.raft.server;

import io.balsa.raft.server.locks.Candidate;

/** The candidacy of this process; see {@link ReplicatedLocks#elect}. Independent of Raft's leader. Thread-safe. */
public final class LeaderElection implements AutoCloseable {
  private final Candidate candidate;

  LeaderElection(Candidate candidate) {
    this.candidate = candidate;
  }

  /** Returns whether this process has a leadership that {@link LockHold#isValid is valid}. */
  public boolean isLeader() {
    return candidate.isLeader();
  }

  /**
   * Withdraws the candidate. If it leads, {@link LockHold#lost} completes on this thread, and the leadership is then released.
   * Idempotent.
   */
  @Override
  public void close() {
    candidate.close();
  }
}
