package io.balsa.raft.testkit.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Inbound;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A learner behind a link of 5 MB/s with a round trip of 100 ms, in virtual time. The link counts the bytes. */
@Timeout(60)
@Tag("slow")
final class DistantFollowerTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final GroupId GROUP = GroupId.of(0);
  private static final int MB = 1_000_000;
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration ONE_WAY = Duration.ofMillis(50);
  private static final Bytes LARGE = Bytes.wrap(new byte[50_000]);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final Map<NodeId, MemoryLogStore> logs = new TreeMap<>();
  private final Map<NodeId, RaftHost> hosts = new TreeMap<>();
  private final RaftConfig.Builder config =
      RaftConfig.builder()
          .snapshotChunkBytes(20_000)
          .appendBytesMax(MB / 4)
          .inflightBytesMax(2 * MB)
          .entryCacheBytesMax(MB)
          .commandBytesMax(MB)
          .keepEntries(1);
  private RaftNode<Integer> leader;
  private RaftNode<Integer> learner;
  private long nanosPerByte = 200;
  private int stateBytes = 20 * MB;
  private long sentBytes;
  private long queuedBytesMax;
  private long rejections;
  private Duration readTime = Duration.ZERO;

  private final class Machine implements StateMachine<Integer> {
    @Override
    public Integer apply(EntryId id, Bytes command) {
      return 0;
    }

    @Override
    public Snapshot capture() {
      return out -> out.write(new byte[stateBytes]);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      snapshot.skipNBytes(stateBytes);
    }
  }

  /** One direction of the link, with an unlimited queue. */
  private final class Link implements Transport {
    private final RaftRuntime.Lane wire = runtime.lane("wire");
    private final Transport target;
    private long freeAt = runtime.nanoTime();

    Link(Transport target) {
      this.target = target;
    }

    @Override
    public void start(Inbound inbound) {
      target.start(inbound);
    }

    @Override
    public void send(NodeId to, List<GroupMessage> messages) {
      long bytes = messages.stream().mapToLong(it -> it.message().sizeBytes()).sum();
      rejections +=
          messages.stream().filter(it -> it.message() instanceof Message.AppendRejected).count();
      long now = runtime.nanoTime();
      freeAt = Math.max(freeAt, now) + bytes * nanosPerByte;
      sentBytes += bytes;
      queuedBytesMax = Math.max(queuedBytesMax, (freeAt - now) / nanosPerByte);
      List<GroupMessage> copy = List.copyOf(messages);
      wire.schedule(ONE_WAY.plusNanos(freeAt - now), () -> target.send(to, copy));
    }

    @Override
    public void close() {
      target.close();
    }
  }

  @BeforeEach
  void startLeader() {
    leader = start(A).bootstrap();
    learner = start(B);
    leader.awaitLeader(MINUTE);
  }

  @AfterEach
  void closeHosts() {
    hosts.values().forEach(RaftHost::close);
  }

  @Test
  void snapshotFillsTheLink() {
    compactLog();

    assertThat(secondsToJoin(0)).isBetween(4.0, 5.5);
    assertThat(sentBytes).isLessThan(21 * MB);
  }

  @Test
  void snapshotBuildsNoLongQueueOnAThinLink() {
    nanosPerByte = 5_000;
    stateBytes = 2 * MB;
    compactLog();

    assertThat(secondsToJoin(0)).isBetween(10.0, 12.5);
    assertThat(queuedBytesMax).isLessThan(200_000);
  }

  @Test
  void snapshotKeepsToTheMemoryOfASmallerReceiver() {
    compactLog();
    config.inflightBytesMax(MB / 4);
    learner = start(B);

    assertThat(secondsToJoin(0)).isBetween(8.0, 10.0);
    assertThat(sentBytes).isLessThan(21 * MB);
  }

  /** The writes leave 1 MB/s of the link. That must carry a snapshot of 5 MB, and the backlog from the first round trips. */
  @Test
  void learnerJoinsWhileWritesTakeFourFifthsOfTheLink() {
    stateBytes = 5 * MB;
    compactLog();

    assertThat(secondsToJoin(8)).isLessThan(12);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oldEntriesOfMixedSizesKeepToTheWindow(boolean leaderRestarts) {
    write(200, LARGE);
    write(3_000, Bytes.wrap(new byte[300]));
    if (leaderRestarts) {
      leader = start(A);
      leader.awaitLeader(MINUTE);
    }

    double seconds = secondsToJoin(0);

    assertThat(queuedBytesMax).isLessThan(3 * MB);
    assertThat(sentBytes).isLessThan(13 * MB);
    assertThat(seconds).isLessThan(4);
  }

  @Test
  void emptyAppendsDoNotOvertakeEntriesFromTheDisk() {
    write(200, LARGE);
    addLearner();
    assertThat(runtime.runUntil(() -> learner.status().lastIndex() > 10, MINUTE)).isTrue();
    rejections = 0;
    readTime = Duration.ofMillis(40);

    runtime.advance(Duration.ofSeconds(3));

    assertThat(rejections).isZero();
  }

  @Test
  void manySmallAppendsDoNotWaitForARoundTrip() {
    secondsToJoin(0);
    runtime.advance(Duration.ofSeconds(1));
    for (int i = 0; i < 500; i++) {
      write(1, Bytes.ofLong(i));
    }
    runtime.advance(ONE_WAY.plusMillis(40));

    assertThat(learner.status().lastIndex()).isEqualTo(leader.status().lastIndex());
  }

  private double secondsToJoin(int writesPerRoundTrip) {
    addLearner();
    int roundTrips = 0;
    while (roundTrips < 200
        && learner.status().lastIndex() + writesPerRoundTrip < leader.status().lastIndex()) {
      write(writesPerRoundTrip, LARGE);
      runtime.advance(ONE_WAY.multipliedBy(2));
      roundTrips++;
    }
    return roundTrips / 10.0;
  }

  private void addLearner() {
    runtime.advance(ONE_WAY); // A new leader first commits an entry of its term.
    runtime.join(
        leader.changeMembership(
            new MembershipChange(
                Optional.empty(), new TreeSet<>(List.of(A)), new TreeSet<>(List.of(B)), false)));
  }

  private void compactLog() {
    write(20, LARGE);
    runtime.join(leader.takeSnapshot());
  }

  private void write(int count, Bytes command) {
    Stream.generate(() -> leader.propose(command)).limit(count).toList().forEach(runtime::join);
  }

  private LogStore withSlowReads(LogStore log) {
    InvocationHandler slow =
        (proxy, method, arguments) -> {
          if (method.getName().equals("read") && !readTime.isZero()) {
            runtime.advance(readTime);
          }
          return method.invoke(log, arguments);
        };
    return (LogStore)
        Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {LogStore.class}, slow);
  }

  private RaftNode<Integer> start(NodeId id) {
    Optional.ofNullable(hosts.get(id)).ifPresent(RaftHost::close);
    LogStore log =
        logs.compute(id, (same, old) -> old == null ? new MemoryLogStore() : old.reopen());
    RaftHost host =
        RaftHost.builder(id)
            .runtime(runtime)
            .config(config.build())
            .transport(new Link(network.transport(id)))
            .logStore(id.equals(A) ? withSlowReads(log) : log)
            .snapshotStore(new MemorySnapshotStore())
            .start();
    hosts.put(id, host);
    return host.openGroup(GROUP, new Machine(), List.of(A));
  }
}
