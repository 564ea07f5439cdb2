package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

/** A single member while it starts, fails and stops. The build runs the tests with Spring Boot 3 and 4. */
@Timeout(120)
final class LifecycleStarterTest {
  @TempDir Path directory;
  private final Map<String, Object> properties = new HashMap<>();
  private final CompletableFuture<Void> entered = new CompletableFuture<>();
  private final CompletableFuture<Void> proceed = new CompletableFuture<>();

  @ImportAutoConfiguration({
    RaftAutoConfiguration.class,
    RaftLocksAutoConfiguration.class,
    ApplicationAvailabilityAutoConfiguration.class
  })
  static final class Application {}

  private final class BlockedMachine implements StateMachine<Bytes> {
    @Override
    public Bytes apply(EntryId id, Bytes command) {
      entered.complete(null);
      proceed.join();
      return command;
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }

  @Test
  void failureDuringTheStartBreaksLiveness() throws Exception {
    proceed.completeExceptionally(new IllegalStateException("expected by the test"));
    ApplicationListener<ApplicationEvent> failEarly =
        event -> {
          if (event instanceof ContextRefreshedEvent refreshed) {
            RaftNode<?> node = refreshed.getApplicationContext().getBean(RaftNode.class);
            proposeOn(node);
            CompletableFuture<Throwable> failure = new CompletableFuture<>();
            node.onFailure(failure::complete);
            assertThat(failure.join()).hasRootCauseMessage("expected by the test");
          }
        };
    try (var context = start(failEarly, new BlockedMachine())) {
      var availability = context.getBean(ApplicationAvailability.class);
      await(() -> availability.getLivenessState() == LivenessState.BROKEN);
    }
  }

  @Test
  void nodeIsOutOfServiceUntilItHasCaughtUp() throws Exception {
    try (var context = start(event -> {}, new BlockedMachine())) {
      RaftNode<?> node = context.getBean(RaftNode.class);
      var health = RaftHealth.of(node);
      proposeOn(node);
      entered.get();
      RaftHealth whileBehind = health.get();
      proceed.complete(null);
      assertThat(whileBehind.status()).isEqualTo("OUT_OF_SERVICE");
      assertThat(whileBehind.details()).containsEntry("reason", "catching up after the start");
      await(() -> health.get().status().equals("UP"));
      node.close();
      assertThat(health.get().status()).isEqualTo("DOWN");
    }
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
        context.getBean(RaftNode.class).close();
        await(() -> !initiator.getContext().isLeader());
      } finally {
        initiator.destroy();
      }
    }
  }

  @Test
  void jobStopsWaitingForAMajorityWhenTheApplicationCloses() {
    properties.put("balsa.raft.peers.n2", "n2:1");
    try (var context = start(event -> {})) {
      LockProvider jobs = context.getBean(LockProvider.class);
      var job =
          new LockConfiguration(ClockProvider.now(), "job", Duration.ofHours(1), Duration.ZERO);
      var waiting = CompletableFuture.supplyAsync(() -> jobs.lock(job));
      assertThat(RaftHealth.of(context.getBean(RaftNode.class)).get().details().toString())
          .contains("no leader");
      context.publishEvent(new ContextClosedEvent(context));
      assertThat(waiting.join()).isEmpty();
    }
  }

  @Test
  void mistypedPropertyIsRefused() {
    properties.put("balsa.raft.stateful-set.voter", "5");
    assertThatThrownBy(() -> start(event -> {}).close())
        .rootCause()
        .hasMessageContaining("stateful-set.voter");
  }

  private static void proposeOn(RaftNode<?> node) {
    node.awaitLeader(Duration.ofMinutes(1));
    var unused = node.propose(Bytes.ofLong(1));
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
        .initializers(
            context -> {
              var factory = context.getBeanFactory();
              factory.registerSingleton(
                  "transport", new MemoryNetwork().transport(NodeId.of("n1")));
              List.of(beans).forEach(bean -> factory.registerSingleton(bean.toString(), bean));
            })
        .run(
            "--balsa.raft.node-id=n1",
            "--balsa.raft.peers.n1=n1:1",
            "--balsa.raft.data-dir=" + directory);
  }
}
