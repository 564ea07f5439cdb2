package io.balsa.examples.bench.raft.trial;

/** A request to the child JVM that runs a measured library. The JVM answers with one row of results. */
public record Step(Kind kind, String system, Load load, long millis) {
  /** What the JVM does. */
  public enum Kind {
    /** Runs the load without pauses, and measures nothing. */
    WARM_UP,
    /** Runs the load for a quarter of the time, and then measures it for the whole time. */
    ROUND,
    /** Reports the heap, and the flushes of the rounds since the last summary. This takes seconds. */
    SUMMARY
  }
}
