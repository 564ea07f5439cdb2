package io.balsa.raft.testkit.server;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.LeaderElection;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Locks, semaphores and elections of clients, in virtual time and with the default TTL of 15 s. */
@Timeout(60)
final class RemoteLocksTest {
  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;
  private final MemoryNetwork network = cluster.network;
  private final ReplicatedLocks locks = cluster.start("n", builder -> {}).locks();
  private final Client a = new Client();
  private final Client b = new Client();

  private final class Client {
    final RaftClient client = cluster.connect("n", this::request);
    final ReplicatedLocks locks = client.locks();
    boolean isCut;
    int requests;
    long sentBytes;
    CompletableFuture<Void> responses = CompletableFuture.completedFuture(null);

    CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
      requests++;
      sentBytes += request.size();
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
    cluster.server("n").admin().bootstrap();
    cluster.awaitReady("n");
  }

  private RaftNode<SessionResult<Bytes>> node() {
    return cluster.node("n", "balsa.locks");
  }

  /** Returns a snapshot of the locks' state machine as text, in which a test can search for a lock's name. */
  private String state() {
    return runtime.join(node().capture((meta, snapshot) -> toText(snapshot)));
  }

  private static String toText(Snapshot snapshot) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (snapshot) {
      snapshot.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toString(StandardCharsets.ISO_8859_1);
  }

  @Test
  void waiterIsWokenAtOnceWithoutBusyPolling() {
    LockHold first = runtime.join(a.locks.acquire("x"));
    var second = b.locks.acquire("x");
    runtime.advance(ofSeconds(61));
    assertThat(first.isValid()).isTrue();
    assertThat(second).isNotDone();
    assertThat(b.requests).isLessThan(85);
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
    long before = node().status().lastIndex();
    b.requests = 0;
    b.sentBytes = 0;
    runtime.advance(ofSeconds(15));
    runtime.join(runtime.join(b.locks.tryAcquire("other", ZERO)).orElseThrow().release());
    assertThat(node().status().lastIndex() - before).isLessThan(20);
    assertThat(b.requests).isLessThan(20);
    assertThat(b.sentBytes).isLessThan(3000);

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

  /**
   * The lock must be released although its callback blocks. The process's other locks keep renewing the shared lease, so it would
   * never expire.
   */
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
    assertThat(state()).contains("name-");
    runtime.advance(ofSeconds(17));
    assertThat(state()).doesNotContain("name-");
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
  void leaderThatStepsDownStopsItsWorkBeforeAnotherLeads() {
    List<LockHold> terms = new ArrayList<>();
    var _ = a.locks.elect("x", "a", terms::add);
    runtime.advance(ofSeconds(1));
    LeaderElection next = b.locks.elect("x", "b", terms::add);
    LockHold leadership = terms.get(0);
    var overlapped =
        leadership.lost().thenApply(lost -> runtime.runUntil(next::isLeader, ofSeconds(1)));
    var releasedInCallback = leadership.lost().thenApply(lost -> leadership.release().isDone());

    leadership.close();

    assertThat(overlapped).isCompletedWithValue(false);
    assertThat(releasedInCallback).isCompletedWithValue(true);
    assertThat(leadership.release()).isNotDone();
    assertThat(runtime.runUntil(next::isLeader, ofSeconds(1))).isTrue();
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

  @Test
  void ticketOfCallThatWasCancelledInFlightIsReleased() {
    runtime.join(runtime.join(a.locks.acquire("x")).release());
    a.responses = new CompletableFuture<>();
    var acquired = a.locks.acquire("x");
    runtime.advance(ofSeconds(1));
    assertThat(runtime.join(b.locks.tryAcquire("x", ZERO))).isEmpty();

    assertThat(acquired.cancel(false)).isTrue();
    a.responses.complete(null);
    assertThat(runtime.join(b.locks.tryAcquire("x", ofSeconds(1)))).isPresent();
  }

  @Test
  void grantWhoseResultWasLostReachesItsCaller() {
    ReplicatedLocks lasting = a.locks.withTtl(Duration.ofHours(1));
    runtime.join(lasting.acquire("first")).close(); // Opens the session.
    runtime.advance(ofSeconds(1));
    a.responses = new CompletableFuture<>();
    var acquired = lasting.acquire("x");
    runtime.advance(ofSeconds(70));
    assertThat(runtime.join(b.locks.tryAcquire("x", ZERO))).isEmpty();

    a.responses.complete(null);
    runtime.advance(ofSeconds(5));
    assertThat(acquired).isCompletedWithValueMatching(LockHold::isValid);
    acquired.join().close();
    assertThat(runtime.join(b.locks.tryAcquire("x", ofSeconds(1)))).isPresent();
  }

  @Test
  void lockOutlastsTheSession() {
    LockHold hold = runtime.join(a.locks.acquire("x"));
    for (long id = node().status().lastIndex(); id > 0; id--) {
      runtime.join(node().propose(SessionStateMachine.closing(id)));
    }
    runtime.advance(ofSeconds(20));
    assertThat(hold.isValid()).isTrue();
    runtime.join(hold.release());
    assertThat(runtime.join(b.locks.tryAcquire("x", ZERO))).isPresent();
  }

  @Test
  void releaseIsRepeatedAfterAnOutage() {
    LockHold hold = runtime.join(a.locks.withTtl(Duration.ofHours(1)).acquire("x"));
    a.isCut = true;
    hold.close();
    runtime.advance(ofSeconds(70));
    a.isCut = false;
    assertThat(runtime.join(b.locks.tryAcquire("x", ofSeconds(5)))).isPresent();
  }

  @Test
  void closeWithoutAMajorityEndsHoldsAndWaitersInTwoSeconds() {
    LockHold hold = runtime.join(a.locks.acquire("x"));
    var waiting = a.locks.acquire("x");
    runtime.advance(ofSeconds(1));
    a.isCut = true;

    long start = runtime.nanoTime();
    a.client.close();
    assertThat(Duration.ofNanos(runtime.nanoTime() - start)).isLessThanOrEqualTo(ofSeconds(2));
    assertThat(hold.lost()).isCompleted();
    assertThat(waiting).isCompletedExceptionally();
    assertThat(a.locks.acquire("y")).isCompletedExceptionally();
  }

  @Test
  void closedServerHasReleasedItsLocks() {
    LockHold hold = runtime.join(locks.withTtl(Duration.ofHours(1)).acquire("x"));
    cluster.start("n", builder -> {});
    assertThat(hold.lost()).isCompleted();
    assertThat(runtime.join(b.locks.tryAcquire("x", ofSeconds(5)))).isPresent();
  }
}
