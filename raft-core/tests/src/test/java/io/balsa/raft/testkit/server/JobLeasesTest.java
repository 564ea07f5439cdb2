package io.balsa.raft.testkit.server;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand;
import io.balsa.raft.server.wire.JobLeasesWire.JobLease;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Tests job leases in virtual time. Each lease here lasts at most 20 seconds. */
final class JobLeasesTest {
  private static final Duration AT_MOST = ofSeconds(20);

  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;

  private static void declare(RaftServer.Builder server) {
    server.group("jobs", JobLeases.hosting());
  }

  private JobLeases on(String host) {
    return JobLeases.of(cluster.server(host).group("jobs"));
  }

  private boolean acquire(String job, String holder) {
    return runtime.join(on("a").acquire(job, holder, AT_MOST, ZERO));
  }

  @Test
  void factoryWithoutAVersionHostsJobLeases() {
    cluster.install(
        server -> server.groups((_, directory) -> JobLeases.hosting().apply(directory)), "a");
    cluster.server("a").admin().createGroup("jobs");

    assertThat(acquire("job", "first")).isTrue();
    assertThat(acquire("job", "second")).isFalse();
  }

  @Test
  void recoveredGroupOutwaitsTheLeasesThatItHasLost() {
    cluster.install(JobLeasesTest::declare, "a", "b", "c");
    cluster.network.isolate(NodeId.of("a"));
    assertThat(runtime.join(on("b").acquire("job", "lost", AT_MOST, ZERO))).isTrue();
    cluster.stop("b");
    cluster.stop("c");
    assertThat(cluster.server("a").admin().recover(List.of("b", "c"))).contains("jobs");

    runtime.advance(ofSeconds(15));
    assertThat(acquire("job", "early")).isFalse();
    runtime.advance(ofSeconds(17));
    assertThat(acquire("job", "next")).as("the wait counts from the recovery").isTrue();
  }

  @Test
  void minimumSlightlyBelowThePeriodCostsNoRun() {
    cluster.install(JobLeasesTest::declare, "a");
    for (String run : List.of("1", "2", "3")) {
      assertThat(runtime.join(on("a").acquire("job", run, AT_MOST, ofMillis(4890)))).isTrue();
      assertThat(runtime.join(on("a").release("job", run))).isTrue();
      runtime.advance(ofMillis(4889));
      assertThat(acquire("job", "early")).isFalse();
      runtime.advance(ofMillis(111));
    }
  }

  @Test
  void releaseAfterTheMinimumTakesEffectAtOnce() {
    cluster.install(JobLeasesTest::declare, "a");
    runtime.advance(ofSeconds(10));
    assertThat(runtime.join(on("a").acquire("job", "first", AT_MOST, ofSeconds(1)))).isTrue();
    runtime.advance(ofMillis(1110));
    assertThat(runtime.join(on("a").release("job", "first"))).isTrue();
    assertThat(acquire("job", "next")).isTrue();
  }

  @Test
  void leaderChangesDoNotProlongALease() {
    cluster.install(JobLeasesTest::declare, "a", "b", "c");
    assertThat(acquire("job", "crashed")).isTrue();
    for (String host : List.of("a", "b", "c")) {
      cluster.network.isolate(NodeId.of(host));
      runtime.advance(ofSeconds(5));
      cluster.network.heal();
    }
    runtime.advance(ofMillis(4999));
    assertThat(acquire("job", "early")).isFalse();
    runtime.advance(ofMillis(111));
    assertThat(acquire("job", "next")).isTrue();
  }

  @Test
  void leaseEndsAlthoughNoReplicaRunsThatLong() {
    cluster.install(JobLeasesTest::declare, "a");
    assertThat(acquire("job", "crashed")).isTrue();
    for (int restart = 0; restart < 8; restart++) {
      runtime.advance(ofSeconds(6));
      cluster.start("a", JobLeasesTest::declare);
    }
    assertThat(acquire("job", "next")).isTrue();
  }

  @Test
  void downtimeEndsOnlyAReleasedLease() {
    cluster.install(JobLeasesTest::declare, "a");
    for (String job : List.of("finished", "running")) {
      assertThat(runtime.join(on("a").acquire(job, "first", AT_MOST, AT_MOST))).isTrue();
    }
    assertThat(runtime.join(on("a").release("finished", "first"))).isTrue();
    cluster.stop("a");
    runtime.advance(ofSeconds(25));
    cluster.start("a", JobLeasesTest::declare);

    assertThat(acquire("finished", "next")).isTrue();
    assertThat(acquire("running", "next")).isFalse();
  }

  /** Returns the leases of a client whose requests and responses can get lost. */
  private JobLeases unreliable(BooleanSupplier losesRequests, BooleanSupplier losesResponses) {
    Dialer dialer =
        (host, request, timeout) ->
            cluster
                .network
                .dialer()
                .request(losesRequests.getAsBoolean() ? "" : host, request, timeout)
                .thenCompose(response ->
                    losesResponses.getAsBoolean()
                        ? CompletableFuture.failedFuture(new IOException("lost by the test"))
                        : CompletableFuture.completedFuture(response));
    return JobLeases.of(cluster.connect("a", dialer).group("jobs"));
  }

  @Test
  void acquisitionWhoseResultIsLostLeavesTheJobFree() {
    cluster.install(JobLeasesTest::declare, "a");
    AtomicBoolean isDeaf = new AtomicBoolean();
    JobLeases leases = unreliable(() -> false, isDeaf::get);
    assertThat(runtime.join(leases.acquire("other", "first", AT_MOST, ZERO))).isTrue();
    isDeaf.set(true);
    var acquired = leases.acquire("job", "deaf", ofHours(23), ofHours(1));
    runtime.advance(ofSeconds(1));
    assertThat(acquire("job", "early")).isFalse();
    runtime.advance(ofSeconds(40));
    assertThat(acquired).isCompletedExceptionally();

    isDeaf.set(false);
    runtime.advance(ofSeconds(10));
    assertThat(acquire("job", "next")).isTrue();
  }

  @Test
  void releaseOutlastsAnOutageOfItsClient() {
    cluster.install(JobLeasesTest::declare, "a");
    AtomicBoolean isCut = new AtomicBoolean();
    JobLeases leases = unreliable(isCut::get, () -> false);
    assertThat(runtime.join(leases.acquire("job", "first", ofHours(23), ZERO))).isTrue();
    isCut.set(true);
    var released = leases.release("job", "first");
    runtime.advance(ofSeconds(150));
    assertThat(released).isCompletedExceptionally();

    isCut.set(false);
    runtime.advance(ofSeconds(10));
    assertThat(acquire("job", "next")).isTrue();
  }

  @Test
  void clientCannotAgeALease() {
    cluster.install(JobLeasesTest::declare, "a");
    assertThat(acquire("job", "first")).isTrue();
    JobCommand forged =
        JobCommand.newBuilder()
            .setAction(JobCommand.Action.AGE)
            .addAges(JobLease.newBuilder().setId(1).setAgeMillis(60_000))
            .build();
    var result = cluster.connect("a").group("jobs").propose(Bytes.wrap(forged.toByteArray()));
    assertThatThrownBy(() -> runtime.join(result)).hasMessageContaining("only members");
    assertThat(acquire("job", "next")).isFalse();
  }

  @Test
  void longNamesAreRefused() {
    cluster.install(JobLeasesTest::declare, "a");
    assertThatThrownBy(() -> acquire("x".repeat(1025), "a")).hasMessageContaining("1024");
    assertThatThrownBy(() -> acquire("a", "x".repeat(1025))).hasMessageContaining("1024");
  }
}
