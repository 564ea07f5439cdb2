package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.server.JobLeases;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** ShedLock's provider on a single server. */
@Timeout(120)
@Tag("slow")
final class ShedLockStarterTest {
  @Import(TemporaryRaftServer.class)
  @ImportAutoConfiguration({RaftAutoConfiguration.class, RaftLocksAutoConfiguration.class})
  static final class Application {}

  static final class LongJobs {
    @Bean(destroyMethod = "shutdownNow")
    static ScheduledExecutorService executor() {
      return Executors.newSingleThreadScheduledExecutor();
    }

    @Bean
    static LockProvider keptAlive(
        JobLeases leases, ConfigurableApplicationContext context, ScheduledExecutorService timer) {
      return new KeepAliveLockProvider(new RaftLockProvider(leases, context), timer);
    }
  }

  @AfterEach
  void resetClock() {
    ClockProvider.setClock(Clock.systemUTC());
  }

  @Test
  void wrappedProviderReplacesTheStarters() {
    try (var context = start(LongJobs.class, Application.class)) {
      // There must be only one LockProvider bean. With a second, even if one is primary, ShedLock
      // fails each job that doesn't name its provider.
      assertThat(context.getBeanNamesForType(LockProvider.class)).containsExactly("keptAlive");
      LockProvider jobs = context.getBean(LockProvider.class);
      SimpleLock running = lock(jobs, "job").orElseThrow();
      assertThat(lock(jobs, "job")).isEmpty();
      running.unlock();
      assertThat(lock(jobs, "job")).isPresent();
    }
  }

  /** Checks that the adapters are public. The other tests wouldn't notice, because they are in the same package. */
  @Test
  void applicationsCanCreateTheAdapters() {
    assertThat(List.of(RaftLockProvider.class, RaftDistributedLockRegistry.class))
        .allSatisfy(adapter -> {
          assertThat(adapter).isPublic();
          assertThat(adapter.getConstructors()).as("public constructors").isNotEmpty();
        });
  }

  @Test
  void clocksOfCallersEndNoLock() {
    try (var context = start(Application.class)) {
      LockProvider jobs = context.getBean(LockProvider.class);
      assertThat(lock(jobs, "running")).isPresent();

      ClockProvider.setClock(Clock.offset(Clock.systemUTC(), Duration.ofDays(1)));
      assertThat(lock(jobs, "running")).isEmpty();
      assertThat(lock(jobs, "other")).isPresent();

      ClockProvider.setClock(Clock.offset(Clock.systemUTC(), Duration.ofDays(-1)));
      assertThat(lock(jobs, "late")).isPresent();

      resetClock();
      assertThat(lock(jobs, "running")).isEmpty();
      assertThat(lock(jobs, "late")).isEmpty();
    }
  }

  @Test
  void lockThatIsNeverReleasedEndsByTheGroupsClock() throws Exception {
    try (var context = start(Application.class)) {
      LockProvider jobs = context.getBean(LockProvider.class);
      var _ = lock(jobs, "job").orElseThrow().extend(Duration.ofMillis(50), Duration.ZERO);
      LifecycleStarterTest.await(() -> lock(jobs, "job").isPresent());
    }
  }

  private static Optional<SimpleLock> lock(LockProvider jobs, String job) {
    return jobs.lock(
        new LockConfiguration(ClockProvider.now(), job, Duration.ofHours(1), Duration.ZERO));
  }

  private ConfigurableApplicationContext start(Class<?>... sources) {
    return new SpringApplicationBuilder(sources).web(WebApplicationType.NONE).run();
  }
}
