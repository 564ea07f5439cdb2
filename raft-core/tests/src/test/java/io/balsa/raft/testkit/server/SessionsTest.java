package io.balsa.raft.testkit.server;

import static io.balsa.raft.session.SessionEvent.ENDED;
import static io.balsa.raft.session.SessionEvent.RESUMED;
import static io.balsa.raft.session.SessionEvent.SUSPENDED;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.session.SessionEvent;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.spi.CommandContext;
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
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The order of a client's commands, and the life of its session. In virtual time, with a TTL of 8 seconds. */
final class SessionsTest {
  private static final Bytes TAKE = Bytes.utf8("take");
  private static final Duration TIMEOUT = ofSeconds(30);

  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;
  private final Dialer dialer = cluster.network.dialer();
  private final RaftClient client = cluster.connect("a", this::request);
  private final RaftGroup group = client.group("g");
  private final List<SessionEvent> events = new ArrayList<>();
  private Owners replica = new Owners();
  private boolean isCutOff;
  private boolean losesResponses;

  /** Records its commands, and the sessions that have taken something. */
  private static final class Owners implements StateMachine<Bytes>, SessionListener {
    final List<String> commands = new ArrayList<>();
    final Set<Long> owners = new TreeSet<>();
    private LongSupplier session = () -> 0;

    @Override
    public void attach(CommandContext context) {
      session = context::session;
    }

    @Override
    public Bytes apply(EntryId id, Bytes command) {
      commands.add(command.toUtf8());
      if (command.startsWith(TAKE)) {
        owners.add(session.getAsLong());
      }
      return command.toUtf8().endsWith("large") ? Bytes.wrap(new byte[2 << 20]) : command;
    }

    @Override
    public void onSessionEnded(long ended) {
      owners.remove(ended);
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {
      throw new AssertionError("the logs are too short for a snapshot");
    }
  }

  private CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
    return isCutOff
        ? CompletableFuture.failedFuture(new ConnectException("no route"))
        : dialer
            .request(host, request, timeout)
            .thenCompose(response ->
                losesResponses
                    ? CompletableFuture.failedFuture(new IOException("lost"))
                    : CompletableFuture.completedFuture(response));
  }

  private void start(String... hosts) {
    cluster.install(
        builder -> builder.sessionTtl(ofSeconds(8)).group("g", directory -> replica = new Owners()),
        hosts);
    group.onSessionEvent(events::add);
  }

  private void startWithSession() {
    start("a");
    runtime.join(group.propose(Bytes.EMPTY));
  }

  @Test
  void commandsKeepTheirOrderAcrossOpeningLeadersAndSessions() {
    start("a", "b", "c");
    List<String> texts = IntStream.range(0, 60).mapToObj(String::valueOf).toList();
    for (int i = 0; i < texts.size(); i++) {
      losesResponses = i >= 10 && i < 15;
      isCutOff = i >= 40 && i < 50;
      var _ = group.propose(Bytes.utf8(texts.get(i)));
      if (i == 20) {
        cluster
            .servers
            .keySet()
            .forEach(host -> {
              var _ = cluster.node(host, "g").transferLeadership();
            });
      }
      runtime.advance(ofMillis(i >= 35 && i < 50 ? 1_000 : 2));
    }
    runtime.advance(ofSeconds(2));
    assertThat(replica.commands).isEqualTo(texts);
  }

  @Test
  void idleOwnerKeepsItsSessionUntilItIsClosed() {
    start("a");
    runtime.join(group.propose(TAKE));
    runtime.advance(ofSeconds(30));
    assertThat(replica.owners).hasSize(1);
    client.close();
    assertThat(replica.owners).isEmpty();
    assertThat(events).isEmpty();
  }

  @Test
  void clientThatIsCutOffIsToldBeforeItsSessionEndsOnTime() {
    start("a", "b", "c");
    runtime.advance(ofSeconds(10)); // The controller moves the leader.
    runtime.join(group.propose(TAKE));
    isCutOff = true;
    runtime.advance(ofSeconds(6));
    assertThat(events).containsExactly(SUSPENDED);
    runtime.advance(ofMillis(1_990));
    assertThat(replica.owners).hasSize(1);
    runtime.advance(ofMillis(200));
    assertThat(replica.owners).isEmpty();
    isCutOff = false;
    runtime.advance(ofSeconds(1));
    assertThat(events).containsExactly(SUSPENDED, ENDED);
  }

  @Test
  void sessionSurvivesAnOutageOfSeveralTtls() {
    start("a", "b", "c");
    runtime.join(group.propose(TAKE));
    isCutOff = true;
    cluster.servers.keySet().forEach(host -> cluster.network.isolate(NodeId.of(host)));
    runtime.advance(ofSeconds(20));
    cluster.network.heal();
    runtime.advance(ofSeconds(3));
    isCutOff = false;
    runtime.advance(ofSeconds(10));
    assertThat(replica.owners).hasSize(1);
    assertThat(events).containsExactly(SUSPENDED, RESUMED);
  }

  @ParameterizedTest
  @CsvSource({"take, 500, timed out", "take large, 30000, evicted"})
  void takeWhoseResultIsLostIsReleased(String command, long timeoutMillis, String failure) {
    startWithSession();
    losesResponses = true;
    var take = group.propose(Bytes.utf8(command), ofMillis(timeoutMillis));
    runtime.advance(ofSeconds(1));
    assertThat(replica.owners).hasSize(1);
    losesResponses = false;
    assertThatThrownBy(() -> runtime.join(take)).hasMessageContaining(failure);
    runtime.advance(ofSeconds(1));
    assertThat(replica.owners).isEmpty();
    assertThat(events).containsExactly(SUSPENDED, ENDED);
  }

  @Test
  void undecodableTakeIsReleasedAndItsRepetitionUsesTheNextSession() {
    start("a");
    var take = group.propose(TAKE, TIMEOUT, result -> result.slice(99));
    runtime.join(take.exceptionallyCompose(failure -> group.propose(TAKE)));
    runtime.advance(ofSeconds(1));
    assertThat(replica.owners).hasSize(1);
    assertThat(events).containsExactly(SUSPENDED, ENDED);
  }

  @Test
  void sessionSurvivesLostCallsThatHaveTakenNothing() {
    start("a");
    runtime.join(group.propose(TAKE));
    group.propose(Bytes.utf8("applied")).cancel(false);
    runtime.advance(ofSeconds(1));
    isCutOff = true;
    group.propose(TAKE).cancel(false);
    isCutOff = false;
    runtime.advance(ofSeconds(1));
    assertThat(replica.commands).containsExactly("take", "applied");
    assertThat(events).isEmpty();
  }

  @Test
  void taskAfterTheEndIsRepeatedUntilItSucceeds() {
    startWithSession();
    AtomicInteger runs = new AtomicInteger();
    group.onSessionEnded(() -> {
      if (runs.incrementAndGet() < 3) {
        var _ = group.propose(TAKE, TIMEOUT, result -> result.slice(99));
        throw new IllegalStateException("by the test");
      }
    });
    runtime.runDueTasks();
    group.propose(TAKE).cancel(false);
    runtime.advance(ofSeconds(5));
    assertThat(runs).hasValue(3);
  }

  @Test
  void takeBehindALostOneIsNotDelivered() {
    start("a");
    var _ = group.propose(TAKE, TIMEOUT, result -> result.slice(99));
    var behind = group.propose(TAKE);
    assertThatThrownBy(() -> runtime.join(behind)).hasMessageContaining("expired");
  }

  @ParameterizedTest
  @ValueSource(strings = {"command", "query", "listener"})
  void blockedCallbackCostsNeitherSessionNorLock(String callback) {
    start("a");
    runtime.join(group.propose(TAKE));
    var hold = runtime.join(client.locks().withTtl(ofSeconds(2)).acquire("lock"));
    CompletableFuture<Void> returned = new CompletableFuture<>();
    Runnable block =
        () -> {
          if (!returned.isDone()) {
            runtime.advance(ofSeconds(10));
            returned.complete(null);
          }
        };

    if (callback.equals("listener")) {
      var session = runtime.join(group.openSession());
      session.onEvent(event -> block.run());
      session.propose(TAKE).cancel(false);
    } else {
      isCutOff = true;
      var call =
          callback.equals("command")
              ? group.propose(Bytes.EMPTY, Duration.ZERO)
              : group.query(ReadMode.LOCAL, Bytes.EMPTY, Duration.ZERO);
      var _ = call.whenComplete((result, timeout) -> block.run());
      isCutOff = false;
    }
    runtime.join(returned);

    assertThat(replica.owners).hasSize(1);
    assertThat(events).isEmpty();
    assertThat(hold.isValid()).isTrue();
  }

  @Test
  void resultsWaitInOrderForASlowContinuationButNotForever() {
    startWithSession();
    List<String> steps = new ArrayList<>();
    var slow =
        group
            .propose(TAKE)
            .thenRun(() -> {
              runtime.advance(ofSeconds(4));
              steps.add("slow");
              runtime.advance(ofSeconds(7));
              steps.add("stuck");
            });
    for (String text : List.of("1", "2", "3")) {
      var _ = group.propose(Bytes.utf8(text)).thenRun(() -> steps.add(text));
    }

    runtime.join(slow);

    assertThat(steps).containsExactly("slow", "1", "2", "3", "stuck");
    assertThat(events).isEmpty();
  }

  @Test
  void continuationCanCloseItsClient() {
    start("a");

    runtime.join(group.propose(TAKE).thenRun(client::close));

    assertThat(replica.owners).isEmpty();
  }

  @Test
  void continuationCannotWaitForAnotherCall() {
    start("a");
    var inSession =
        runtime.join(group.openSession()).propose(TAKE).thenRun(RaftClient::requireMayBlock);
    assertThatThrownBy(() -> runtime.join(inSession)).hasMessageContaining("continuation");
    isCutOff = true;
    var retry =
        group.propose(TAKE, ofSeconds(1)).exceptionally(timeout -> group.propose(TAKE).join());
    assertThatThrownBy(() -> runtime.join(retry)).hasMessageContaining("continuation");
  }

  @Test
  void resultsOfOneRequestCanExceedAResponse() {
    start("a");
    var sizes =
        Stream.generate(() -> group.propose(Bytes.utf8("large"), TIMEOUT, Bytes::size))
            .limit(10)
            .toList();
    assertThat(sizes.stream().map(runtime::join)).containsOnly(2 << 20);
  }
}
