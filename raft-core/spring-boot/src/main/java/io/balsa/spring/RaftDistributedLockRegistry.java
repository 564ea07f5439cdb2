package io.balsa.spring;

import io.balsa.raft.server.FencedLock;
import io.balsa.raft.server.ReplicatedLocks;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/** Like {@link RaftLockRegistry}, for Spring Integration 7, whose locks can have a TTL for each call. Thread-safe. */
public class RaftDistributedLockRegistry implements RenewableLockRegistry<DistributedLock> {
  private final ReplicatedLocks locks;
  private final RaftLockRegistry registry;

  public RaftDistributedLockRegistry(ReplicatedLocks locks) {
    this.locks = locks;
    this.registry = new RaftLockRegistry(locks);
  }

  @Override
  public FencedDistributedLock obtain(Object key) {
    return new FencedDistributedLock(registry.obtain(key), locks, key.toString());
  }

  @Override
  public void renewLock(Object key) {
    registry.renewLock(key);
  }

  @Override
  public void renewLock(Object key, Duration ttl) {
    registry.renewLock(key, ttl);
  }

  /**
   * A {@link FencedLock} with a TTL for each call, from 100 ms to a day. The TTL is how long the lock remains taken after its
   * process has crashed. Entering the lock again doesn't change it. Thread-safe.
   */
  public static final class FencedDistributedLock implements DistributedLock {
    private final FencedLock lock;
    private final ReplicatedLocks locks;
    private final String name;

    private FencedDistributedLock(FencedLock lock, ReplicatedLocks locks, String name) {
      this.lock = lock;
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
