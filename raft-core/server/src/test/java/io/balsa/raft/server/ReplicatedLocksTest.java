package io.balsa.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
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
final class ReplicatedLocksTest {
  /** The group keeps no results, and no session expires during a test. */
  private static final SessionLimits LIMITS =
      SessionLimits.DEFAULT.withResultBytesMax(0).withTtl(Duration.ofHours(1));

  private static final Duration WAIT = Duration.ofSeconds(20);

  private static final class Process {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedLocks lock = objects.addLocks("lock", Duration.ofHours(1));
    final ReplicatedMap<String, String> map = objects.addMap("map", String.class, String.class);
    final ReplicatedObject<Runnable> faulty = objects.add("faulty", Runnable.class, new Faulty());

    RaftNode<?> node() {
      return objects.member().node();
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
    CompletableFuture<LockHold> acquired = follower.lock.acquire("a");
    while (get(leader.lock.leader("a")).isEmpty()) {
      get(leader.map.put("k", ""));
    }
    group.network().heal();
    get(acquired).close();
    get(leader.lock.acquire("a")).close();
  }

  @Test
  void rejectedReleaseIsRepeated() throws Exception {
    LockHold hold = get(follower.lock.acquire("a"));
    group.network().isolate(follower.id());
    List<CompletableFuture<?>> waiting = fillSessionQueue();
    hold.close();
    waiting.forEach(call -> call.cancel(false));
    group.network().heal();
    get(leader.lock.acquire("a")).close();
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
    CompletableFuture<LockHold> acquired = follower.lock.acquire("a");
    while (get(leader.lock.leader("a")).isEmpty()) {
      get(leader.map.put("k", ""));
    }
    assertThat(acquired.cancel(false)).isTrue();
    group.network().heal();
    get(leader.lock.acquire("a")).close();
  }

  @Test
  void holderAndWaiterLearnThatTheirNodeIsClosed() throws Exception {
    LockHold hold = get(follower.lock.acquire("a"));
    CompletableFuture<LockHold> waiting = follower.lock.acquire("a");
    get(follower.map.put("k", ""));
    follower.node().close();
    assertThat(hold.lost()).isCompleted();
    assertThat(waiting).isCompletedExceptionally();
  }

  @Test
  void holderLearnsThatItsNodeHasFailed() throws Exception {
    LockHold hold = get(leader.lock.acquire("a"));
    assertThat(leader.faulty.runAsync(Runnable::run)).failsWithin(WAIT);
    assertThat(hold.lost()).succeedsWithin(WAIT);
  }

  @Test
  void lockOutlastsTheSession() throws Exception {
    LockHold hold = get(follower.lock.acquire("a"));
    Connection connection = follower.objects.connection();
    connection.endSession(connection.session().join().id());
    assertThat(get(follower.lock.tryAcquire("a", Duration.ZERO))).isEmpty();
    get(hold.release());
    assertThat(get(leader.lock.tryAcquire("a", Duration.ZERO))).isPresent();
  }

  @Test
  void fencedLockIsReentrantAndBelongsToItsThread() throws Exception {
    FencedLock lock = follower.lock.get("a");
    assertThat(lock.tryLock()).isTrue();
    long token = lock.token();
    assertThat(follower.lock.get("a").tryLock(0, TimeUnit.SECONDS)).isTrue();
    lock.unlock();
    assertThat(lock.token()).isEqualTo(token);
    boolean isShared = get(CompletableFuture.supplyAsync(lock::tryLock));
    assertThat(isShared).isFalse();
    lock.unlock();
    assertThatThrownBy(lock::unlock).hasMessageContaining("doesn't hold");
    assertThat(get(leader.lock.leader("a"))).isEmpty();

    assertThat(lock.tryLock()).isTrue();
    assertThat(lock.token()).isGreaterThan(token);
    follower.objects.close();
    assertThatThrownBy(lock::tryLock).hasMessageContaining("was lost");
    assertThatThrownBy(lock::unlock).hasMessageContaining("was lost");
  }

  private static <V> V get(CompletableFuture<V> future) throws Exception {
    return future.get(WAIT.toSeconds(), TimeUnit.SECONDS);
  }
}
