package io.balsa.raft.testkit.server;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Clients that break the protocol, and operators who do something unusual. In virtual time. */
final class MisuseTest {
  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;

  @Test
  void clientCannotKeepAbandonedSessionsFromExpiring() {
    cluster.install(builder -> builder.group("g", directory -> new Servers.Counter()), "a");
    RaftGroup group = cluster.connect("a").group("g");
    RaftSession<Bytes> abandoned = runtime.join(group.openSession());
    abandoned.abandon();

    var unused = RaftSession.open(this::sendAndForget, SessionLimits.DEFAULT.withTtl(ofDays(3650)), RaftSession.Timer.SYSTEM);
    runtime.advance(ofSeconds(1));
    runtime.join(group.openSession());
    runtime.advance(ofSeconds(80));

    assertThat(runtime.join(cluster.node("a", "g").propose(SessionStateMachine.closing(abandoned.id()))))
        .isInstanceOfSatisfying(Outcome.Committed.class, committed -> assertThat(committed.result()).isInstanceOf(SessionResult.Expired.class));
  }

  private CompletableFuture<Outcome<SessionResult<Bytes>>> sendAndForget(Bytes command) {
    WireRequest request = WireRequest.newBuilder().setKind(Kind.PROPOSE).setGroup("g").setBody(ByteString.copyFrom(command.toByteArray())).build();
    var unused = cluster.network.dialer().request("a", Bytes.wrap(request.toByteArray()), ofSeconds(1));
    return new CompletableFuture<>();
  }

  @Test
  void rollingUpdateThatDeclaresAGroupKeepsAllHostsReady() {
    cluster.install(builder -> {}, "a", "b", "c");
    for (String host : List.of("a", "b", "c")) {
      cluster.start(host, builder -> builder.group("new", directory -> new Servers.Counter()));
      runtime.advance(ofSeconds(10));
      assertThat(cluster.servers.values()).allSatisfy(server -> assertThat(server.whyNotReady()).isEmpty());
      cluster.awaitReady(host);
    }
    assertThat(runtime.join(cluster.server("a").group("new").propose(Bytes.ofLong(1)))).isEqualTo(Bytes.ofLong(1));
  }

  @Test
  void locksThatAreCreatedAgainOutwaitTheFormerHolds() {
    cluster.install(builder -> builder.timeout(ofMinutes(2)), "a");
    LockHold first = runtime.join(cluster.connect("a").locks().withTtl(Duration.ofHours(1)).acquire("x"));
    RaftServer server = cluster.server("a");

    server.admin().deleteGroup("balsa.locks");
    server.admin().createGroup("balsa.locks");
    LockHold second = runtime.join(server.locks().acquire("x"));
    assertThat(first.isValid()).isFalse();
    assertThat(second.token()).isGreaterThan(first.token());
  }
}
