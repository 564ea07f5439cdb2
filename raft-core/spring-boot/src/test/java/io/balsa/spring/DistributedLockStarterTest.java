package io.balsa.spring;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/** The registry belongs to a client whose requests can hang, in virtual time. */
@Timeout(60)
@Tag("slow")
final class DistributedLockStarterTest {
  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  @TempDir Path directory;
  private RaftServer server;
  private ReplicatedLocks rival;
  private RenewableLockRegistry<DistributedLock> registry;
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private boolean hangs;

  @Import(TemporaryRaftServer.class)
  @ImportAutoConfiguration({RaftAutoConfiguration.class, RaftLocksAutoConfiguration.class})
  static final class Service {
    @Bean
    static BooleanSupplier order(LockRegistry<DistributedLock> registry) {
      return () -> registry.obtain("order").tryLock();
    }
  }

  @BeforeEach
  void connect() {
    server =
        RaftServer.builder("n1", directory, "n1=n1")
            .network(network)
            .environment(runtime, Disk.ofSystem())
            .start();
    server.admin().bootstrap();
    server.admin().awaitReady(ofSeconds(60));
    rival = server.locks();
    RaftClient client =
        RaftClient.builder("n1").network(new HangingNetwork()).runtime(runtime).connect();
    runtime.join(client.locks().acquire("first")).close(); // Opening the session takes time.
    registry = new RaftDistributedLockRegistry(client.locks());
  }

  private final class HangingNetwork implements Transport.Network {
    @Override
    public Transport transport(NodeId self, String endpoint) {
      return network.transport(self, endpoint);
    }

    @Override
    public Transport.Dialer dialer() {
      return DistributedLockStarterTest.this::request;
    }
  }

  private CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
    return hangs ? new CompletableFuture<>() : network.dialer().request(host, request, timeout);
  }

  @AfterEach
  void stop() {
    thread.shutdownNow();
    server.close();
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
  void applicationReceivesDistributedLocks() {
    try (var context =
        new SpringApplicationBuilder(Service.class).web(WebApplicationType.NONE).run()) {
      assertThat(context.getBean("order", BooleanSupplier.class).getAsBoolean()).isTrue();
    }
  }

  @Test
  void enteringAgainDoesNotShortenTheTtl() {
    onThread(() -> {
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
