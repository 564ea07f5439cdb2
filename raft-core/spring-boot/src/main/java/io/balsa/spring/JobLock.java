package io.balsa.spring;

import io.balsa.spring.JobLeases.Lease;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/** One of the {@link JobLeases} as a lock of ShedLock. */
final class JobLock extends AbstractSimpleLock {
  private final JobLeases leases;
  private final String holder;

  private JobLock(JobLeases leases, String holder, LockConfiguration config) {
    super(config);
    this.leases = leases;
    this.holder = holder;
  }

  static Optional<SimpleLock> acquire(JobLeases leases, LockConfiguration config) {
    JobLock lock = new JobLock(leases, UUID.randomUUID().toString(), config);
    return lock.ifGranted(
        leases.acquire(config.getName(), lock.until(config.getLockAtMostUntil()), now()));
  }

  @Override
  protected void doUnlock() {
    leases.update(lockConfiguration.getName(), until(lockConfiguration.getUnlockTime()), now());
  }

  @Override
  protected Optional<SimpleLock> doExtend(LockConfiguration config) {
    return new JobLock(leases, holder, config)
        .ifGranted(leases.update(config.getName(), until(config.getLockAtMostUntil()), now()));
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
