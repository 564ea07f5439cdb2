package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Two members of a group, each in an application context. The build runs the tests with Spring Boot 3 and 4. */
@Timeout(120)
final class StarterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path directory;
  private ConfigurableApplicationContext first;
  private ConfigurableApplicationContext second;

  /** What a user writes: a state machine, and a bean that uses the node. */
  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class Application {
    @Bean
    StateMachine<Long> counter() {
      return new Counter();
    }

    @Bean
    CounterService service(RaftNode<Long> node) {
      return new CounterService(node);
    }
  }

  record CounterService(RaftNode<Long> node) {
    Outcome<Long> add(long amount) {
      return node.propose(Bytes.ofLong(amount)).join();
    }
  }

  private static final class Counter implements StateMachine<Long> {
    private long value;

    @Override
    public Long apply(EntryId id, Bytes command) {
      value += command.getLong(0);
      return value;
    }

    @Override
    public Snapshot capture() {
      long captured = value;
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      value = snapshot.readLong();
    }
  }

  @BeforeEach
  void startBoth() throws IOException {
    try (ServerSocket one = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerSocket two = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      System.setProperty("balsa.raft.peers.n1", "127.0.0.1:" + one.getLocalPort());
      System.setProperty("balsa.raft.peers.n2", "127.0.0.1:" + two.getLocalPort());
    }
    first = start("n1");
    second = start("n2");
    node(first).awaitLeader(TIMEOUT);
    node(second).awaitLeader(TIMEOUT);
  }

  private ConfigurableApplicationContext start(String id) {
    return new SpringApplicationBuilder(Application.class)
        .web(WebApplicationType.NONE)
        .properties(Map.of("balsa.raft.node-id", id, "balsa.raft.data-dir", directory.resolve(id)))
        .run();
  }

  private static RaftNode<?> node(ConfigurableApplicationContext context) {
    return context.getBean(RaftNode.class);
  }

  @AfterEach
  void closeBoth() {
    first.close();
    second.close();
    System.clearProperty("balsa.raft.peers.n1");
    System.clearProperty("balsa.raft.peers.n2");
  }

  /**
   * A group of two can't elect a leader while one member is missing. The other member therefore leads after the shutdown
   * only if the leadership was transferred before.
   */
  @Test
  void leaderServesApplicationAndTransfersLeadershipBeforeShutdown() throws Exception {
    ConfigurableApplicationContext leader = node(first).status().isLeader() ? first : second;
    ConfigurableApplicationContext follower = leader == first ? second : first;

    assertThat(follower.getBean(CounterService.class).add(5)).isInstanceOf(Outcome.Committed.class);
    assertThat(metric(leader, "balsa.raft.leader")).isEqualTo(1);
    assertThat(metric(leader, "balsa.raft.applied.index")).isPositive();
    LifecycleStarterTest.await(() -> health(leader).startsWith("UP"));
    assertThat(health(leader)).startsWith("UP").contains("role=LEADER");

    leader.close();

    assertThat(node(follower).status().isLeader()).isTrue();
  }

  private static double metric(ConfigurableApplicationContext context, String name) {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    context.getBean("raftMetrics", MeterBinder.class).bindTo(registry);
    return registry.get(name).gauge().value();
  }

  /** Spring Boot 3 and 4 have different health indicators, which both have this method. */
  private static String health(ConfigurableApplicationContext context) throws Exception {
    Object indicator = context.getBean("raftHealthIndicator");
    Class<?> type = indicator.getClass().getInterfaces()[0];
    return String.valueOf(type.getMethod("health").invoke(indicator));
  }
}
