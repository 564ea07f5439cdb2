package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One group of a thousand has a problem. The others keep their leaders, and serve commands and queries. */
@Timeout(120)
@Tag("slow")
final class GroupIsolationTest {
  private static final int GROUPS = 1_000;
  private static final NodeId SELF = NodeId.of("n1");
  private static final GroupId TROUBLED = GroupId.of(GROUPS);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final RaftHost host =
      RaftHost.builder(SELF)
          .transport(new MemoryNetwork().transport(SELF))
          .logStore(new MemoryLogStore())
          .snapshotStore(new MemorySnapshotStore())
          .config(TestCluster.config().build())
          .start()
          .bootstrap(List.of(SELF));

  private final List<RaftNode<Long>> others =
      IntStream.range(1, GROUPS)
          .mapToObj(group -> host.openGroup(GroupId.of(group), new Sum(), List.of(SELF)))
          .toList();

  private final CompletableFuture<Void> hasBegun = new CompletableFuture<>();
  private final CompletableFuture<Void> hasEnded = new CompletableFuture<>();

  /** Fails at negative numbers, like a bug. */
  private static class Sum implements StateMachine<Long> {
    private long sum;

    @Override
    public Long apply(EntryId id, Bytes command) {
      if (command.getLong(0) < 0) {
        throw new IllegalArgumentException("a bug in the test");
      }
      sum += command.getLong(0);
      return sum;
    }

    @Override
    public Snapshot capture() {
      long captured = sum;
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      sum = snapshot.readLong();
    }
  }

  @BeforeEach
  void awaitLeaders() {
    others.forEach(node -> node.awaitLeader(TIMEOUT));
  }

  @AfterEach
  void closeHost() {
    hasEnded.complete(null);
    host.close();
  }

  @Test
  void badCommand() throws Exception {
    RaftNode<Long> troubled = open(new Sum());
    assertThat(troubled.propose(Bytes.EMPTY).join()).isInstanceOf(Outcome.Refused.class);
    assertThatThrownBy(troubled.propose(Bytes.ofLong(-1))::join)
        .hasCauseInstanceOf(NodeStoppedException.class);
    assertOthersWork();
  }

  @Test
  void barrierWithAnExecutorPassesABlockedQuery() throws Exception {
    RaftNode<Long> node = open(new Sum());
    long applied =
        node.readBarrier(
                task -> {
                  throw new RejectedExecutionException();
                })
            .join();
    var query =
        node.query(
            ReadMode.LOCAL,
            () -> {
              block();
              return 0;
            });
    hasBegun.join();

    assertThat(node.readBarrier(ForkJoinPool.commonPool()).get(10, TimeUnit.SECONDS))
        .isEqualTo(applied);
    assertThat(query).isNotDone();
  }

  @Test
  void blockingListener() throws Exception {
    open(new Sum()).addListener(status -> block());
    hasBegun.join();
    assertOthersWork();
  }

  @Test
  void blockingContinuationOfACommand() throws Exception {
    CompletableFuture<Void> isRegistered = new CompletableFuture<>();
    RaftNode<Long> troubled =
        open(
            new Sum() {
              @Override
              public Long apply(EntryId id, Bytes command) {
                isRegistered.join();
                return super.apply(id, command);
              }
            });
    var _ = troubled.propose(Bytes.ofLong(1)).thenRun(this::block);
    isRegistered.complete(null);
    hasBegun.join();
    CompletableFuture<Outcome<Long>> next = troubled.propose(Bytes.ofLong(2));

    assertOthersWork();

    assertThat(next).as("the order within the group").isNotDone();
    hasEnded.complete(null);
    assertThat(resultOf(next)).isEqualTo(3);
  }

  /** The event loop rejects the command, but must not run the blocking continuation, because it sends the heartbeats of all groups. */
  @Test
  void blockingContinuationOfARejection() throws Exception {
    blockRejectionsOf(host.openGroup(TROUBLED, new Sum(), TestCluster.IDS));
    assertOthersWork();
  }

  /** The blocked group must not fill the heap with outcomes that it can't report. */
  @Test
  void requestsBehindABlockedContinuationAreLimited() throws Exception {
    RaftNode<Long> leaderless = host.openGroup(TROUBLED, new Sum(), TestCluster.IDS);
    blockRejectionsOf(leaderless);
    List<CompletableFuture<Outcome<Long>>> waiting = new ArrayList<>();
    while (waiting.size() < Completions.WAITING_MAX) {
      IntStream.range(0, 1_000).forEach(i -> waiting.add(leaderless.propose(Bytes.ofLong(1))));
      resultOf(others.get(0).propose(Bytes.ofLong(0))); // The event loop has rejected them all.
    }

    assertThat(leaderless.propose(Bytes.ofLong(1)))
        .isCompletedWithValue(new Outcome.Rejected<>(RejectReason.OVERLOADED, Optional.empty()));
    assertThat(leaderless.readBarrier()).isCompletedExceptionally();

    hasEnded.complete(null);
    assertThat(get(waiting.get(waiting.size() - 1))).isInstanceOf(Outcome.Rejected.class);
  }

  @Test
  void interruptDoesNotReachTheNextTask() throws Exception {
    get(
        open(new Sum())
            .query(
                ReadMode.LOCAL,
                () -> {
                  Thread.currentThread().interrupt();
                  return true;
                }));
    assertThat(get(others.get(0).query(ReadMode.LOCAL, Thread::interrupted))).isFalse();
  }

  private void blockRejectionsOf(RaftNode<Long> leaderless) {
    Thread test = Thread.currentThread();
    while (!hasBegun.isDone()) {
      // If the rejection comes first, the continuation runs on this thread.
      CompletableFuture<?> continued =
          leaderless
              .propose(Bytes.ofLong(1))
              .thenRun(() -> {
                if (Thread.currentThread() != test) {
                  block();
                }
              });
      var _ = CompletableFuture.anyOf(continued, hasBegun).join();
    }
  }

  @Test
  void fullDiskOfAStateMachine() throws Exception {
    RaftNode<Long> troubled =
        open(
            new Sum() {
              @Override
              public Long apply(EntryId id, Bytes command) {
                hasBegun.complete(null);
                if (!hasEnded.isDone()) {
                  throw new StorageException.Retryable("the disk was filled by the test");
                }
                return super.apply(id, command);
              }
            });
    CompletableFuture<Outcome<Long>> waiting = troubled.propose(Bytes.ofLong(7));
    hasBegun.join();

    assertOthersWork();

    hasEnded.complete(null);
    assertThat(resultOf(waiting)).isEqualTo(7);
  }

  private void block() {
    hasBegun.complete(null);
    hasEnded.join();
  }

  private RaftNode<Long> open(Sum stateMachine) {
    RaftNode<Long> node = host.openGroup(TROUBLED, stateMachine, List.of(SELF));
    node.awaitLeader(TIMEOUT);
    return node;
  }

  private void assertOthersWork() throws Exception {
    for (RaftNode<Long> node : others) {
      assertThat(resultOf(node.propose(Bytes.ofLong(5)))).isEqualTo(5);
      assertThat(get(node.query(ReadMode.LINEARIZABLE, () -> node.status().term()))).isEqualTo(1);
    }
  }

  private static long resultOf(CompletableFuture<Outcome<Long>> proposal) throws Exception {
    return ((Outcome.Committed<Long>) get(proposal)).result();
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(TIMEOUT.toSeconds() / 3, TimeUnit.SECONDS);
  }
}
