package io.balsa.spring;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.ReplicatedLocks;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.util.ClassUtils;

/** Runs only with Spring Boot 4. The registry belongs to a client whose requests can hang, in virtual time. */
@Timeout(60)
@EnabledIf("hasDistributedLock")
final class DistributedLockStarterTest {
  private static final NodeId N1 = NodeId.of("n1");

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final ReplicatedObjects member = new ReplicatedObjects();
  private final ReplicatedLocks rival = member.addLocks("locks");
  private final ReplicatedObjects client = new ReplicatedObjects();
  private final RenewableLockRegistry<DistributedLock> registry =
      new RaftDistributedLockRegistry(client.addLocks("locks"));
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private boolean hangs;

  @ImportAutoConfiguration({RaftAutoConfiguration.class, RaftLocksAutoConfiguration.class})
  static final class Service {
    @Bean
    static Transport transport() {
      return new MemoryNetwork().transport(N1);
    }

    @Bean
    static BooleanSupplier order(LockRegistry<DistributedLock> registry) {
      return () -> registry.obtain("order").tryLock();
    }
  }

  static boolean hasDistributedLock() {
    return ClassUtils.isPresent(
        "org.springframework.integration.support.locks.DistributedLock", null);
  }

  @BeforeEach
  void connect() {
    var node =
        RaftHost.builder(N1)
            .runtime(runtime)
            .transport(network.transport(N1))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start()
            .openGroup(GroupId.DEFAULT, member, List.of(N1))
            .bootstrap();
    runtime.join(member.connect(node));
    member.serve(ClientService.on(node.transport()));
    runtime.join(
        client.connect(RaftClient.builder(this::request, "n1").runtime(runtime).connect()));
  }

  private CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
    return hangs ? new CompletableFuture<>() : network.dialer().request(host, request, timeout);
  }

  @AfterEach
  void stopThread() {
    thread.shutdownNow();
  }

  /** Waits for another thread, while no virtual time passes. */
  private void await(BooleanSupplier condition) {
    while (!runtime.runUntil(condition, Duration.ZERO)) {
      assertThat(Thread.interrupted()).as("the test has timed out").isFalse();
      Thread.yield();
    }
  }

  private void onThread(Runnable task) {
    CompletableFuture<Void> done = CompletableFuture.runAsync(task, thread);
    await(done::isDone);
    done.join();
  }

  @Test
  void applicationReceivesDistributedLocks(@TempDir Path dir) {
    try (var context =
        new SpringApplicationBuilder(Service.class)
            .web(WebApplicationType.NONE)
            .run(
                "--balsa.raft.node-id=n1",
                "--balsa.raft.peers.n1=n1:1",
                "--balsa.raft.data-dir=" + dir)) {
      context.getBean(RaftNode.class).awaitLeader(ofSeconds(30));
      assertThat(context.getBean("order", BooleanSupplier.class).getAsBoolean()).isTrue();
    }
  }

  @Test
  void enteringAgainDoesNotShortenTheTtl() {
    onThread(
        () -> {
          DistributedLock lock = registry.obtain("x");
          lock.lock(ofSeconds(100));
          lock.lock(ofSeconds(1));
          lock.lock();
          registry.renewLock("x");
        });
    hangs = true;
    var next = rival.acquire("x");
    runtime.advance(ofSeconds(40));
    onThread(() -> registry.renewLock("x", ofSeconds(1)));
    runtime.advance(ofSeconds(59));
    assertThat(next).isNotDone();
    assertThatThrownBy(() -> onThread(() -> registry.renewLock("x")))
        .hasMessageContaining("was lost");
    runtime.advance(ofSeconds(4));
    assertThat(next).isCompleted();
  }

  @Test
  void leaderWhoseRenewalHangsStopsLeadingBeforeAnotherStarts() {
    var initiator = new LockRegistryLeaderInitiator(registry);
    initiator.setHeartBeatMillis(10);
    initiator.start();
    try {
      await(() -> initiator.getContext().isLeader());
      hangs = true;
      var next = rival.acquire("leader");
      runtime.advance(ofSeconds(13));
      await(() -> !initiator.getContext().isLeader());
      assertThat(next).isNotDone();
      runtime.advance(ofSeconds(5));
      assertThat(next).isCompleted();
    } finally {
      initiator.destroy();
    }
  }
}
