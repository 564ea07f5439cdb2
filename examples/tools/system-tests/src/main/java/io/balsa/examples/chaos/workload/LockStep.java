package io.balsa.examples.chaos.workload;

/** A lock request. Immutable. */
public sealed interface LockStep {

  /** Acquires the lock with a lease. */
  record Acquire(String name, long lease) implements LockStep {}

  record Release(String lockKey) implements LockStep {}

  /** The response, which contains the client's key for the lock. */
  record Acquired(String lockKey) {}
}
