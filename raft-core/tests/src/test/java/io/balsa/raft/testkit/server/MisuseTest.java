package io.balsa.raft.testkit.server;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.SessionCodec;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.LocksWire;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Clients that break the protocol, and operators who do something unusual. In virtual time. */
final class MisuseTest {
  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;

  @Test
  void clientCannotChooseItsTtl() {
    cluster.install(builder -> builder.group("g", directory -> new Servers.Counter()), "a");
    long before = cluster.node("a", "g").status().lastIndex();

    var _ =
        RaftSession.open(
            this::sendAndForget,
            SessionLimits.DEFAULT.withTtl(ofDays(3650)),
            RaftSession.Timer.on(runtime, runtime.lane("session")));
    runtime.advance(ofSeconds(1));
    assertThat(cluster.node("a", "g").status().lastIndex()).isGreaterThan(before);
    runtime.advance(ofSeconds(80));

    assertThat(
            runtime.join(cluster.node("a", "g").propose(SessionStateMachine.closing(before + 1))))
        .isInstanceOfSatisfying(
            Outcome.Committed.class,
            committed -> assertThat(committed.result()).isInstanceOf(SessionResult.Expired.class));
  }

  private CompletableFuture<Outcome<SessionResult<Bytes>>> sendAndForget(Bytes command) {
    WireRequest request =
        WireRequest.newBuilder()
            .setKind(Kind.PROPOSE)
            .setGroup("g")
            .setBody(Protobuf.wrap(SessionCodec.encodeCommands(List.of(command))))
            .build();
    var _ = cluster.network.dialer().request("a", Bytes.wrap(request.toByteArray()), ofSeconds(1));
    return new CompletableFuture<>();
  }

  @Test
  void rollingUpdateThatDeclaresAGroupKeepsAllHostsReady() {
    cluster.install(builder -> {}, "a", "b", "c");
    for (String host : List.of("a", "b", "c")) {
      cluster.start(host, builder -> builder.group("new", directory -> new Servers.Counter()));
      runtime.advance(ofSeconds(10));
      assertThat(cluster.servers.values())
          .allSatisfy(server -> assertThat(server.whyNotReady()).isEmpty());
      cluster.awaitReady(host);
    }
    assertThat(runtime.join(cluster.server("a").group("new").propose(Bytes.ofLong(1))))
        .isEqualTo(Bytes.ofLong(1));
  }

  @Test
  void locksThatAreCreatedAgainOutwaitTheFormerHolds() {
    cluster.install(builder -> builder.timeout(ofMinutes(2)), "a");
    LockHold first =
        runtime.join(cluster.connect("a").locks().withTtl(Duration.ofHours(1)).acquire("x"));
    RaftServer server = cluster.server("a");

    server.admin().deleteGroup("balsa.locks");
    server.admin().createGroup("balsa.locks");
    LockHold second = runtime.join(server.locks().acquire("x"));
    assertThat(first.isValid()).isFalse();
    assertThat(second.token()).isGreaterThan(first.token());
  }

  @Test
  void groupThatOnlySomeHostsDeclareIsLoggedOnce() {
    cluster.install(builder -> {}, "a", "b", "c");
    assertThat(
            warnings(
                "controller.Controller",
                () ->
                    cluster.start(
                        "a",
                        builder -> builder.group("lonely", directory -> new Servers.Counter()))))
        .filteredOn(line -> line.contains("lonely"))
        .hasSizeBetween(1, 3)
        .allMatch(line -> line.contains("[b, c]"));
  }

  @Test
  void lockThatWaitsForABootstrapSaysSoOnce() {
    var locks = cluster.start("a", builder -> {}).locks().withTtl(ofSeconds(4));
    assertThat(
            warnings(
                "locks.LockLease",
                () -> {
                  var _ = locks.acquire("printer");
                }))
        .singleElement()
        .asString()
        .contains("RaftAdmin.bootstrap");
  }

  /** Returns what a class of the server logs within 20 seconds. */
  private List<String> warnings(String source, Runnable action) {
    return Warnings.of(
        source,
        () -> {
          action.run();
          runtime.advance(ofSeconds(20));
        });
  }

  @Test
  void slowQueriesLeaveRoomInAConnectionForTheLocks() {
    cluster.install(builder -> builder.group("g", directory -> new Servers.Counter()), "a");
    AtomicLong room = new AtomicLong(32 << 20); // like a connection of Netty's dialer
    Transport.Dialer dialer =
        (host, request, timeout) -> {
          long size = request.size() + 1024L;
          if (room.get() < size) {
            return CompletableFuture.failedFuture(
                new ConnectException("too many requests are in flight"));
          }
          room.addAndGet(-size);
          if (size > 1 << 20) {
            return new CompletableFuture<>();
          }
          return cluster
              .network
              .dialer()
              .request(host, request, timeout)
              .whenComplete((response, failure) -> room.addAndGet(size));
        };
    RaftClient client = cluster.connect("a", dialer);
    runtime.join(client.group("g").propose(Bytes.ofLong(0)));
    for (int query = 0; query < 3; query++) {
      int size = (int) Math.min(16_000_000, room.get() - 1100);
      var _ = client.group("g").query(ReadMode.LOCAL, Bytes.wrap(new byte[size]));
      runtime.advance(Duration.ofMillis(300));
    }
    assertThat(runtime.await(client.locks().acquire("x"), ofSeconds(1))).isTrue();
  }

  @Test
  void serverClosesAlthoughAClosingTaskFails() {
    cluster.install(builder -> {}, "a");
    RaftServer server = cluster.server("a");
    server
        .group("g")
        .client()
        .beforeClose(() -> {
          throw new IllegalStateException("thrown by the test");
        });
    server.close();
    assertThat(server.stopped()).isCompleted();
  }

  @Test
  void closeThatFailsOnAThreadOfTheHostCanBeRepeated() {
    cluster.install(builder -> {}, "a");
    RaftServer server = cluster.server("a");
    var refused =
        cluster
            .node("a", "balsa.locks")
            .query(
                ReadMode.LINEARIZABLE,
                () -> {
                  server.close();
                  return true;
                });
    assertThatThrownBy(() -> runtime.join(refused)).hasMessageContaining("deadlock");
    server.close();
    assertThat(server.stopped()).isCompleted();
  }

  @Test
  void reportsDoNotGrowWithPurgedGroups() {
    cluster.install(
        builder ->
            builder
                .retention(ofSeconds(1))
                .group("declared", directory -> new Servers.Counter())
                .groups((name, directory) -> new Servers.Counter()),
        "a");
    RaftServer server = cluster.server("a");
    server.admin().createGroup("temporary");
    server.admin().deleteGroup("temporary");
    server.admin().deleteGroup("declared");
    runtime.advance(ofSeconds(5));

    WireRequest request =
        WireRequest.newBuilder()
            .setKind(Kind.ADMINISTER)
            .setBody(AdminRequest.newBuilder().setReport(true).build().toByteString())
            .build();
    Bytes report =
        runtime.join(
            cluster.network.dialer().request("a", Bytes.wrap(request.toByteArray()), ofSeconds(5)));
    assertThat(report.toUtf8()).contains("balsa.locks").doesNotContain("temporary");
    assertThat(server.admin().status().pending()).isEmpty();
  }

  @Test
  void clientCannotEndTheBarrierOfRecoveredLocks() {
    cluster.install(builder -> {}, "a", "b", "c");
    cluster.stop("a");
    cluster.stop("b");
    RaftServer survivor = cluster.server("c");
    assertThat(survivor.admin().recover(List.of("a", "b"))).contains("balsa.locks");
    runtime.advance(ofSeconds(2));

    LocksWire.Expire.Builder guesses = LocksWire.Expire.newBuilder();
    for (int index = 0; index < 100; index++) {
      guesses
          .addLeasesBuilder()
          .setOpenedAt(index)
          .setSequence(Long.MAX_VALUE)
          .setTtlNanos(ofMinutes(1).toNanos());
    }
    Bytes expire =
        Bytes.wrap(LocksWire.Command.newBuilder().setExpire(guesses).build().toByteArray());
    assertThat(
            runtime.await(cluster.connect("c").group("balsa.locks").propose(expire), ofSeconds(5)))
        .isTrue();
    WireRequest bare =
        WireRequest.newBuilder()
            .setKind(Kind.PROPOSE)
            .setGroup("balsa.locks")
            .setBody(
                Protobuf.wrap(
                    SessionCodec.encodeCommands(
                        List.of(SessionStateMachine.withoutSession(expire)))))
            .build();
    runtime.join(
        cluster.network.dialer().request("c", Bytes.wrap(bare.toByteArray()), ofSeconds(1)));
    assertThat(runtime.join(survivor.locks().tryAcquire("x", Duration.ZERO))).isEmpty();
  }

  @Test
  void blockingCallInAContinuationIsRefused() {
    cluster.install(builder -> builder.group("g", directory -> new Servers.Counter()), "a");
    RaftClient client = cluster.connect("a");
    for (Runnable call :
        List.<Runnable>of(() -> client.admin().status(), () -> client.locks().get("x").lock())) {
      var continued = client.group("g").propose(Bytes.ofLong(1)).thenRun(call);
      assertThatThrownBy(() -> runtime.join(continued)).hasMessageContaining("continuation");
    }
    assertThat(client.admin().status().isReady()).isTrue();
  }
}
