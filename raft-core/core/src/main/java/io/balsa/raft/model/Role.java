package io.balsa.raft.model;

import java.time.Duration;

/** The role of a node in its term (paper §5.1). A learner is always a follower. */
public enum Role {
  FOLLOWER,
  /** A node that asks the voters whether it could win an election, without incrementing its term (thesis §9.6). */
  PRE_CANDIDATE,
  CANDIDATE,
  LEADER;

  /**
   * Work that a leader needs in order to serve, and that makes no progress on this node. A stalled leader transfers its
   * leadership as soon as a voter is better off. Slow work that still completes steps is no stall.
   *
   * @param duration the time since the last progress
   * @param isDiskFull whether the work waits for disk space, so that a restart doesn't help
   */
  @MayGrow
  public record Stall(Kind kind, Duration duration, boolean isDiskFull) {
    /** The kinds of work. If several are stalled, a node reports the first. */
    public enum Kind {
      LOG_WRITE("writing the log"),
      LOG_READ("reading the log for a follower"),
      /** Commands, queries, and continuations of futures on the apply thread. */
      APPLY("applying commands"),
      /**
       * Work on snapshots. It counts as stalled only after 20 election timeouts instead of one, because a flush or a capture
       * reports no progress until it ends.
       */
      SNAPSHOT("flushing the state, or writing, reading or restoring a snapshot");

      private final String work;

      Kind(String work) {
        this.work = work;
      }
    }

    /** Describes the stall for operators. */
    @Override
    public String toString() {
      return "no progress for "
          + duration.toMillis()
          + " ms in "
          + kind.work
          + (isDiskFull ? ": the disk is full" : "");
    }
  }
}
