package io.balsa.raft.recipes;

import java.time.Duration;
import java.util.Optional;
import java.util.SortedSet;
import java.util.UUID;

/** The operations of {@link ReplicatedLocks}. All are idempotent, so a call whose result is lost can be repeated. */
interface LockOperations {
  /** One attempt to get one of the permits of a name. A lock has one permit. Only elections name a candidate. */
  record Request(UUID id, String name, int permits, Duration ttl, String candidate) {}

  /**
   * Renews the request's ticket, or appends one to the queue.
   *
   * @param mayWait whether the ticket stays in the queue if it has no permit
   * @return the fencing token if the ticket has a permit, otherwise 0
   */
  long claim(Request request, boolean mayWait);

  void release(Request request);

  /** Removes the tickets that still have one of these versions. */
  void expire(SortedSet<Long> versions);

  @Query
  boolean isWaiting(Request request);

  @Query
  Optional<String> leader(String name);
}
