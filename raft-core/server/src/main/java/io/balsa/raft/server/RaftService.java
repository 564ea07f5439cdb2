package io.balsa.raft.server;

/** What a {@link RaftServer} and a {@link RaftClient} both offer, so that the same code runs on either. Thread-safe. */
public sealed interface RaftService extends AutoCloseable permits RaftServer, RaftClient {
  /**
   * Returns the group with this name. Doesn't block: calls wait until the group exists and has a leader.
   *
   * @throws IllegalArgumentException unless the name has 1 to 64 ASCII letters, digits, dots, {@code _} and {@code -}
   */
  RaftGroup group(String name);

  /** Returns the locks, semaphores and elections of the cluster. */
  ReplicatedLocks locks();

  /** Returns the administration of the cluster. */
  RaftAdmin admin();

  /** Releases the locks, ends the sessions, and fails all pending calls. Blocks; idempotent. */
  @Override
  void close();
}
