package io.balsa.spring;

import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.spring.JobLeases.Lease;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/** One of the {@link JobLeases} as a lock of ShedLock. Ignores interrupts, which would leave a job locked that doesn't run. */
final class JobLock extends AbstractSimpleLock {
  private static final long CLOSING_WAIT_SECONDS = 1;

  private final ReplicatedObject<JobLeases> leases;
  private final CompletableFuture<Void> closing;
  private final String holder;

  private JobLock(
      ReplicatedObject<JobLeases> leases,
      CompletableFuture<Void> closing,
      String holder,
      LockConfiguration config) {
    super(config);
    this.leases = leases;
    this.closing = closing;
    this.holder = holder;
  }

  static Optional<SimpleLock> acquire(
      ReplicatedObject<JobLeases> leases,
      CompletableFuture<Void> closing,
      LockConfiguration config) {
    JobLock lock = new JobLock(leases, closing, UUID.randomUUID().toString(), config);
    Lease lease = lock.until(config.getLockAtMostUntil());
    CompletableFuture<Boolean> request =
        leases.async(on -> on.acquire(config.getName(), lease, now()));
    if (lock.await(request)) {
      return lock.ifGranted(true);
    }
    var unused =
        request.thenCompose(
            isGrantedLate -> isGrantedLate ? lock.update(ClockProvider.now()) : request);
    return Optional.empty();
  }

  @Override
  protected void doUnlock() {
    await(update(lockConfiguration.getUnlockTime()));
  }

  @Override
  protected Optional<SimpleLock> doExtend(LockConfiguration config) {
    return new JobLock(leases, closing, holder, config)
        .ifGranted(await(update(config.getLockAtMostUntil())));
  }

  private CompletableFuture<Boolean> update(Instant end) {
    return leases.async(on -> on.update(lockConfiguration.getName(), until(end), now()));
  }

  /** Gives up soon once the application is closing: Spring waits for its scheduler, and the majority may be gone. */
  private boolean await(CompletableFuture<Boolean> request) {
    CompletableFuture.anyOf(request, closing).join();
    return request.copy().completeOnTimeout(false, CLOSING_WAIT_SECONDS, TimeUnit.SECONDS).join();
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
