package io.balsa.raft.testkit.server;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client holds a lock whose grant the group loses. In virtual time. */
@Tag("slow")
final class LockRecoveryTest {
  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;
  private boolean isHolderCut;

  /** Acquires a lock with a client that reaches only this host. The lock's TTL of an hour is longer than any that the hosts know. */
  private LockHold holdThrough(String host) {
    Transport.Dialer dialer =
        (any, request, timeout) ->
            cluster.network.dialer().request(isHolderCut ? "" : host, request, timeout);
    ReplicatedLocks locks = cluster.connect(host, dialer).locks().withTtl(ofHours(1));
    for (int i = 0; i < 5; i++) {
      runtime.join(runtime.join(locks.acquire("x")).release());
    }
    return runtime.join(locks.acquire("x"));
  }

  private void assertSucceeds(LockHold first, ReplicatedLocks locks) {
    assertThat(runtime.join(locks.tryAcquire("x", ZERO))).isEmpty();
    assertThat(first.isValid()).isTrue();
    long start = runtime.nanoTime();
    LockHold second = runtime.join(locks.acquire("x"));
    assertThat(first.isValid()).isFalse();
    assertThat(first.lost()).isCompleted();
    assertThat(second.token()).isGreaterThan(first.token());
    assertThat(Duration.ofNanos(runtime.nanoTime() - start)).isLessThan(ofSeconds(65));
  }

  @Test
  void recoveredGroupOutwaitsTheHoldsThatItHasLost() {
    cluster.install(builder -> {}, "a", "b", "c");
    RaftServer survivor = cluster.server("c");
    runtime.join(runtime.join(survivor.locks().acquire("earlier")).release());
    cluster.network.isolate(NodeId.of("c"));
    LockHold first = holdThrough("a");
    cluster.stop("a");
    cluster.stop("b");

    assertThat(survivor.admin().recover(List.of("a", "b"))).contains("balsa.locks");
    runtime.join(survivor.locks().leader("x"));
    assertSucceeds(first, survivor.locks());
  }

  @Test
  void restoredGroupOutwaitsTheHoldsThatItHasLost(@TempDir Path dir) {
    cluster.install(builder -> builder.archive(dir), "a");
    RaftServer server = cluster.server("a");
    runtime.join(runtime.join(server.locks().acquire("earlier")).release());
    Instant moment = Instant.ofEpochMilli(runtime.currentTimeMillis());
    runtime.advance(ofSeconds(5));
    LockHold first = holdThrough("a");
    isHolderCut = true;

    server.admin().deleteGroup("balsa.locks");
    server.admin().restoreGroup("balsa.locks", moment);
    cluster.awaitReady("a");
    assertSucceeds(first, server.locks());
  }

  @Test
  void locksAreNotUndeletedOnceOthersHaveGrantedHolds(@TempDir Path dir) {
    cluster.install(builder -> builder.archive(dir), "a");
    RaftAdmin admin = cluster.server("a").admin();
    runtime.advance(ofSeconds(5));
    Instant before = Instant.ofEpochMilli(runtime.currentTimeMillis());
    admin.deleteGroup("balsa.locks");
    admin.restoreGroup("balsa.locks", before);
    cluster.awaitReady("a");
    assertThat(holdThrough("a").isValid()).isTrue();
    admin.deleteGroup("balsa.locks");

    assertThatThrownBy(() -> admin.undeleteGroup("balsa.locks", before))
        .hasMessageContaining("Restore or create");
  }

  @Test
  void newClusterGrantsHigherTokens() {
    cluster.install(builder -> {}, "a");
    long token = holdThrough("a").token();
    cluster.stop("a");
    runtime.advance(ofSeconds(1));

    cluster.install(builder -> {}, "b");
    assertThat(runtime.join(cluster.server("b").locks().acquire("x")).token()).isGreaterThan(token);
  }
}
