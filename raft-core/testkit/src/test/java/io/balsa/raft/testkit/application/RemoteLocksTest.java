package io.balsa.raft.testkit.application;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftHost;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.LeaderElection;
import io.balsa.raft.recipes.LockHold;
import io.balsa.raft.recipes.ReplicatedLocks;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Locks, semaphores and elections of clients, in virtual time and with the default TTL of 15 s. */
@Timeout(60)
final class RemoteLocksTest {
  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final ReplicatedObjects member = new ReplicatedObjects();
  private final ReplicatedLocks locks = member.addLocks("locks");
  private LongSupplier entries = () -> 0;
  private final Client a = new Client();
  private final Client b = new Client();

  private final class Client {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedLocks locks = objects.addLocks("locks");
    final RaftClient client = RaftClient.builder(this::request, "n").runtime(runtime).connect();
    boolean isCut;
    int requests;
    CompletableFuture<Void> responses = CompletableFuture.completedFuture(null);

    CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
      requests++;
      return isCut
          ? CompletableFuture.failedFuture(new ConnectException())
          : network
              .dialer()
              .request(host, request, timeout)
              .thenCombine(responses, (body, open) -> body);
    }
  }

  @BeforeEach
  void start() {
    NodeId id = NodeId.of("n");
    var node =
        RaftHost.builder(id)
            .runtime(runtime)
            .transport(network.transport(id))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start()
            .bootstrap(List.of(id))
            .openGroup(GroupId.DEFAULT, member, Membership.ofVoters(List.of(id)));
    entries = () -> node.status().lastIndex();
    runtime.join(member.connect(node));
    member.serve(ClientService.on(node.transport()));
    runtime.join(a.objects.connect(a.client));
    runtime.join(b.objects.connect(b.client));
  }

  @Test
  void waiterIsWokenAtOnceWithoutBusyPolling() {
    LockHold first = runtime.join(a.locks.acquire("x"));
    var second = b.locks.acquire("x");
    runtime.advance(ofSeconds(61));
    assertThat(first.isValid()).isTrue();
    assertThat(second).isNotDone();
    assertThat(b.requests).isLessThan(70);
    first.close();
    runtime.advance(Duration.ofMillis(10));
    assertThat(second).isCompletedWithValueMatching(hold -> hold.token() > first.token());
    assertThat(first.lost()).isNotDone();
  }

  @Test
  void waitersCostNoEntriesAndNoRequests() {
    LockHold first = runtime.join(a.locks.acquire("hot"));
    var waiters = Stream.generate(() -> b.locks.acquire("hot")).limit(500).toList();
    runtime.advance(ofSeconds(1));
    long before = entries.getAsLong();
    b.requests = 0;
    runtime.advance(ofSeconds(15));
    runtime.join(runtime.join(b.locks.tryAcquire("other", ZERO)).orElseThrow().release());
    assertThat(entries.getAsLong() - before).isLessThan(20);
    assertThat(b.requests).isLessThan(20);

    first.close();
    runtime.join(waiters.get(0)).close();
    runtime.advance(Duration.ofMillis(10));
    assertThat(waiters.stream().filter(CompletableFuture::isDone))
        .containsExactlyElementsOf(waiters.subList(0, 2));
  }

  @Test
  void waiterOutlastsItsLease() {
    LockHold first = runtime.join(a.locks.acquire("x"));
    var second = b.locks.acquire("x");
    runtime.advance(ofSeconds(1));
    b.isCut = true;
    runtime.advance(ofSeconds(20));
    b.isCut = false;
    first.close();
    assertThat(runtime.await(second, ofSeconds(5))).isTrue();
    assertThat(second.join().isValid()).isTrue();
  }

  /** Otherwise, the other holds of the process would keep the lease, and with it the lock. */
  @Test
  void blockedCallbackDoesNotKeepALostLock() {
    LockHold other = runtime.join(a.locks.acquire("other"));
    List<LockHold> terms = new ArrayList<>();
    LeaderElection election = a.locks.elect("x", "a", terms::add);
    runtime.advance(ofSeconds(1));
    var blocked =
        terms.get(0).lost().thenApply(lost -> runtime.await(b.locks.acquire("x"), ofSeconds(20)));
    election.close();
    assertThat(blocked).isCompletedWithValue(true);
    assertThat(other.isValid()).isTrue();
  }

  @Test
  void holderLearnsOfItsLossBeforeAnotherAcquires() {
    LockHold first = runtime.join(a.locks.acquire("x"));
    var second = b.locks.acquire("x");
    a.isCut = true;
    runtime.advance(ofSeconds(14));
    assertThat(first.lost()).isCompleted();
    assertThat(second).isNotDone();
    runtime.advance(ofSeconds(3));
    assertThat(second).isCompleted();
  }

  @Test
  void lateGrantIsNotTrusted() {
    a.responses = new CompletableFuture<>();
    var first = a.locks.acquire("x");
    runtime.advance(ofSeconds(14));
    a.isCut = true;
    a.responses.complete(null);
    runtime.join(b.locks.acquire("x"));
    assertThat(first).isNotDone();
  }

  @Test
  void namesLeaveNoResidue() {
    runtime.join(a.locks.acquire("name-1"));
    runtime.join(b.locks.acquire("name-2")).close();
    assertThat(runtime.join(b.locks.tryAcquire("name-1", ZERO))).isEmpty();
    var cancelled = b.locks.tryAcquire("name-1", ofSeconds(100));
    long start = runtime.nanoTime();
    assertThat(runtime.join(b.locks.tryAcquire("name-1", ofSeconds(2)))).isEmpty();
    assertThat(Duration.ofNanos(runtime.nanoTime() - start).toMillis()).isBetween(2000L, 2100L);
    cancelled.cancel(false);
    a.isCut = true;
    assertThat(runtime.join(a.locks.tryAcquire("name-3", ZERO))).isEmpty();
    assertThat(member.describeState()).contains("name-");
    runtime.advance(ofSeconds(17));
    assertThat(member.describeState()).doesNotContain("name-");
  }

  @Test
  void semaphoreAdmitsItsPermits() {
    LockHold first = runtime.join(a.locks.acquirePermit("x", 2));
    runtime.join(b.locks.acquirePermit("x", 2));
    assertThat(runtime.join(locks.tryAcquirePermit("x", 2, ZERO))).isEmpty();
    assertThatThrownBy(() -> runtime.join(b.locks.acquire("x"))).hasMessageContaining("2 permits");
    var releasedInCallback = first.lost().thenApply(lost -> first.release().isDone());
    a.client.close();
    assertThat(releasedInCallback).isCompletedWithValue(true);
    assertThat(runtime.join(locks.tryAcquirePermit("x", 2, ZERO))).isPresent();
  }

  @Test
  void candidateCampaignsAgainUntilItIsClosed() {
    List<LockHold> terms = new ArrayList<>();
    LeaderElection first = a.locks.elect("x", "a", terms::add);
    runtime.advance(ofSeconds(1));
    LeaderElection second = b.locks.elect("x", "b", terms::add);
    a.isCut = true;
    runtime.advance(ofSeconds(17));
    assertThat(first.isLeader()).isFalse();
    a.isCut = false;
    assertThat(runtime.join(a.locks.leader("x"))).contains("b");
    second.close();
    assertThat(terms.get(1).lost()).isCompleted();
    assertThat(runtime.runUntil(first::isLeader, ofSeconds(30))).isTrue();
    first.close();
    runtime.advance(ofSeconds(5));
    assertThat(runtime.join(locks.leader("x"))).isEmpty();
  }
}
