package io.balsa.raft.testkit.server;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.JobLeaseHolder;
import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.LockHolder;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.server.locks.JobLeaseMachine;
import io.balsa.raft.server.locks.LockMachine;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An administrator lists and revokes the locks and job leases of a client. In virtual time. */
@Tag("slow")
final class RevocationTest {
  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;
  private boolean isCut;
  private RaftAdmin admin;
  private RaftClient client;
  private ReplicatedLocks rival;

  @BeforeEach
  void install() {
    cluster.install(server -> server.group("jobs", JobLeases.hosting()), "a");
    admin = cluster.server("a").admin();
    rival = cluster.server("a").locks();
    Dialer dialer =
        (host, request, timeout) ->
            cluster.network.dialer().request(isCut ? "" : host, request, timeout);
    client = cluster.connect("a", dialer);
  }

  private static void assertRefused(Cause cause, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(RefusedException.class, e -> assertThat(e.has(cause)).isTrue());
  }

  @Test
  void listsLocksPermitsAndLeaders() {
    LockHold lock = runtime.join(client.locks().acquire("order"));
    LockHold first = runtime.join(client.locks().acquirePermit("exports", 3));
    LockHold second = runtime.join(rival.acquirePermit("exports", 3));
    var _ = rival.acquire("order");
    runtime.advance(ofSeconds(5));
    var _ = rival.elect("role", "b:8080", leadership -> {});
    runtime.advance(ofSeconds(2));

    assertThat(admin.locks(""))
        .extracting(
            LockHolder::name,
            LockHolder::permits,
            LockHolder::candidate,
            LockHolder::waiters,
            holder -> holder.age().orElseThrow().toSeconds())
        .containsExactly(
            tuple("exports", 3, "", 0, 7L),
            tuple("exports", 3, "", 0, 7L),
            tuple("order", 1, "", 1, 7L),
            tuple("role", 1, "b:8080", 0, 2L));
    assertThat(admin.locks("ex"))
        .extracting(LockHolder::token)
        .containsExactly(first.token(), second.token());
    assertThat(admin.locks("order")).extracting(LockHolder::token).containsExactly(lock.token());
  }

  @Test
  void listsMoreHoldersThanFitIntoAPage() {
    String name = "\u4e00".repeat(1024);
    List<CompletableFuture<LockHold>> holds =
        IntStream.range(0, 800).mapToObj(i -> rival.acquirePermit(name, 800)).toList();
    List<Long> tokens = holds.stream().map(hold -> runtime.join(hold).token()).toList();

    assertThat(admin.locks("")).extracting(LockHolder::token).isEqualTo(tokens);
  }

  @Test
  void holderLearnsOfTheLossFirstAndKeepsItsOtherLocks() {
    LockHold stuck = runtime.join(client.locks().acquire("x"));
    LockHold other = runtime.join(client.locks().acquire("y"));
    var next = rival.acquire("x");
    var wasToldFirst = stuck.lost().thenApply(done -> !next.isDone() && !stuck.isValid());

    admin.revokeLock("x", stuck.token());
    assertThat(admin.locks("x")).singleElement().matches(LockHolder::isRevoked);
    admin.revokeLock("x", stuck.token());
    runtime.advance(ofSeconds(4));

    assertThat(wasToldFirst).isCompletedWithValue(true);
    assertThat(next).isCompletedWithValueMatching(hold -> hold.token() > stuck.token());
    assertRefused(Cause.NO_SUCH_HOLDER, () -> admin.revokeLock("x", stuck.token()));
    runtime.advance(ofSeconds(60));
    assertThat(other.isValid()).isTrue();
    assertThat(next.join().isValid()).isTrue();
  }

  @Test
  void silentHolderWithALongTtlIsOutwaitedForAMinute() {
    LockHold stuck = runtime.join(client.locks().withTtl(ofDays(1)).acquire("x"));
    isCut = true;
    var wasValid = rival.acquire("x").thenApply(next -> stuck.isValid());

    admin.revokeLock("x", stuck.token());
    runtime.advance(ofSeconds(62));

    assertThat(wasValid).isCompletedWithValue(false);
  }

  @Test
  void grantThatIsRevokedBeforeItArrivesIsNeverValid() {
    LockHold first = runtime.join(rival.acquire("x"));
    var waiter = client.locks().acquire("x");
    var wasValid = waiter.thenApply(LockHold::isValid);
    runtime.advance(ofSeconds(1));
    isCut = true;
    runtime.join(first.release());
    admin.revokeLock("x", admin.locks("x").getFirst().token());
    isCut = false;
    runtime.advance(ofSeconds(4));

    assertThat(wasValid).isCompletedWithValue(false);
    assertThat(waiter.join().lost()).isCompleted();
    assertThat(admin.locks("")).isEmpty();
  }

  @Test
  void revokedLeaderCampaignsAgain() {
    List<LockHold> leaderships = new ArrayList<>();
    var _ = client.locks().elect("role", "me", leaderships::add);
    runtime.advance(ofSeconds(1));
    admin.revokeLock("role", leaderships.getFirst().token());
    runtime.advance(ofSeconds(5));

    assertThat(leaderships).extracting(LockHold::isValid).containsExactly(false, true);
  }

  @Test
  void revokedJobCanRunAgain() {
    JobLeases leases = JobLeases.of(client.group("jobs"));
    assertThat(runtime.join(leases.acquire("report", "gone", ofDays(1), ofDays(1)))).isTrue();
    runtime.advance(ofSeconds(3));
    JobLeaseHolder gone = admin.jobLeases("jobs").getFirst();
    assertThat(gone.age()).isEqualTo(ofSeconds(3));

    admin.revokeJobLease("jobs", "report", gone.id());

    assertThat(runtime.join(leases.acquire("report", "next", ofDays(1), ZERO))).isTrue();
    assertRefused(Cause.NO_SUCH_HOLDER, () -> admin.revokeJobLease("jobs", "report", gone.id()));
    assertRefused(Cause.NO_SUCH_GROUP, () -> admin.jobLeases("misspelled"));
  }

  @Test
  void hostWithoutAReplicaPassesTheRequestsOn() {
    ManualCluster two = new ManualCluster();
    two.install(server -> server.replicas(1), "a", "b");
    ClusterStatus status = two.server("a").admin().status();
    String other = status.group("balsa.locks").orElseThrow().places().contains("a") ? "b" : "a";
    two.start(other, server -> server.allowAdministration(any -> true));
    two.awaitReady(other);
    Dialer oneAddress =
        (host, request, timeout) ->
            two.network.dialer().request(host.equals(other) ? host : "", request, timeout);
    RaftClient operator = two.connect(other, oneAddress);

    for (RaftAdmin through : List.of(two.server(other).admin(), operator.admin())) {
      LockHold hold = two.runtime.join(two.server("a").locks().acquire("x"));
      through.revokeLock("x", through.locks("").getFirst().token());
      two.runtime.advance(ofSeconds(4));
      assertThat(hold.lost()).isCompleted();
    }
  }

  @Test
  void ordinaryClientCanNeitherListNorRevoke() {
    long token = runtime.join(rival.acquire("x")).token();

    assertRefused(Cause.NOT_PERMITTED, () -> client.admin().locks(""));
    assertRefused(Cause.NOT_PERMITTED, () -> client.admin().revokeLock("x", token));
    assertRefused(Cause.NOT_PERMITTED, () -> client.admin().jobLeases("jobs"));
    var lock = client.group("balsa.locks").propose(new LockMachine(0).revocation("x", token));
    var job = client.group("jobs").propose(new JobLeaseMachine().revocation("x", 1));
    assertThatThrownBy(() -> runtime.join(lock)).hasMessageContaining("only members");
    assertThatThrownBy(() -> runtime.join(job)).hasMessageContaining("only members");
  }
}
