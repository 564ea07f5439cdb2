package io.balsa.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.lease.Lessor.TimeToLive;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.etcd.Lease;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.model.SnapshotMeta;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the lessor with the real state machine and a manual clock. */
@Tag("slow")
class LessorTest {
  private static final Supplier<CompletableFuture<Void>> PERMITTED =
      () -> CompletableFuture.completedFuture(null);
  private static final LeaseConfig CONFIG = LeaseConfig.of(Duration.ofSeconds(1));

  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final LocalTestReplica.Log log = new LocalTestReplica.Log(state);
  private final LocalTestReplica replica = new LocalTestReplica(log);
  private long nanos = 77;
  private Lessor lessor = newLessor();

  private Lessor newLessor() {
    Lessor newLessor = new Lessor(replica, state.leases(), CONFIG, () -> nanos, Runnable::run);
    state.addListener(newLessor);
    return newLessor;
  }

  @AfterEach
  void closeState() {
    state.close();
  }

  private void lead() {
    log.term++;
    replica.setLeader(true);
    lessor.onStatus(replica.status());
  }

  private void stepDown() {
    log.term++;
    replica.setLeader(false);
    lessor.onStatus(replica.status());
  }

  private void grant(long id, long ttlSeconds) {
    var _ =
        log.append(
            CommandCodec.encode(
                KvCommand.newBuilder()
                    .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds))));
  }

  private void revoke(long id) {
    var _ =
        log.append(
            CommandCodec.encode(
                KvCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id))));
  }

  /** Advances the clock, ticking the lessor at its interval. */
  private void advance(long millis) {
    advance(lessor, millis);
  }

  private void advance(Lessor ticking, long millis) {
    long step = CONFIG.tick().toMillis();
    for (long remaining = millis; remaining > 0; remaining -= step) {
      nanos += Math.min(remaining, step) * 1_000_000;
      ticking.tick();
    }
  }

  private boolean exists(long id) {
    return state.leases().lookup(id).isPresent();
  }

  @Test
  void leaseExpiresAtFirstTickAfterItsTtl() {
    lead();
    grant(7, 10);
    advance(9_999);
    assertThat(exists(7)).isTrue();
    assertThat(lessor.timeToLive(7).join()).hasValue(new TimeToLive(0, 10));
    advance(CONFIG.tick().toMillis() + 2);
    assertThat(exists(7)).isFalse();
    assertThat(lessor.timeToLive(7).join()).isEmpty();
    assertThat(lessor.size()).isZero();
  }

  @Test
  void noLeaseExpiresWhileRenewalsAreRefused() {
    lead();
    grant(7, 10);
    for (int tick = 0; tick < 100; tick++) {
      lessor.onRenewalRefused();
      advance(CONFIG.tick().toMillis());
    }
    assertThat(exists(7)).isTrue();

    advance(11_000);
    assertThat(exists(7)).isFalse();
  }

  /** A lease must not expire when the leader's process resumes, because its renewals may be waiting in the socket. */
  @Test
  void leaseSurvivesSuspensionOfTheProcess() {
    lead();
    grant(7, 10);
    nanos += Duration.ofMinutes(1).toNanos();
    lessor.tick();
    assertThat(exists(7)).isTrue();
    assertThat(lessor.renew(7, "", PERMITTED).join()).isEqualTo(10);
    advance(10_300);
    assertThat(exists(7)).isFalse();
  }

  @Test
  void leaseGrantedAgainDuringExpiryIsKept() {
    lead();
    grant(7, 10);
    grant(8, 10);
    replica.holdBarriers(true);
    advance(10_300);
    revoke(7);
    grant(7, 10);
    replica.holdBarriers(false);
    assertThat(exists(7)).isTrue();
    assertThat(exists(8)).isFalse();
  }

  @Test
  void expiryInFlightSparesLeaseGrantedAgain() {
    lead();
    grant(7, 10);
    grant(8, 10);
    replica.holdProposals(true);
    advance(10_300);
    revoke(7);
    grant(7, 10);
    replica.holdProposals(false);
    assertThat(exists(7)).isTrue();
    assertThat(exists(8)).isFalse();
    advance(11_000);
    assertThat(exists(7)).isFalse();
  }

  @Test
  void checkpointInFlightSparesLeaseGrantedAgain() {
    lead();
    grant(7, 400);
    replica.holdProposals(true);
    advance(301_000);
    revoke(7);
    grant(7, 3600);
    replica.holdProposals(false);
    lead();
    assertThat(lessor.timeToLive(7).join()).hasValue(new TimeToLive(3601, 3600));
  }

  /** Clients renew their leases in the followed cluster, so a standby sees no renewals before its promotion. */
  @Test
  void promotionKeepsLeasesThatWereNotRenewedOnStandby() {
    HeapStore store = new HeapStore();
    StoreWrites writes = new StoreWrites();
    writes.put(Tables.STANDBY, Tables.EMPTY_VALUE);
    store.write(writes);
    try (KvStateMachine standby = KvStateMachine.on(store, KvStateConfig.DEFAULT)) {
      LocalTestReplica.Log standbyLog = new LocalTestReplica.Log(standby);
      LocalTestReplica leader = new LocalTestReplica(standbyLog);
      Lessor standbyLessor =
          new Lessor(leader, standby.leases(), CONFIG, () -> nanos, Runnable::run);
      standby.addListener(standbyLessor);
      leader.setLeader(true);
      standbyLessor.onStatus(leader.status());
      follow(
          standbyLog,
          FollowedChanges.newBuilder().addGrantedLeases(Lease.newBuilder().setID(7).setTTL(10)));

      leader.holdProposals(true);
      do {
        advance(standbyLessor, 500);
      } while (standbyLessor.timeToLive(7).join().orElseThrow().remainingSeconds() > 0);
      advance(standbyLessor, 60_000);
      CompletableFuture<Long> earlyRenewal = standbyLessor.renew(7, "", PERMITTED);
      assertThat(
              Stream.generate(() -> standbyLessor.renew(7, "", PERMITTED))
                  .limit(1000)
                  .filter(renewal -> !renewal.isDone())
                  .count())
          .as("renewals that stay in memory until the promotion")
          .isLessThan(300);
      follow(
          standbyLog,
          FollowedChanges.newBuilder().setPromoteAt(standby.events().currentRevision()));
      leader.holdProposals(false); // They follow the promotion in the log.
      assertThat(standby.leases().lookup(7)).isPresent();
      assertThat(earlyRenewal).isCompletedWithValue(10L);

      advance(standbyLessor, 60_000);
      assertThat(standby.leases().lookup(7)).isEmpty();
    }
  }

  private static void follow(LocalTestReplica.Log log, FollowedChanges.Builder changes) {
    var _ = log.append(CommandCodec.encode(KvCommand.newBuilder().setFollowedChanges(changes)));
  }

  @Test
  void renewalRestartsTtlWithoutLogEntry() {
    lead();
    grant(7, 10);
    advance(9_000);
    int logSize = log.commands.size();
    assertThat(lessor.renew(7, "", PERMITTED).join()).isEqualTo(10);
    assertThat(log.commands).hasSize(logSize);
    advance(9_999);
    assertThat(exists(7)).isTrue();
    advance(300);
    assertThat(exists(7)).isFalse();
  }

  @Test
  void renewalOfUnknownLeaseReturnsZero() {
    lead();
    assertThat(lessor.renew(99, "", PERMITTED).join()).isZero();
  }

  @Test
  void newLeaderRestartsTtlPlusElectionTimeout() {
    grant(7, 10);
    advance(60_000);
    lead();
    assertThat(lessor.timeToLive(7).join()).hasValue(new TimeToLive(11, 10));
    advance(10_999);
    assertThat(exists(7)).isTrue();
    advance(300);
    assertThat(exists(7)).isFalse();
  }

  @Test
  void followerNeverExpiresLeases() {
    lead();
    grant(7, 10);
    stepDown();
    advance(60_000);
    assertThat(exists(7)).isTrue();
    assertFailsWith(lessor.renew(7, "", PERMITTED), KvError.NOT_LEADER);
    assertFailsWith(lessor.timeToLive(7), KvError.NOT_LEADER);
  }

  private static void assertFailsWith(CompletableFuture<?> future, KvError error) {
    assertThat(future).isDone();
    assertThatThrownBy(future::join).hasMessageContaining(error.text());
  }

  @Test
  void renewalFailsIfLeadershipIsNotConfirmed() {
    lead();
    grant(7, 10);
    replica.holdBarriers(true);
    CompletableFuture<Long> renewal = lessor.renew(7, "", PERMITTED);
    assertThat(renewal).isNotDone();
    // The member has stepped down without notifying the lessor, and the barrier passes through the
    // new leader.
    log.term++;
    replica.setLeader(false);
    replica.holdBarriers(false);
    assertFailsWith(renewal, KvError.LEADER_CHANGED);
  }

  @Test
  void requestsDuringRoundShareNextRound() {
    lead();
    grant(7, 10);
    LeadershipConfirmation leadership = new LeadershipConfirmation(replica);
    replica.holdBarriers(true);
    CompletableFuture<Long> first = leadership.confirm();
    CompletableFuture<Long> second = leadership.confirm();
    CompletableFuture<Long> third = leadership.confirm();
    var _ = first.thenRun(() -> replica.holdBarriers(true));
    replica.holdBarriers(false);
    assertThat(first).isCompletedWithValue(log.term);
    assertThat(second).isNotDone();

    var _ = second.thenRun(() -> replica.holdBarriers(true));
    replica.holdBarriers(false);
    assertThat(third).isCompletedWithValue(log.term);
    assertThat(replica.heldBarriers()).isZero();
  }

  @Test
  void followerKeepsAnsweringIfRequestsNeverPause() {
    lead();
    LeadershipConfirmation leadership = new LeadershipConfirmation(replica);
    replica.holdBarriers(true);
    List<CompletableFuture<Long>> requests = new ArrayList<>();
    requestWhileAnswering(leadership, requests);
    stepDown();
    replica.holdBarriers(false);

    assertThat(leadership.confirm()).isCompletedExceptionally();
    assertThat(requests.size()).as("requests that one thread has answered").isEqualTo(2);
  }

  /** Requests a leadership confirmation, and another one whenever a waiting request completes, as concurrent threads would. */
  private static void requestWhileAnswering(
      LeadershipConfirmation leadership, List<CompletableFuture<Long>> requests) {
    CompletableFuture<Long> request = leadership.confirm();
    requests.add(request);
    if (!request.isDone()) {
      var _ = request.whenComplete((term, failure) -> requestWhileAnswering(leadership, requests));
    }
  }

  @Test
  void lateRenewalReturnsZeroAfterRevocation() {
    lead();
    grant(7, 10);
    replica.holdProposals(true);
    advance(10_500);
    CompletableFuture<Long> renewal = lessor.renew(7, "", PERMITTED);
    assertThat(renewal).isNotDone();
    assertThat(exists(7)).isTrue();
    replica.holdProposals(false);
    assertThat(renewal.join()).isZero();
    assertThat(exists(7)).isFalse();
  }

  @Test
  void lateRenewalFailsIfLeaderChangesBeforeRevocation() {
    lead();
    grant(7, 10);
    replica.holdProposals(true);
    advance(10_500);
    CompletableFuture<Long> renewal = lessor.renew(7, "", PERMITTED);
    stepDown();
    assertFailsWith(renewal, KvError.LEADER_CHANGED);
  }

  @Test
  void expiryOfEarlierTermHasNoEffect() {
    lead();
    grant(7, 10);
    replica.holdProposals(true);
    advance(10_500);
    stepDown();
    replica.holdProposals(false);
    assertThat(log.commands.get(log.commands.size() - 1).hasLeaseExpire()).isTrue();
    assertThat(exists(7)).isTrue();
  }

  @Test
  void newLeaderContinuesFromCheckpoint() {
    lead();
    advance(Duration.ofMinutes(20).toMillis()); // A young leader writes more often.
    grant(7, 3600);
    advance(Duration.ofMinutes(21).toMillis());
    assertThat(log.commands).filteredOn(KvCommand::hasLeaseCheckpoint).hasSize(4);
    lead();
    // The new leader continues with the 40 minutes that remained at the last checkpoint, plus an
    // election timeout.
    assertThat(lessor.timeToLive(7).join())
        .hasValueSatisfying(
            remaining -> assertThat(remaining.remainingSeconds()).isBetween(2400L, 2402L));
  }

  @Test
  void abandonedLeaseEndsAlthoughLeadersKeepChanging() {
    grant(7, 10);
    int terms = 0;
    for (; exists(7) && terms < 100; terms++) {
      lead();
      advance(500);
      stepDown();
      advance(60_000); // The time without a leader doesn't count.
    }
    assertThat(terms).as("the first term after the TTL and an election timeout").isEqualTo(23);
  }

  @Test
  void replayedGrantDoesNotHideCheckpoint() {
    grant(7, 10);
    LeaseRecord granted = state.leases().lookup(7).orElseThrow();
    lead();
    advance(750);
    replica.holdBarriers(true);
    lead();
    lessor.onLeaseGranted(granted, false);
    replica.holdBarriers(false);
    assertThat(lessor.renew(7, "", PERMITTED)).isCompletedWithValue(10L);
    assertThat(state.leases().all()).containsExactly(granted);
  }

  @Test
  void renewalClearsCheckpointThatPrecededTheReportOfTheGrant() {
    grant(7, 10);
    LeaseRecord granted = state.leases().lookup(7).orElseThrow();
    lead();
    replica.holdProposals(true);
    advance(250);
    lessor.onLeaseGranted(granted, false);
    CompletableFuture<Long> renewal = lessor.renew(7, "", PERMITTED);
    replica.holdProposals(false);
    assertThat(renewal).isCompletedWithValue(10L);
    assertThat(state.leases().all()).containsExactly(granted);
  }

  @Test
  void rejectedCheckpointIsRepeated() {
    grant(7, 10);
    lead();
    replica.rejectNextProposal();
    advance(500);
    replica.rejectNextProposal();
    CompletableFuture<Long> renewal = lessor.renew(7, "", PERMITTED);
    assertThat(state.leases().all()).allMatch(LeaseRecord::isCheckpointed);
    assertThat(renewal).isNotDone();
    advance(250);
    assertThat(renewal).isCompletedWithValue(10L);
  }

  @Test
  void renewalsAfterLeaderChangeShareEntriesAndThenNeedNone() {
    LongStream.rangeClosed(1, 100).forEach(id -> grant(id, 10));
    lead();
    advance(250);
    log.commands.clear();
    for (int round = 0; round < 100; round++) {
      replica.holdProposals(true);
      var renewals =
          LongStream.rangeClosed(1, 100).mapToObj(id -> lessor.renew(id, "", PERMITTED)).toList();
      replica.holdProposals(false);
      assertThat(renewals).allMatch(renewal -> renewal.getNow(0L) == 10);
      advance(4_000);
    }
    assertThat(log.commands).hasSize(2);
  }

  @Test
  void idleLeasesAreWrittenOnceAndNothingIsWrittenWithoutLeases() {
    LongStream.rangeClosed(1, 2000).forEach(id -> grant(id, 3600));
    log.commands.clear();
    for (int term = 0; term < 2; term++) {
      lead();
      advance(Duration.ofMinutes(40).toMillis());
    }
    assertThat(log.commands)
        .hasSizeLessThan(100)
        .flatMap(command -> command.getLeaseCheckpoint().getLeasesList())
        .hasSize(2000);
    log.commands.clear();
    advance(Duration.ofMinutes(10).toMillis());
    lead();
    advance(Duration.ofMinutes(10).toMillis());
    assertThat(log.commands).isEmpty();
  }

  @Test
  void renewalClearsCheckpointBeforeResponse() {
    lead();
    grant(7, 3600);
    advance(Duration.ofMinutes(21).toMillis());
    replica.holdProposals(true);
    CompletableFuture<Long> renewal = lessor.renew(7, "", PERMITTED);
    assertThat(renewal).isNotDone();
    replica.holdProposals(false);
    assertThat(renewal.join()).isEqualTo(3600);
    lead();
    assertThat(lessor.timeToLive(7).join()).hasValue(new TimeToLive(3601, 3600));
  }

  @Test
  void noCheckpointFollowsARenewalThatIsStillClearing() {
    lead();
    grant(7, 3600);
    advance(Duration.ofMinutes(6).toMillis());
    replica.holdProposals(true);
    CompletableFuture<Void> first =
        lessor
            .renew(7, "", PERMITTED)
            .thenRun(() -> {
              replica.holdProposals(true);
              advance(Duration.ofMinutes(6).toMillis());
            });
    CompletableFuture<Long> delayed = lessor.renew(7, "", PERMITTED);
    replica.holdProposals(false);
    CompletableFuture<Long> last = lessor.renew(7, "", PERMITTED);
    replica.holdProposals(false);
    assertThat(CompletableFuture.allOf(first, delayed, last)).isCompleted();
    lead();
    assertThat(lessor.timeToLive(7).join()).hasValue(new TimeToLive(3601, 3600));
  }

  @Test
  void checkpointOfEarlierTermHasNoEffect() {
    lead();
    grant(7, 3600);
    replica.holdProposals(true);
    advance(Duration.ofMinutes(6).toMillis());
    stepDown();
    lead();
    assertThat(lessor.renew(7, "", PERMITTED).join()).isEqualTo(3600);
    replica.holdProposals(false);
    assertThat(log.commands.get(log.commands.size() - 1).hasLeaseCheckpoint()).isTrue();
    lead();
    assertThat(lessor.timeToLive(7).join()).hasValue(new TimeToLive(3601, 3600));
  }

  /** A member can be elected while it still applies old entries, and a snapshot waits behind them. */
  @Test
  void leaderForgetsTheLeasesThatASnapshotHasReplaced() throws IOException {
    replica.holdBarriers(true);
    lead();
    grant(7, 10);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (KvStateMachine empty = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
        var snapshot = empty.capture()) {
      snapshot.writeTo(new DataOutputStream(bytes));
    }
    state.restore(
        new SnapshotMeta(state.lastApplied(), SnapshotMeta.NONE.membership()),
        new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
    replica.holdBarriers(false);
    lessor.tick();
    assertThat(lessor.renew(7, "", PERMITTED)).isCompletedWithValue(0L);
  }

  @Test
  void stableLeaderDoesNotCheckpointShortLeases() {
    lead();
    grant(7, 300);
    advance(Duration.ofMinutes(5).toMillis());
    assertThat(log.commands).noneMatch(KvCommand::hasLeaseCheckpoint);
  }

  @Test
  void massExpiryIsProposedInSequentialBatches() {
    for (long id = 1; id <= 100_000; id++) {
      grant(id, 10);
    }
    lead();
    assertThat(lessor.size()).isEqualTo(100_000);
    replica.holdProposals(true);
    advance(11_250);
    advance(10_000);
    replica.holdProposals(false);
    advance(1_000);
    List<Integer> batches =
        log.commands.stream()
            .filter(KvCommand::hasLeaseExpire)
            .map(command -> command.getLeaseExpire().getLeasesCount())
            .toList();
    assertThat(batches).hasSize(200).allMatch(size -> size == 500);
    assertThat(lessor.size()).isZero();
  }

  @Test
  void noLeaseExpiresEarlyInRandomRuns() {
    int expired = 0;
    for (long seed = 0; seed < 60; seed++) {
      expired += new RandomRun(seed).execute();
    }
    assertThat(expired).isGreaterThan(500);
  }

  /**
   * Performs random grants, renewals, revocations and leader changes, and checks that no lease expires before the TTL that its
   * client was promised.
   */
  private final class RandomRun {
    private final String name;
    private final Random random;
    private final Map<Long, Long> guaranteedUntil = new HashMap<>();
    private final Map<Long, Long> ttls = new HashMap<>();
    private long nextId;

    RandomRun(long seed) {
      name = "seed " + seed;
      random = new Random(seed);
      nextId = 1_000_000 * (seed + 1);
    }

    int execute() {
      int expired = 0;
      lessor = newLessor();
      lead();
      for (int step = 0; step < 400; step++) {
        takeStep(random.nextInt(100));
        for (long id : List.copyOf(guaranteedUntil.keySet())) {
          if (!exists(id)) {
            assertThat(nanos).as("%s: lease %d", name, id).isGreaterThanOrEqualTo(guaranteed(id));
            guaranteedUntil.remove(id);
            expired++;
          }
        }
      }
      lead();
      advance(1_000_000);
      assertThat(guaranteedUntil.keySet())
          .as("%s: leases that never expired", name)
          .noneMatch(LessorTest.this::exists);
      return expired;
    }

    private long guaranteed(long id) {
      return guaranteedUntil.getOrDefault(id, 0L);
    }

    private void takeStep(int action) {
      if (action < 25) {
        long ttl = random.nextInt(8) == 0 ? 400 + random.nextInt(500) : 2 + random.nextInt(20);
        grant(nextId, ttl);
        guarantee(nextId, ttl);
        ttls.put(nextId++, ttl);
      } else if (action < 55 && !ttls.isEmpty()) {
        long id = nextId - 1 - random.nextInt(ttls.size());
        long ttl = lessor.renew(id, "", PERMITTED).join();
        Long expected = exists(id) ? ttls.get(id) : Long.valueOf(0);
        assertThat(ttl).as("%s: lease %d", name, id).isEqualTo(expected);
        if (ttl > 0) {
          guarantee(id, ttl);
        }
      } else if (action < 58 && !guaranteedUntil.isEmpty()) {
        long id = guaranteedUntil.keySet().iterator().next();
        guaranteedUntil.remove(id);
        revoke(id);
      } else if (action < 62) {
        stepDown();
        advance(random.nextInt(1000));
        lead();
      } else if (action < 64) {
        advance(random.nextInt(400_000));
      } else {
        advance(random.nextInt(3000));
      }
    }

    private void guarantee(long id, long ttlSeconds) {
      guaranteedUntil.put(id, nanos + ttlSeconds * 1_000_000_000);
    }
  }
}
