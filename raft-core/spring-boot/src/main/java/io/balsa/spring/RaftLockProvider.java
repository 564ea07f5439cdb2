package io.balsa.spring;

import io.balsa.raft.server.JobLeases;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;

/**
 * ShedLock's provider for {@link JobLeases}. The group's clock decides when a lock ends, as the database's does with ShedLock's
 * {@code usingDbTime}. Thread-safe. Calls block, and ignore interrupts, which would leave a job locked that doesn't run. A call
 * without a result throws a {@link java.util.concurrent.CompletionException}; it may still take effect.
 *
 * <p>To wrap the provider, construct it in your own {@code LockProvider} bean, which replaces the starter's:
 *
 * <pre>{@code
 * return new KeepAliveLockProvider(new RaftLockProvider(leases, context), executor);
 * }</pre>
 */
public class RaftLockProvider implements ExtensibleLockProvider {
  private static final long CLOSING_WAIT_SECONDS = 1;

  private final JobLeases leases;
  private final CompletableFuture<Void> closing = new CompletableFuture<>();

  /** @param context once it is closing, calls give up after a second: Spring waits for its jobs, and the majority may be gone */
  public RaftLockProvider(JobLeases leases, ConfigurableApplicationContext context) {
    this.leases = leases;
    context.addApplicationListener(event -> {
      if (event instanceof ContextClosedEvent && context.equals(event.getSource())) {
        closing.complete(null);
      }
    });
  }

  @Override
  public Optional<SimpleLock> lock(LockConfiguration config) {
    JobLock lock = new JobLock(UUID.randomUUID().toString(), config);
    CompletableFuture<Boolean> request =
        leases.acquire(
            config.getName(), lock.holder, config.getLockAtMostFor(), config.getLockAtLeastFor());
    Optional<SimpleLock> granted = lock.ifGranted(request);
    if (granted.isEmpty()) {
      var _ = request.thenCompose(isGrantedLate -> isGrantedLate ? lock.cancel() : request);
    }
    return granted;
  }

  private boolean await(CompletableFuture<Boolean> request) {
    CompletableFuture.anyOf(request, closing).join();
    return request.copy().completeOnTimeout(false, CLOSING_WAIT_SECONDS, TimeUnit.SECONDS).join();
  }

  /**
   * ShedLock's lock for one lease. It is created before its request is sent, so that its age is an upper bound for that of the
   * lease.
   */
  private final class JobLock extends AbstractSimpleLock {
    private final String holder;
    private final long createdNanos = System.nanoTime();

    JobLock(String holder, LockConfiguration config) {
      super(config);
      this.holder = holder;
    }

    /**
     * Waits for the lease request, and returns this lock if it was granted. Returns empty if it was denied, or if the lease may
     * have ended before the response arrived.
     */
    Optional<SimpleLock> ifGranted(CompletableFuture<Boolean> request) {
      return await(request) && !isOverdue() ? Optional.of(this) : Optional.empty();
    }

    private boolean isOverdue() {
      Duration age = Duration.ofNanos(System.nanoTime() - createdNanos);
      return age.compareTo(lockConfiguration.getLockAtMostFor()) >= 0;
    }

    /** Ends a lease whose job never started, regardless of {@code lockAtLeastFor}. */
    CompletableFuture<Boolean> cancel() {
      return leases.extend(lockConfiguration.getName(), holder, Duration.ZERO, Duration.ZERO);
    }

    @Override
    protected void doUnlock() {
      await(leases.release(lockConfiguration.getName(), holder));
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration config) {
      JobLock extended = new JobLock(holder, config);
      return extended.ifGranted(
          leases.extend(
              config.getName(), holder, config.getLockAtMostFor(), config.getLockAtLeastFor()));
    }
  }
}
