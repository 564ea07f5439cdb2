package io.balsa.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

/** A single server while it starts, fails and stops. */
@Timeout(120)
@Tag("slow")
final class LifecycleStarterTest {

  private final Map<String, Object> properties = new HashMap<>();
  private final CompletableFuture<Void> entered = new CompletableFuture<>();
  private final CompletableFuture<Void> proceed = new CompletableFuture<>();

  @Import(TemporaryRaftServer.class)
  @ImportAutoConfiguration({
    RaftAutoConfiguration.class,
    RaftHealthAutoConfiguration.class,
    RaftLocksAutoConfiguration.class,
    ApplicationAvailabilityAutoConfiguration.class
  })
  static final class Application {}

  private static final class FailingMachine implements StateMachine<Bytes> {
    @Override
    public Bytes apply(EntryId id, Bytes command) {
      throw new IllegalStateException("expected by the test");
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }

  @Test
  void failedGroupIsReportedWhileTheServerStaysUp() throws Exception {
    RaftServerCustomizer failing = server -> server.group("own", path -> new FailingMachine());
    try (var context = start(event -> {}, failing)) {
      RaftServer server = context.getBean(RaftServer.class);
      await(() -> server.unhealthyGroups().isEmpty());
      var _ = server.group("own").propose(Bytes.ofLong(1));
      await(() -> server.unhealthyGroups().containsKey("own"));

      Health health = requireNonNull(context.getBean(HealthIndicator.class).health());
      assertThat(health.getStatus()).isEqualTo(Status.UP);
      assertThat(health.getDetails().toString())
          .containsPattern("replica of own on \\S+ has stopped");
      assertThat(context.getBean(ApplicationAvailability.class).getLivenessState())
          .isEqualTo(LivenessState.CORRECT);
    }
  }

  @Test
  void temporaryServerLeavesNothingBehind() {
    CompletableFuture<Path> state = new CompletableFuture<>();
    RaftServerCustomizer own =
        server ->
            server.group(
                "own",
                path -> {
                  state.complete(path);
                  return new FailingMachine();
                });
    properties.put("balsa.raft.servers", "production:2380");
    Path data;
    try (var context = start(event -> {}, own)) {
      assertThat(context.getBean(RaftService.class)).isInstanceOf(RaftServer.class);
      data = state.join().resolve("../..").normalize();
      assertThat(data).isNotEmptyDirectory();
    }
    assertThat(data).doesNotExist();
  }

  @Test
  void roleIsKeptUntilTheListenersOfItsGrantHaveReturned() throws Exception {
    List<String> steps = new CopyOnWriteArrayList<>();
    ApplicationListener<ApplicationEvent> slow =
        event -> {
          if (event instanceof OnGrantedEvent granted) {
            entered.complete(null);
            proceed.join();
            steps.add(granted.getContext().isLeader() ? "started" : "started without the role");
          } else if (event instanceof OnRevokedEvent) {
            steps.add("revoked");
          }
        };
    try (var context = start(slow)) {
      entered.get();
      Thread stopping = new Thread(context.getBean(LeadershipEvents.class)::stop);
      stopping.start();
      await(() -> !stopping.isAlive() || stopping.getState() == Thread.State.TIMED_WAITING);
      proceed.complete(null);
      stopping.join();
      assertThat(steps).containsExactly("started", "revoked");
    }
  }

  @Test
  void roleIsKeptIfAListenerOfItsGrantFails() throws Exception {
    CompletableFuture<OnGrantedEvent> grant = new CompletableFuture<>();
    ApplicationListener<ApplicationEvent> failing =
        event -> {
          if (event instanceof OnGrantedEvent granted) {
            grant.complete(granted);
            throw new IllegalStateException("expected by the test");
          } else if (event instanceof OnRevokedEvent) {
            entered.complete(null);
          }
        };
    try (var _ = start(failing)) {
      var role = grant.get().getContext();
      assertThat(entered).failsWithin(Duration.ofMillis(300));
      assertThat(role.isLeader()).isTrue();
      role.yield();
      entered.get();
    }
  }

  @Test
  void interruptLeavesNoJobLocked() {
    try (var context = start(event -> {})) {
      LockProvider jobs = context.getBean(LockProvider.class);
      var job =
          new LockConfiguration(ClockProvider.now(), "job", Duration.ofHours(1), Duration.ZERO);
      Thread.currentThread().interrupt();
      jobs.lock(job).orElseThrow().unlock();
      assertThat(Thread.interrupted()).isTrue();
      assertThat(jobs.lock(job)).isPresent();
    }
  }

  @Test
  void candidateOfAnInitiatorLeadsUntilItsLockIsLost() throws Exception {
    try (var context = start(event -> {})) {
      var initiator = new LockRegistryLeaderInitiator(context.getBean(LockRegistry.class));
      initiator.setHeartBeatMillis(10);
      initiator.start();
      try {
        await(() -> initiator.getContext().isLeader());
        context.getBean(RaftService.class).close();
        await(() -> !initiator.getContext().isLeader());
      } finally {
        initiator.destroy();
      }
    }
  }

  @Test
  void jobStopsWaitingForItsGroupWhenTheApplicationCloses() {
    try (var context = start(event -> {})) {
      LockProvider jobs = context.getBean(LockProvider.class);
      var job =
          new LockConfiguration(ClockProvider.now(), "job", Duration.ofHours(1), Duration.ZERO);
      context.getBean(RaftAdmin.class).deleteGroup("job-leases");
      context.getBean(RaftAdmin.class).awaitReady(Duration.ofMinutes(1));
      var waiting = CompletableFuture.supplyAsync(() -> jobs.lock(job));
      context.publishEvent(new ContextClosedEvent(context));
      assertThat(waiting.join()).isEmpty();
    }
  }

  @Test
  void mistypedPropertyIsRefused() {
    properties.put("balsa.raft.stateful-set.host", "5");
    assertThatThrownBy(() -> start(event -> {}).close())
        .rootCause()
        .hasMessageContaining("stateful-set.host");
  }

  static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      assertThat(Thread.interrupted()).as("timed out").isFalse();
      Thread.yield();
    }
  }

  private ConfigurableApplicationContext start(ApplicationListener<?> listener, Object... beans) {
    return new SpringApplicationBuilder(Application.class)
        .web(WebApplicationType.NONE)
        .properties(properties)
        .listeners(listener)
        .initializers(context -> {
          var factory = context.getBeanFactory();
          List.of(beans).forEach(bean -> factory.registerSingleton(bean.toString(), bean));
        })
        .run();
  }
}
