package io.balsa.spring;

import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.spring.JobLeases.Lease;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/** One of the {@link JobLeases} as a lock of ShedLock. Ignores interrupts, which would leave a job locked that doesn't run. */
final class JobLock extends AbstractSimpleLock {
  private final ReplicatedObject<JobLeases> leases;
  private final String holder;

  private JobLock(ReplicatedObject<JobLeases> leases, String holder, LockConfiguration config) {
    super(config);
    this.leases = leases;
    this.holder = holder;
  }

  static Optional<SimpleLock> acquire(
      ReplicatedObject<JobLeases> leases, LockConfiguration config) {
    JobLock lock = new JobLock(leases, UUID.randomUUID().toString(), config);
    Lease lease = lock.until(config.getLockAtMostUntil());
    return lock.ifGranted(leases.async(on -> on.acquire(config.getName(), lease, now())).join());
  }

  @Override
  protected void doUnlock() {
    update(lockConfiguration.getUnlockTime());
  }

  @Override
  protected Optional<SimpleLock> doExtend(LockConfiguration config) {
    return new JobLock(leases, holder, config).ifGranted(update(config.getLockAtMostUntil()));
  }

  private boolean update(Instant end) {
    return leases.async(on -> on.update(lockConfiguration.getName(), until(end), now())).join();
  }

  /** A lease may have ended while its command waited for a leader. */
  private Optional<SimpleLock> ifGranted(boolean isGranted) {
    return isGranted && ClockProvider.now().isBefore(lockConfiguration.getLockAtMostUntil())
        ? Optional.of(this)
        : Optional.empty();
  }

  private Lease until(Instant end) {
    return new Lease(holder, end.toEpochMilli());
  }

  private static long now() {
    return ClockProvider.now().toEpochMilli();
  }
}
