package io.balsa.spring;

import io.balsa.raft.server.FencedLock;
import io.balsa.raft.server.ReplicatedLocks;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/** Offers {@link ReplicatedLocks} to Spring Integration. The locks renew themselves. Thread-safe. */
public class RaftDistributedLockRegistry implements RenewableLockRegistry<DistributedLock> {
  private final ReplicatedLocks locks;

  public RaftDistributedLockRegistry(ReplicatedLocks locks) {
    this.locks = locks;
  }

  /** @throws IllegalArgumentException unless the key is a {@code String}, {@code Number} or {@code UUID} */
  @Override
  public FencedDistributedLock obtain(Object key) {
    return new FencedDistributedLock(locks, nameOf(key));
  }

  /**
   * Confirms that the lock is still being renewed. Never blocks.
   *
   * @throws IllegalMonitorStateException if the current thread doesn't hold the lock, or has lost it
   */
  @Override
  public void renewLock(Object key) {
    if (!locks.get(nameOf(key)).hold().isValid()) {
      throw new IllegalMonitorStateException(
          "the lock " + key + " was lost, so another process may have held it meanwhile");
    }
  }

  /** Like {@link #renewLock(Object)}. The lock keeps the TTL with which it was acquired. */
  @Override
  public void renewLock(Object key, Duration ttl) {
    renewLock(key);
  }

  private static String nameOf(Object key) {
    RaftProperties.require(
        key instanceof String || key instanceof Number || key instanceof UUID,
        "use a String, Number or UUID as the key of a lock, so that all processes agree on its name");
    return key.toString();
  }

  /**
   * A {@link FencedLock} with a TTL for each call, from 100 ms to a day. The TTL is how long the lock remains taken after its
   * process has crashed. Entering the lock again doesn't change it. Thread-safe.
   */
  public static final class FencedDistributedLock implements DistributedLock {
    private final FencedLock lock;
    private final ReplicatedLocks locks;
    private final String name;

    private FencedDistributedLock(ReplicatedLocks locks, String name) {
      this.lock = locks.get(name);
      this.locks = locks;
      this.name = name;
    }

    /** Returns the fencing token with which the current thread holds this lock; see {@link FencedLock#token}. */
    public long token() {
      return lock.token();
    }

    @Override
    public void lock(Duration ttl) {
      locks.withTtl(ttl).get(name).lock();
    }

    @Override
    public boolean tryLock(Duration waitTime, Duration ttl) throws InterruptedException {
      return locks
          .withTtl(ttl)
          .get(name)
          .tryLock(TimeUnit.NANOSECONDS.convert(waitTime), TimeUnit.NANOSECONDS);
    }

    @Override
    public void lock() {
      lock.lock();
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      lock.lockInterruptibly();
    }

    @Override
    public boolean tryLock() {
      return lock.tryLock();
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
      return lock.tryLock(time, unit);
    }

    @Override
    public void unlock() {
      lock.unlock();
    }

    @Override
    public Condition newCondition() {
      return lock.newCondition();
    }
  }
}
