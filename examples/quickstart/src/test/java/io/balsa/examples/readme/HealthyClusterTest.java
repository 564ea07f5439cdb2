package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.examples.readme.JobQueueExample.JobQueue;
import io.balsa.examples.readme.JobQueueExample.Jobs;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.Caller;
import io.balsa.raft.recipes.LeaderTask;
import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.transport.netty.NettyTransport;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Operators must be able to trust that a warning of Balsa is about a problem. */
@Timeout(120)
class HealthyClusterTest {
  private static final NodeId ADDED = NodeId.of("n4");

  private final Map<NodeId, InetSocketAddress> firstMembers = new TreeMap<>();
  private final Map<NodeId, Member> members = new TreeMap<>();
  private final Map<NodeId, MemoryLogStore> logs = new TreeMap<>();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.balsa");

  private record Member(RaftNode<?> node, ReplicatedObject<JobQueue> queue) {}

  @BeforeEach
  void captureLog() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
    logger.setAdditive(false);
    logger.setLevel(Level.INFO);
  }

  @AfterEach
  void closeAll() {
    members.values().parallelStream().forEach(member -> member.node().close());
    logger.setLevel(null);
    logger.setAdditive(true);
    logger.detachAppender(log);
  }

  @Test
  void restartJoinAndLeaveCauseNoWarning() throws InterruptedException {
    List<Integer> ports = FreePorts.take(4);
    for (int i = 1; i <= 3; i++) {
      firstMembers.put(NodeId.of("n" + i), address(ports.get(i - 1)));
    }
    firstMembers.forEach(this::start);
    for (Member member : members.values()) {
      assertThat(member.queue().sync().waiting()).isNotNegative();
    }

    NodeId restarted = leader();
    member(restarted).node().close();
    start(restarted, Objects.requireNonNull(firstMembers.get(restarted)));
    assertThat(member(restarted).queue().sync().add("task")).isPositive();

    // The new process calls the members before it is added.
    start(ADDED, address(ports.get(3)));
    await(() -> isLogged("refused a connection from n4 at 127.0.0.1"));
    RaftNode<?> leading = member(leader()).node();
    assertThat(leading.addMember(ADDED, "127.0.0.1:" + ports.get(3)).join())
        .isInstanceOf(Outcome.Committed.class);
    await(() -> leading.status().membership().voters().contains(ADDED));

    leading.leave();
    assertThat(leading.status().isLeader()).as("still leads after it has left").isFalse();
    leading.close();
    members.remove(leading.status().self());
    assertThat(member(ADDED).queue().sync().add("task")).isPositive();

    assertThat(log.list).noneMatch(line -> line.getLevel().isGreaterOrEqual(Level.WARN));
  }

  private Member member(NodeId id) {
    return Objects.requireNonNull(members.get(id));
  }

  private static InetSocketAddress address(int port) {
    return new InetSocketAddress("127.0.0.1", port);
  }

  private void start(NodeId self, InetSocketAddress address) {
    ReplicatedObjects objects = new ReplicatedObjects();
    ReplicatedObject<JobQueue> queue = objects.add("jobs", JobQueue.class, new Jobs());
    MemoryLogStore before = logs.get(self);
    MemoryLogStore stored = before == null ? new MemoryLogStore() : before.reopen();
    logs.put(self, stored);
    RaftNode<?> node =
        objects.start(
            RaftNode.builder(self, objects)
                .initialVoters(firstMembers.keySet())
                .transport(
                    NettyTransport.builder(self).peers(firstMembers).peer(self, address).build())
                .logStore(stored)
                .snapshotStore(new MemorySnapshotStore()));
    queue.whenever(
        jobs -> jobs.waiting() > 0,
        jobs -> jobs.take(Caller.SELF).ifPresent(job -> jobs.finish(job.id(), Caller.SELF)));
    LeaderTask.whileLeader(node, term -> queue.during(term).add("report"));
    members.put(self, new Member(node, queue));
  }

  private NodeId leader() {
    return members.values().iterator().next().node().awaitLeader(Duration.ofSeconds(60));
  }

  private boolean isLogged(String part) {
    return log.list.stream().anyMatch(line -> line.getFormattedMessage().contains(part));
  }

  private void await(BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    CountDownLatch never = new CountDownLatch(1);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() > deadline || never.await(5, TimeUnit.MILLISECONDS)) {
        throw new AssertionError("timed out; the log is: " + log.list);
      }
    }
  }
}
