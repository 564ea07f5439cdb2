package io.balsa.raft.objects;

/** The operations of a replicated counter. */
interface CounterOperations {
  /** Returns the new value. */
  long add(long delta);

  boolean compareAndSet(long expected, long newValue);

  @Query
  long get();
}
