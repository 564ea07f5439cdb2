package io.balsa.raft.testkit.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.client.RemoteGroup;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A client and its hosts, in virtual time. */
final class RaftClientTest {
  private static final GroupId GROUP = GroupId.of(1);
  private static final Bytes DRAW = Bytes.utf8("draw");

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final Dialer dialer = network.dialer();
  private final Map<String, RaftHost> hosts = new TreeMap<>();
  private final Map<String, ClientService> services = new TreeMap<>();
  private final Map<String, RaftNode<SessionResult<Long>>> nodes = new TreeMap<>();
  private final Set<String> unreachable = new TreeSet<>();
  private final List<String> dialed = new ArrayList<>();
  private String frozen = "";
  private boolean losesResponses;
  private final RaftClient client = connect();
  private final RemoteGroup<Long> group = client.group(GROUP, ResultCodec.LONG);

  private RaftClient connect() {
    return RaftClient.builder(this::request, "a").runtime(runtime).connect();
  }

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
            .thenCompose(
                response ->
                    losesResponses
                        ? CompletableFuture.failedFuture(new IOException("lost"))
                        : CompletableFuture.completedFuture(response));
  }

  private RaftHost host(String name) {
    Transport transport = network.transport(NodeId.of(name));
    services.put(name, ClientService.on(transport));
    hosts.put(
        name,
        RaftHost.builder(NodeId.of(name))
            .runtime(runtime)
            .transport(transport)
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start());
    return hosts.get(name);
  }

  private void open(String name, Tickets machine, String... voters) {
    nodes.put(
        name,
        host(name)
            .openGroup(
                GROUP,
                new SessionStateMachine<>(machine, ResultCodec.LONG),
                Stream.of(voters).map(NodeId::of).toList()));
    if (List.of(voters).contains(name)) {
      node(name).bootstrap();
    }
    Objects.requireNonNull(services.get(name)).add(node(name), ResultCodec.LONG);
  }

  private void start(String... voters) {
    Stream.of(voters).forEach(name -> open(name, new Tickets(), voters));
    assertThat(draw()).isEqualTo(1);
  }

  private RaftNode<SessionResult<Long>> node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private long draw() {
    return runtime.join(group.propose(DRAW));
  }

  private String find(boolean leads) {
    return nodes.keySet().stream()
        .filter(name -> node(name).status().isLeader() == leads)
        .findFirst()
        .orElseThrow();
  }

  private void assertFails(
      CompletableFuture<Long> command, SessionException.Reason reason, boolean mayBeApplied) {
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
  void findsTheLeaderThroughHostWithoutTheGroup() {
    host("a");
    start("b", "c", "d");
    runtime.join(node(find(true)).transferLeadership());
    draw();
    runtime.advance(Duration.ofSeconds(1));
    dialed.clear();
    var commands = Stream.generate(() -> group.propose(DRAW)).limit(256).toList();
    assertThat(dialed).hasSize(256).containsOnly(find(true));
    assertThat(commands.stream().map(runtime::join)).doesNotHaveDuplicates();
    assertThat(runtime.join(client.hosts())).containsExactly("a", "b", "c", "d");
  }

  /** A client that waits for the timeout of its attempt loses its locks. */
  @Test
  void commandDoesntWaitForSilentFormerLeader() {
    start("a", "b", "c");
    runtime.advance(Duration.ofSeconds(1));
    frozen = find(true);
    runtime.join(node(frozen).transferLeadership());
    var command = group.propose(DRAW);
    runtime.advance(Duration.ofSeconds(2));
    assertThat(command).isCompletedWithValue(2L);
  }

  @Test
  void idleClientOutlivesItsSeed() {
    open("a", new Tickets(), "a");
    runtime.advance(Duration.ofSeconds(3));
    open("b", new Tickets(), "a");
    runtime.join(node("a").addMember(NodeId.of("b"), "b"));
    runtime.advance(Duration.ofSeconds(6));
    node("a").leave();
    Objects.requireNonNull(hosts.get("a")).close();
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
    assertThat(runtime.join(command)).isEqualTo(2);
    assertThat(draw()).isEqualTo(3);
  }

  @Test
  void refusalOfRetryAdmitsThatTheFirstAttemptMayBeApplied() {
    AtomicInteger attempts = new AtomicInteger();
    open(
        "a",
        new Tickets() {
          @Override
          public void validate(Bytes command) {
            if (attempts.incrementAndGet() > 2) {
              throw new IllegalArgumentException("this version doesn't know the command");
            }
          }
        },
        "a");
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
    RaftSession<Long> victim = runtime.join(group.openSession());
    assertThat(runtime.join(group.proposeOnce(SessionStateMachine.closing(victim.id()))))
        .isInstanceOf(Outcome.Refused.class);
    assertThat(runtime.join(victim.propose(DRAW))).isEqualTo(2);
  }

  @Test
  void fastClockOfClientExpiresNoSession() {
    start("a");
    RaftSession<Long> victim = runtime.join(group.openSession());
    RaftSession.Timer fast =
        new RaftSession.Timer() {
          private long now;

          @Override
          public long nanoTime() {
            return now += Duration.ofSeconds(2).toNanos();
          }

          @Override
          public void after(long nanos, Runnable task) {}
        };
    RaftSession<Long> hasty =
        runtime.join(RaftSession.open(group::proposeOnce, SessionLimits.DEFAULT, fast));
    for (int i = 0; i < 50; i++) {
      runtime.join(hasty.propose(DRAW));
    }
    assertThat(runtime.join(victim.propose(DRAW))).isEqualTo(52);
  }

  @Test
  void abandonedSessionOfClientExpires() {
    start("a");
    RaftSession<Long> abandoned = runtime.join(group.openSession());
    abandoned.abandon();
    runtime.join(group.openSession());
    runtime.advance(Duration.ofSeconds(80));
    assertThat(runtime.join(node("a").propose(SessionStateMachine.closing(abandoned.id()))))
        .isInstanceOfSatisfying(
            Outcome.Committed.class,
            committed -> assertThat(committed.result()).isInstanceOf(SessionResult.Expired.class));
  }

  @Test
  void sessionOfEarlierGroupIsNotMistakenForNewOne() {
    start("a");
    Objects.requireNonNull(hosts.get("a")).close();
    open("a", new Tickets(), "a");
    RemoteGroup<Long> other = connect().group(GROUP, ResultCodec.LONG);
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
    unreachable.addAll(hosts.keySet());
    unreachable.remove(behind);
    var read = group.query(ReadMode.LOCAL, Bytes.EMPTY);
    runtime.advance(Duration.ofSeconds(1));
    network.heal();
    assertThat(runtime.join(read).getLong(0)).isEqualTo(2);
  }

  @Test
  void timeoutNamesTheProblemAndTheOutcome() {
    host("a");
    assertFails(group.propose(DRAW), SessionException.Reason.TIMED_OUT, false);
    assertThatThrownBy(() -> runtime.join(group.query(ReadMode.LEASE, DRAW)))
        .hasCauseInstanceOf(ReadFailedException.class)
        .hasStackTraceContaining("a=has no replica");
    start("b");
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
  void sessionOpensAlthoughCallsFillTheClient() {
    Bytes large = Bytes.wrap(new byte[(1 << 20) - 512]);
    var queries =
        Stream.generate(
                () -> client.group(GroupId.of(2), ResultCodec.LONG).query(ReadMode.LOCAL, large))
            .limit(64)
            .toList();
    open("a", new Tickets(), "a");
    assertThat(runtime.join(group.openSession()).id()).isPositive();
    assertThat(queries).noneMatch(CompletableFuture::isDone);
  }

  @Test
  void silentHostDelaysOnlyTheFirstListing() {
    host("a");
    Transport slow = network.transport(NodeId.of("b"));
    slow.start(new RecordingInbound());
    ClientService service = ClientService.on(slow);
    slow.serveClients((certificate, request) -> new CompletableFuture<>());
    assertThat(runtime.join(client.hosts())).containsExactly("a");
    var again = client.hosts();
    runtime.advance(Duration.ofMillis(300));
    assertThat(again).isDone();

    Executor late = task -> runtime.lane("late").schedule(Duration.ofSeconds(1), task);
    slow.serveClients(
        (certificate, request) ->
            service.handle(certificate, request).thenApplyAsync(body -> body, late));
    runtime.advance(Duration.ofSeconds(10));
    assertThat(runtime.join(client.hosts())).containsExactly("a", "b");
  }

  @Test
  void addressOfFormerHostIsForgottenBeforeItIsReused() {
    host("a");
    RaftHost former = host("b");
    assertThat(runtime.join(client.hosts())).contains("b");
    former.close();
    runtime.advance(Duration.ofSeconds(70));
    dialed.clear();
    runtime.join(client.hosts());
    assertThat(dialed).containsOnly("a");
  }

  @Test
  void sessionEndsWhenItIsIdleButNotWhileCommandIsPending() {
    start("a");
    losesResponses = true;
    var command = group.propose(DRAW, Duration.ofMinutes(5));
    runtime.advance(Duration.ofSeconds(100));
    losesResponses = false;
    assertThat(runtime.join(command)).isEqualTo(2);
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
  void transportHasOneService() {
    start("a");
    Transport transport = node("a").transport();
    ClientService.on(transport)
        .administration((certificate, request) -> CompletableFuture.completedFuture(request));
    assertThat(draw()).isEqualTo(2);
    transport.serveClients((certificate, request) -> new CompletableFuture<>());
    assertThatThrownBy(() -> ClientService.on(transport)).hasMessageContaining("another handler");
  }

  @Test
  void administrationIsClosedByDefault() {
    host("a");
    assertThatThrownBy(() -> runtime.join(client.administer("a", DRAW, client.timeout())))
        .hasMessageContaining("doesn't allow administration");
  }
}
