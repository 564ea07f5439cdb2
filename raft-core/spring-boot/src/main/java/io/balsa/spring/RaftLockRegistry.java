package io.balsa.spring;

import io.balsa.raft.server.FencedLock;
import io.balsa.raft.server.ReplicatedLocks;
import java.time.Duration;
import java.util.UUID;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * Offers {@link ReplicatedLocks} to Spring Integration 6.5. For version 7, see {@link RaftDistributedLockRegistry}. The locks
 * renew themselves. Thread-safe.
 */
@SuppressWarnings("rawtypes") // The interface has no type parameter in version 6.5.
public class RaftLockRegistry implements RenewableLockRegistry {
  private final ReplicatedLocks locks;

  public RaftLockRegistry(ReplicatedLocks locks) {
    this.locks = locks;
  }

  /** @throws IllegalArgumentException unless the key is a {@code String}, {@code Number} or {@code UUID} */
  @Override
  public FencedLock obtain(Object key) {
    RaftProperties.require(
        key instanceof String || key instanceof Number || key instanceof UUID,
        "use a String, Number or UUID as the key of a lock, so that all processes agree on its name");
    return locks.get(key.toString());
  }

  /**
   * Confirms that the lock is still being renewed. Never blocks.
   *
   * @throws IllegalMonitorStateException if the current thread doesn't hold the lock, or has lost it
   */
  @Override
  public void renewLock(Object key) {
    if (!obtain(key).hold().isValid()) {
      throw new IllegalMonitorStateException(
          "the lock " + key + " was lost, so another process may have held it meanwhile");
    }
  }

  /** Like {@link #renewLock(Object)}. The lock keeps the TTL with which it was acquired. */
  @Override
  public void renewLock(Object key, Duration ttl) {
    renewLock(key);
  }
}
