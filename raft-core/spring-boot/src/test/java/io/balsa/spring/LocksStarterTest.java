package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.recipes.ReplicatedCounter;
import io.balsa.raft.recipes.ReplicatedMap;
import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.recipes.Savable;
import io.balsa.raft.transport.netty.NettyDialer;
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
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.AbstractLeaderEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.locks.LockRegistry;

/** A member and a client, neither with a state machine of its own. The build runs the test with Spring Boot 3 and 4. */
@Timeout(120)
@SuppressWarnings("rawtypes") // LockRegistry has no type parameter with Spring Boot 3.
final class LocksStarterTest {
  private static final Duration HOUR = Duration.ofHours(1);

  interface Switch {
    void set(boolean value);
  }

  static final class SwitchState implements Switch, Savable<Boolean> {
    private boolean isOn;

    @Override
    public void set(boolean value) {
      isOn = value;
    }

    @Override
    public Boolean save() {
      return isOn;
    }

    @Override
    public void load(Boolean saved) {
      isOn = saved;
    }
  }

  @ImportAutoConfiguration({RaftAutoConfiguration.class, RaftLocksAutoConfiguration.class})
  static final class Service implements AutoCloseable {
    final BlockingQueue<AbstractLeaderEvent> events = new LinkedBlockingQueue<>();
    final LockRegistry registry;
    final LockProvider jobs;
    boolean hasLockedAtShutdown;

    Service(LockRegistry registry, LockProvider jobs) {
      this.registry = registry;
      this.jobs = jobs;
    }

    @Bean
    static ReplicatedCounter visits(ReplicatedObjects objects) {
      return objects.addCounter("visits");
    }

    @Bean
    static ReplicatedMap<String, Long> prices(ReplicatedObjects objects) {
      return objects.addMap("prices", String.class, Long.class);
    }

    @Bean
    static ReplicatedObject<Switch> own(ReplicatedObjects objects) {
      return objects.add("own", Switch.class, new SwitchState());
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
  void memberAndClientShareLocksJobsAndLeadership(@TempDir Path dir) throws Exception {
    String address;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = "127.0.0.1:" + free.getLocalPort();
    }
    Service member;
    Service client;
    try (var first =
        start("node-id=n1", "peers.n1=" + address, "data-dir=" + dir, "serve-clients=true")) {
      member = first.getBean(Service.class);
      Context leadership = member.events.take().getContext();
      try (var other = NettyDialer.plaintext()) {
        assertThatThrownBy(other.request(address, Bytes.EMPTY, HOUR)::join)
            .hasMessageContaining("instead of 7");
      }
      try (var second = start("servers=" + address)) {
        client = second.getBean(Service.class);
        assertLocksExclude(member, client);
        assertJobsExclude(member, client);

        assertThat(leadership.isLeader()).isTrue();
        assertThat(client.events).isEmpty();
        leadership.yield();
        assertThat(leadership.isLeader()).isFalse();
        assertThat(member.events.take()).isInstanceOf(OnRevokedEvent.class);
        assertThat(client.events.take()).isInstanceOf(OnGrantedEvent.class);
        client.lock("hourly", HOUR).orElseThrow().unlock();
      }
      assertThat(client.events.take()).isInstanceOf(OnRevokedEvent.class);
      assertThat(member.events.take()).isInstanceOf(OnGrantedEvent.class);
      assertThat(member.lock("hourly", HOUR)).as("lockAtLeastFor outlives the holder").isEmpty();
    }
    assertThat(List.of(member, client)).allMatch(service -> service.hasLockedAtShutdown);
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
        .properties("balsa.raft.cluster-id=7")
        .run(
            Stream.of(properties)
                .map(property -> "--balsa.raft." + property)
                .toArray(String[]::new));
  }
}
