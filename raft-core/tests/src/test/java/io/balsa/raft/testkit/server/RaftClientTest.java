package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.SessionCodec;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A client and its hosts, in virtual time. */
final class RaftClientTest {
  private static final String GROUP = "tickets";
  private static final Bytes DRAW = Bytes.ofLong(1);

  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;
  private final MemoryNetwork network = cluster.network;
  private final Dialer dialer = network.dialer();
  private final Set<String> unreachable = new TreeSet<>();
  private final List<String> dialed = new ArrayList<>();
  private String frozen = "";
  private boolean losesResponses;
  private final RaftClient client = cluster.connect("a", this::request);
  private final RaftGroup group = client.group(GROUP);

  private CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
    dialed.add(host);
    if (host.equals(frozen)) {
      CompletableFuture<Bytes> silence = new CompletableFuture<>();
      runtime
          .lane("frozen")
          .schedule(timeout, () -> silence.completeExceptionally(new IOException("timeout")));
      return silence;
    }
    return unreachable.contains(host)
        ? CompletableFuture.failedFuture(new ConnectException("no route"))
        : dialer
            .request(host, request, timeout)
            .thenCompose(response ->
                losesResponses
                    ? CompletableFuture.failedFuture(new IOException("lost"))
                    : CompletableFuture.completedFuture(response));
  }

  private static void declare(RaftServer.Builder builder) {
    builder.group(GROUP, directory -> new Servers.Counter());
  }

  private void start(String... hosts) {
    cluster.install(RaftClientTest::declare, hosts);
    assertThat(draw()).isEqualTo(1);
  }

  private RaftNode<SessionResult<Bytes>> node(String name) {
    return cluster.node(name, GROUP);
  }

  private long draw() {
    return runtime.join(group.propose(DRAW)).getLong(0);
  }

  private String find(boolean leads) {
    return cluster.servers.keySet().stream()
        .filter(name -> node(name).status().isLeader() == leads)
        .findFirst()
        .orElseThrow();
  }

  private void assertFails(
      CompletableFuture<Bytes> command, SessionException.Reason reason, boolean mayBeApplied) {
    assertThatThrownBy(() -> runtime.join(command))
        .cause()
        .isInstanceOfSatisfying(
            SessionException.class,
            failure -> {
              assertThat(failure.reason()).isEqualTo(reason);
              assertThat(failure.mayBeApplied()).isEqualTo(mayBeApplied);
            });
  }

  @Test
  void findsTheLeaderThroughItsOnlySeed() {
    start("a", "b", "c");
    runtime.join(node(find(true)).transferLeadership());
    draw();
    runtime.advance(Duration.ofSeconds(1));
    dialed.clear();
    var commands = Stream.generate(() -> group.propose(DRAW)).limit(256).toList();
    assertThat(commands.stream().map(runtime::join)).doesNotHaveDuplicates();
    assertThat(dialed).hasSizeLessThan(4).containsOnly(find(true));
  }

  /** If the client waited for its attempt at the former leader to time out, it would lose its locks. */
  @Test
  void commandDoesntWaitForSilentFormerLeader() {
    start("a", "b", "c");
    runtime.advance(Duration.ofSeconds(1));
    frozen = find(true);
    runtime.join(node(frozen).transferLeadership());
    var command = group.propose(DRAW);
    runtime.advance(Duration.ofSeconds(2));
    assertThat(command).isCompletedWithValue(Bytes.ofLong(2));
  }

  @Test
  void idleClientOutlivesItsSeed() {
    cluster.install(builder -> declare(builder.replicas(1)), "a");
    cluster.start("b", RaftClientTest::declare);
    cluster.server("a").admin().addHost("b", "b");
    runtime.advance(Duration.ofSeconds(6));
    cluster.server("b").admin().removeHost("a");
    cluster.awaitReady("b");
    cluster.stop("a");
    assertThat(draw()).isEqualTo(1);
  }

  @Test
  void commandWithLostResponseTakesEffectOnce() {
    start("a", "b", "c");
    losesResponses = true;
    var command = group.propose(DRAW);
    runtime.advance(Duration.ofSeconds(1));
    unreachable.add(find(true));
    losesResponses = false;
    assertThat(runtime.join(command).getLong(0)).isEqualTo(2);
    assertThat(draw()).isEqualTo(3);
  }

  @Test
  void refusalOfRetryAdmitsThatTheFirstAttemptMayBeApplied() {
    AtomicInteger attempts = new AtomicInteger();
    Servers.Counter counter = new Servers.Counter();
    StateMachine<Bytes> choosy =
        new StateMachine<>() {
          @Override
          public void validate(Bytes command) {
            if (attempts.incrementAndGet() > 2) {
              throw new IllegalArgumentException("this version doesn't know the command");
            }
          }

          @Override
          public Bytes apply(EntryId id, Bytes command) {
            return counter.apply(id, command);
          }

          @Override
          public Snapshot capture() {
            return counter.capture();
          }

          @Override
          public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
        };
    cluster.install(builder -> builder.group(GROUP, directory -> choosy), "a");
    assertFails(group.propose(Bytes.EMPTY), SessionException.Reason.REFUSED, false);
    losesResponses = true;
    var command = group.propose(DRAW);
    runtime.advance(Duration.ofSeconds(1));
    losesResponses = false;
    assertFails(command, SessionException.Reason.REFUSED, true);
  }

  @Test
  void expiredSessionIsReplaced() {
    start("a");
    for (long id = node("a").status().lastIndex(); id > 0; id--) {
      runtime.join(node("a").propose(SessionStateMachine.closing(id)));
    }
    assertThat(draw()).isEqualTo(2);
  }

  @Test
  void clientCannotCloseAnotherSession() {
    start("a");
    RaftSession<Bytes> victim = runtime.join(group.openSession());
    WireRequest closing =
        WireRequest.newBuilder()
            .setKind(Kind.PROPOSE)
            .setGroup(GROUP)
            .setBody(
                Protobuf.wrap(
                    SessionCodec.encodeCommands(List.of(SessionStateMachine.closing(victim.id())))))
            .build();
    Bytes response =
        runtime.join(request("a", Bytes.wrap(closing.toByteArray()), client.timeout()));
    assertThat(response.toUtf8()).contains("only close its own session");
    assertThat(runtime.join(victim.propose(DRAW)).getLong(0)).isEqualTo(2);
  }

  @Test
  void sessionOfEarlierGroupIsNotMistakenForNewOne() {
    start("a");
    cluster.server("a").admin().deleteGroup(GROUP);
    cluster.server("a").admin().createGroup(GROUP);
    cluster.awaitReady("a");
    RaftGroup other = cluster.connect("a").group(GROUP);
    runtime.join(other.propose(DRAW));
    runtime.join(other.propose(DRAW));
    assertThat(draw()).isEqualTo(3);
  }

  @Test
  void localQueryDoesNotGoBackInTime() {
    start("a", "b", "c");
    String behind = find(false);
    network.isolate(NodeId.of(behind));
    draw();
    unreachable.addAll(cluster.servers.keySet());
    unreachable.remove(behind);
    var read = group.query(ReadMode.LOCAL, Bytes.EMPTY);
    runtime.advance(Duration.ofSeconds(1));
    network.heal();
    assertThat(runtime.join(read).getLong(0)).isEqualTo(2);
  }

  @Test
  void timeoutNamesTheProblemAndTheOutcome() {
    cluster.install(builder -> {}, "a");
    assertFails(group.propose(DRAW), SessionException.Reason.TIMED_OUT, false);
    assertThatThrownBy(() -> runtime.join(group.query(ReadMode.LEASE, DRAW)))
        .hasCauseInstanceOf(ReadFailedException.class)
        .hasStackTraceContaining("a=has no replica")
        .hasStackTraceContaining("Check the name");
    cluster.start("a", RaftClientTest::declare);
    draw();
    losesResponses = true;
    assertFails(group.propose(DRAW), SessionException.Reason.TIMED_OUT, true);
  }

  @Test
  void pendingCallsAreLimitedAndEndWithTheClient() {
    Bytes large = Bytes.wrap(new byte[1 << 20]);
    var commands = Stream.generate(() -> group.propose(large)).limit(64).toList();
    assertFails(commands.get(63), SessionException.Reason.TOO_MANY_PENDING, false);
    client.close();
    assertFails(commands.get(0), SessionException.Reason.CLOSED, false);
  }

  @Test
  void sessionsAndLocksWorkAlthoughCallsFillTheClient() {
    Bytes large = Bytes.wrap(new byte[(1 << 20) - 512]);
    var queries =
        Stream.generate(() -> client.group("absent").query(ReadMode.LOCAL, large))
            .limit(64)
            .toList();
    cluster.install(RaftClientTest::declare, "a");

    assertThat(runtime.join(group.openSession()).id()).isPositive();
    assertThat(runtime.join(client.locks().acquire("x")).isValid()).isTrue();
    assertThat(queries).noneMatch(CompletableFuture::isDone);
  }

  @Test
  void sessionEndsWhenItIsIdleButNotWhileCommandIsPending() {
    start("a");
    losesResponses = true;
    var command = group.propose(DRAW, Duration.ofMinutes(5));
    runtime.advance(Duration.ofSeconds(50));
    losesResponses = false;
    assertThat(runtime.join(command).getLong(0)).isEqualTo(2);
    runtime.advance(Duration.ofSeconds(61));
    long lastIndex = node("a").status().lastIndex();
    runtime.advance(Duration.ofSeconds(20));
    assertThat(node("a").status().lastIndex()).isEqualTo(lastIndex);
    assertThat(draw()).isEqualTo(3);
  }

  @Test
  void sessionOfMemberDoesNotSlowClientsDown() {
    start("a");
    runtime.join(RaftSession.open(node("a")));
    long before = node("a").status().lastIndex();
    Stream.generate(() -> group.propose(DRAW)).limit(256).toList().forEach(runtime::join);
    assertThat(node("a").status().lastIndex() - before).isEqualTo(256);
  }

  @Test
  void addressOfFormerHostIsForgottenBeforeItIsReused() {
    cluster.install(builder -> declare(builder.replicas(1)), "a", "b");
    runtime.advance(Duration.ofSeconds(11));
    assertThat(dialed).contains("b");
    cluster.server("a").admin().removeHost("b");
    cluster.awaitReady("a");
    cluster.stop("b");

    runtime.advance(Duration.ofSeconds(70));
    dialed.clear();
    runtime.advance(Duration.ofSeconds(11));
    assertThat(dialed).containsOnly("a");
  }

  @Test
  void runningServerReportsItsPresentAndLaterReplicas() {
    start("a");
    List<RaftNode<?>> opened = new ArrayList<>();
    cluster.server("a").onOpen(GROUP, opened::add);
    runtime.runDueTasks();
    RaftNode<?> first = node("a");
    cluster.server("a").admin().deleteGroup(GROUP);
    cluster.server("a").admin().createGroup(GROUP);
    cluster.awaitReady("a");
    assertThat(opened).containsExactly(first, node("a"));
  }
}
