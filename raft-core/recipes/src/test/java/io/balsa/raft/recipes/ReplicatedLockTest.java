package io.balsa.raft.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.recipes.ReplicatedLock.Hold;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Every ticket has an owner until it is gone, and a holder learns that it has lost its lock. */
@Timeout(120)
final class ReplicatedLockTest {
  /** The group keeps no results, and no session expires during a test. */
  private static final SessionLimits LIMITS =
      SessionLimits.DEFAULT.withResultBytesMax(0).withTtl(Duration.ofHours(1));

  private static final Duration WAIT = Duration.ofSeconds(20);

  private static final class Process {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final LockState state = new LockState();
    final ReplicatedLock lock =
        new ReplicatedLock(objects.add("lock", LockOperations.class, state), state);
    final ReplicatedMap<String, String> map = objects.addMap("map", String.class, String.class);
    final ReplicatedObject<Runnable> faulty = objects.add("faulty", Runnable.class, new Faulty());

    RaftNode<?> node() {
      return objects.connection().node();
    }

    NodeId id() {
      return node().status().self();
    }
  }

  /** An object whose command stops the nodes. */
  private static final class Faulty implements Runnable, Savable<Long> {
    @Override
    public void run() {
      throw new UncheckedIOException(new IOException("injected"));
    }

    @Override
    public Long save() {
      return 0L;
    }

    @Override
    public void load(Long saved) {}
  }

  private final List<Process> processes = Stream.generate(Process::new).limit(3).toList();
  private final MemoryGroup<SessionResult<Bytes>> group =
      new MemoryGroup<>(
          processes.stream().map(process -> process.objects).toList(),
          RaftConfig.builder().proposalTimeout(Duration.ofMillis(500)).build());
  private Process leader;
  private Process follower;

  @BeforeEach
  void connect() {
    for (int i = 0; i < processes.size(); i++) {
      processes.get(i).objects.connect(group.node(i), LIMITS).join();
    }
    int leaderAt = Integer.parseInt(group.leader().status().self().value().substring(1));
    leader = processes.get(leaderAt);
    follower = processes.get((leaderAt + 1) % 3);
  }

  @AfterEach
  void close() {
    processes.forEach(process -> process.objects.close()); // while there is a majority
    group.close();
  }

  @Test
  void lockIsAcquiredAlthoughResultWasEvicted() throws Exception {
    group.network().cutOneWay(leader.id(), follower.id());
    CompletableFuture<Hold> acquired = follower.lock.acquire();
    while (leader.state.queue().isEmpty()) {
      get(leader.map.put("k", ""));
    }
    group.network().heal();
    get(acquired).close();
    get(leader.lock.acquire()).close();
  }

  @Test
  void rejectedReleaseIsRepeated() throws Exception {
    Hold hold = get(follower.lock.acquire());
    group.network().isolate(follower.id());
    List<CompletableFuture<?>> waiting = fillSessionQueue();
    hold.close();
    waiting.forEach(call -> call.cancel(false));
    group.network().heal();
    get(leader.lock.acquire()).close();
  }

  /** Proposes commands until the follower's session has no room for another one. */
  private List<CompletableFuture<?>> fillSessionQueue() {
    RaftSession<Bytes> session = follower.objects.connection().session().join();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (int i = 0; i < LIMITS.commandsMax(); i++) {
      calls.add(session.propose(Bytes.EMPTY));
    }
    for (int size : new int[] {1 << 20, 1 << 10, 0}) {
      Bytes command = Bytes.wrap(new byte[size]);
      do {
        calls.add(session.propose(command));
      } while (!calls.get(calls.size() - 1).isCompletedExceptionally());
    }
    return calls;
  }

  @Test
  void ticketOfCallThatWasCancelledInFlightIsReleased() throws Exception {
    group.network().cutOneWay(leader.id(), follower.id());
    follower.lock.acquire().cancel(false);
    while (leader.state.queue().isEmpty()) {
      get(leader.map.put("k", ""));
    }
    group.network().heal();
    get(leader.lock.acquire()).close();
  }

  @Test
  void holderAndWaiterLearnThatTheirNodeIsClosed() throws Exception {
    Hold hold = get(follower.lock.acquire());
    CompletableFuture<Hold> waiting = follower.lock.acquire();
    get(follower.map.put("k", ""));
    follower.node().close();
    assertThat(hold.lost()).isCompleted();
    assertThat(waiting).isCompletedExceptionally();
  }

  @Test
  void holderLearnsThatItsNodeHasFailed() throws Exception {
    Hold hold = get(leader.lock.acquire());
    assertThat(leader.faulty.runAsync(Runnable::run)).failsWithin(WAIT);
    assertThat(hold.lost()).succeedsWithin(WAIT);
  }

  @Test
  void holderLearnsThatItsNodeWasRemoved() throws Exception {
    Hold hold = get(follower.lock.acquire());
    var unused = leader.node().removeMember(follower.id());
    assertThat(hold.lost()).succeedsWithin(WAIT);
  }

  @Test
  void holderLearnsThatItsSessionHasEnded() throws Exception {
    Hold hold = get(follower.lock.acquire());
    long session = follower.state.queue().get(0).session();
    follower.objects.connection().endSession(session);
    assertThat(hold.lost()).succeedsWithin(WAIT);
    assertThat(get(follower.lock.acquire()).token()).isGreaterThan(hold.token());
  }

  private static <V> V get(CompletableFuture<V> future) throws Exception {
    return future.get(WAIT.toSeconds(), TimeUnit.SECONDS);
  }
}
