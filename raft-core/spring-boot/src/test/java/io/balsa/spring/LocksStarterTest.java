package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.server.RaftAdmin;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.AbstractLeaderEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.locks.LockRegistry;

/** A server and a client, neither with a group of its own. */
@Timeout(120)
final class LocksStarterTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @ImportAutoConfiguration({RaftAutoConfiguration.class, RaftLocksAutoConfiguration.class})
  static final class Service implements AutoCloseable {
    final BlockingQueue<AbstractLeaderEvent> events = new LinkedBlockingQueue<>();
    final LockRegistry<?> registry;
    final LockProvider jobs;
    boolean hasLockedAtShutdown;

    Service(LockRegistry<?> registry, LockProvider jobs) {
      this.registry = registry;
      this.jobs = jobs;
    }

    @EventListener
    void on(AbstractLeaderEvent event) {
      events.add(event);
    }

    Optional<SimpleLock> lock(String job, Duration atLeast) {
      return jobs.lock(new LockConfiguration(ClockProvider.now(), job, HOUR, atLeast));
    }

    @Override
    public void close() throws InterruptedException {
      hasLockedAtShutdown = registry.obtain("shutdown").tryLock(1, TimeUnit.MINUTES);
    }
  }

  @Test
  void serverAndClientShareLocksJobsAndLeadership(@TempDir Path dir) throws Exception {
    String address;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = "127.0.0.1:" + free.getLocalPort();
    }
    Service server;
    Service client;
    try (var first = start("name=n1", "seeds=n1=" + address, "data-dir=" + dir)) {
      server = first.getBean(Service.class);
      first.getBean(RaftAdmin.class).bootstrap();
      Context leadership = server.events.take().getContext();
      try (var second = start("servers=" + address)) {
        client = second.getBean(Service.class);
        assertThatThrownBy(() -> second.getBean(RaftAdmin.class).setReplicas(1))
            .hasMessageContaining("doesn't allow administration");
        assertLocksExclude(server, client);
        assertJobsExclude(server, client);

        assertThat(leadership.isLeader()).isTrue();
        assertThat(client.events).isEmpty();
        leadership.yield();
        assertThat(leadership.isLeader()).isFalse();
        assertThat(server.events.take()).isInstanceOf(OnRevokedEvent.class);
        assertThat(client.events.take()).isInstanceOf(OnGrantedEvent.class);
        client.lock("hourly", HOUR).orElseThrow().unlock();
      }
      assertThat(client.events.take()).isInstanceOf(OnRevokedEvent.class);
      assertThat(server.events.take()).isInstanceOf(OnGrantedEvent.class);
      assertThat(server.lock("hourly", HOUR)).as("lockAtLeastFor outlives the holder").isEmpty();
    }
    assertThat(List.of(server, client)).allMatch(service -> service.hasLockedAtShutdown);
  }

  private static void assertLocksExclude(Service first, Service second) throws Exception {
    assertThatIllegalArgumentException().isThrownBy(() -> first.registry.obtain(new byte[] {7}));
    LockRegistry<?> one = first.registry;
    LockRegistry<?> other = second.registry;
    assertThat(one.executeLocked(7, () -> other.obtain("7").tryLock())).isFalse();
    assertThat(other.executeLocked("7", () -> one.obtain(7).tryLock())).isFalse();
  }

  private static void assertJobsExclude(Service first, Service second) {
    SimpleLock running = first.lock("job", Duration.ZERO).orElseThrow();
    assertThat(second.lock("job", Duration.ZERO)).isEmpty();
    running.extend(HOUR, Duration.ZERO).orElseThrow().unlock();
    assertThat(second.lock("job", Duration.ZERO)).isPresent();
  }

  private static ConfigurableApplicationContext start(String... properties) {
    return new SpringApplicationBuilder(Service.class)
        .web(WebApplicationType.NONE)
        .run(
            Stream.of(properties)
                .map(property -> "--balsa.raft." + property)
                .toArray(String[]::new));
  }
}
