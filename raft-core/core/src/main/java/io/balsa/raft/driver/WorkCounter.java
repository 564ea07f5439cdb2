package io.balsa.raft.driver;

/** Counts the unfinished tasks and the completed steps of one kind of work, for {@link ProgressMonitor}. Thread-safe. */
final class WorkCounter {
  private int unfinished;
  private long steps;

  synchronized void begin() {
    unfinished++;
  }

  synchronized void nextStep() {
    steps++;
  }

  synchronized void end() {
    unfinished--;
    steps++;
  }

  /** Returns a number that changes with each step, or {@link ProgressMonitor#IDLE}. */
  synchronized long position() {
    return unfinished == 0 ? ProgressMonitor.IDLE : steps;
  }
}
