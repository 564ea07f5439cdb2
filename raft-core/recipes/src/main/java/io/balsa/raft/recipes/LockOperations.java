package io.balsa.raft.recipes;

/** The operations of a replicated lock. */
interface LockOperations {
  /** Appends a ticket to the queue. The caller recognizes it by its session and the number of its request. */
  void enqueue(Caller caller, long request);

  /** Removes a ticket if it still exists. */
  void release(long token);
}
