package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.Transport;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tasks that run whenever a replicated object has work for them. Each test has a new group on a shared server. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class WorkerTest {
  /** A session doesn't keep a result of this size. */
  private static final int LARGE = (1 << 20) + 1;

  interface Queue {
    void add(int count);

    Optional<Integer> take(Caller worker);

    /** Takes a job, and returns a result that the session doesn't keep. */
    String takeLarge(Caller worker);

    /** Calls another replicated object. */
    void forward();

    @Query
    int waiting();

    /** Returns how often {@link #take} was called. */
    @Query
    int calls();

    /** Returns the sessions that have taken jobs. */
    @Query
    List<Long> workers();
  }

  record State(int waiting, int calls, List<Long> workers) {}

  private final class QueueState implements Queue, Savable<State>, SessionListener {
    private int waiting;
    private int calls;
    private List<Long> workers = new ArrayList<>();

    @Override
    public void add(int count) {
      waiting += count;
    }

    @Override
    public Optional<Integer> take(Caller worker) {
      calls++;
      if (waiting == 0) {
        return Optional.empty();
      }
      workers.add(worker.session());
      return Optional.of(waiting--);
    }

    @Override
    public String takeLarge(Caller worker) {
      return take(worker).map(job -> "x".repeat(LARGE)).orElse("");
    }

    @Override
    public void forward() {
      var unused = queue.runAsync(other -> other.add(1));
    }

    @Override
    public int waiting() {
      return waiting;
    }

    @Override
    public int calls() {
      return calls;
    }

    @Override
    public List<Long> workers() {
      return workers;
    }

    @Override
    public void onSessionEnded(long session) {
      waiting += Collections.frequency(workers, session);
      workers.removeIf(worker -> worker == session);
    }

    @Override
    public State save() {
      return new State(waiting, calls, List.copyOf(workers));
    }

    @Override
    public void load(State saved) {
      waiting = saved.waiting();
      calls = saved.calls();
      workers = new ArrayList<>(saved.workers());
    }
  }

  private final Map<String, RaftNode<?>> nodes = new ConcurrentHashMap<>();
  private final AtomicBoolean isCut = new AtomicBoolean();
  private final AtomicBoolean losesLargeResponse = new AtomicBoolean();
  private BlockingQueue<Object> done;
  private MemoryCluster cluster;
  private RaftServer server;
  private String group;
  private RaftClient client;

  /** The object of the client, which has a short timeout, and the same object of the server. */
  private ReplicatedObject<Queue> queue;

  private Queue onServer;

  @BeforeAll
  void start(@TempDir Path dir) {
    var machines = ReplicatedObject.hosting(Queue.class, QueueState::new);
    cluster =
        new MemoryCluster(
            1,
            dir,
            builder -> builder.groups((name, path) -> machines.apply(path)).onOpen(nodes::put));
    server = cluster.server(0);
  }

  @BeforeEach
  void createGroup() {
    group = "queue" + nodes.size();
    server.admin().createGroup(group);
    isCut.set(false);
    done = new LinkedBlockingQueue<>();
    client = cluster.client(this::withFaults).timeout(Duration.ofMillis(500)).connect();
    queue = ReplicatedObject.of(client.group(group), Queue.class);
    onServer = ReplicatedObject.of(server.group(group), Queue.class).sync();
    assertThat(onServer.waiting()).isZero();
  }

  private Transport.Dialer withFaults(Transport.Dialer dialer) {
    return (host, request, timeout) ->
        isCut.get()
            ? CompletableFuture.failedFuture(new ConnectException("cut"))
            : dialer
                .request(host, request, timeout)
                .thenCompose(
                    response ->
                        response.size() > LARGE && losesLargeResponse.getAndSet(false)
                            ? CompletableFuture.failedFuture(new IOException("lost"))
                            : CompletableFuture.completedFuture(response));
  }

  @AfterEach
  void closeClient() {
    client.close();
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private static boolean hasWork(Queue jobs) {
    return jobs.waiting() > 0;
  }

  private void take(Queue jobs) {
    jobs.take(Caller.SELF).ifPresent(done::add);
  }

  @Test
  void workersOfServersAndClientsShareTheWorkAndThenWait() throws Exception {
    queue.whenever(WorkerTest::hasWork, this::take);
    BlockingQueue<Object> own = done; // The server's worker outlives this test.
    ReplicatedObject.of(server.group(group), Queue.class)
        .whenever(WorkerTest::hasWork, jobs -> jobs.take(Caller.SELF).ifPresent(own::add));
    onServer.add(10);
    for (int i = 0; i < 10; i++) {
      assertThat(done.take()).isNotNull();
    }
    // Each command takes a round trip, in which a worker that isn't idle would call take again.
    IntStream.range(0, 50).forEach(i -> onServer.add(0));
    assertThat(onServer.calls()).isBetween(10, 20);
    assertThat(done).isEmpty();
  }

  @Test
  void newJobCausesOneCommandOfAllIdleWorkers() throws Exception {
    IntStream.range(0, 8).forEach(i -> queue.whenever(WorkerTest::hasWork, this::take));
    for (int i = 0; i < 20; i++) {
      onServer.add(1);
      assertThat(done.take()).isEqualTo(1);
    }
    // On a busy machine, some turns end too early. Without turns, there are about 140 calls.
    assertThat(onServer.calls()).isBetween(20, 70);
  }

  @Test
  void workerKnowsItsJobAfterAnOutageThatIsLongerThanTheTimeout() throws Exception {
    onServer.add(1);
    queue.whenever(
        WorkerTest::hasWork,
        jobs -> {
          isCut.set(true);
          done.add("cut");
          try {
            take(jobs);
          } catch (SessionException e) {
            done.add(e);
          }
        });
    assertThat(done.take()).isEqualTo("cut");
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> queue.sync().add(0)).hasMessageContaining("timed out");
    }
    isCut.set(false);
    assertThat(done.take()).isEqualTo(1);
  }

  @Test
  void jobWhoseResultWasLostIsTakenAgain() throws Exception {
    losesLargeResponse.set(true);
    onServer.add(1);
    queue.whenever(WorkerTest::hasWork, jobs -> done.add(jobs.takeLarge(Caller.SELF).length()));
    assertThat(done.poll(30, TimeUnit.SECONDS)).isEqualTo(LARGE);
    assertThat(onServer.calls()).isEqualTo(2);
  }

  /** Otherwise, the task could finish work that another process has taken over. */
  @Test
  void taskCannotContinueInTheNextSession() throws Exception {
    onServer.add(1);
    queue.whenever(
        jobs -> jobs.calls() == 0,
        jobs -> {
          assertThat(jobs.take(Caller.SELF)).isPresent();
          Bytes closing = SessionStateMachine.closing(onServer.workers().get(0));
          var unused = Objects.requireNonNull(nodes.get(group)).propose(closing).join();
          try {
            jobs.add(7);
            done.add("continued");
          } catch (SessionException e) {
            done.add(e.mayBeApplied());
          }
        });
    assertThat(done.take()).isEqualTo(false);
    assertThat(onServer.waiting()).isOne();
  }

  /** Each replica would call the other command. */
  @Test
  void commandCannotCallReplicatedObjects() {
    assertThatThrownBy(onServer::forward)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("has called " + group + ".add");
  }

  /** If the pause grew with each failure, a job that always fails would delay all others. */
  @Test
  void pauseAfterAFailureDoesNotGrow() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(Worker.class);
    BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getFormattedMessage().startsWith("balsa-worker-" + group)) {
              warnings.add(event.getFormattedMessage());
            }
          }
        };
    appender.start();
    logger.addAppender(appender);
    try {
      queue.whenever(
          jobs -> true,
          jobs -> {
            throw new IllegalStateException("always fails");
          });
      assertThat(List.of(warnings.take(), warnings.take()))
          .allMatch(warning -> warning.endsWith(" has failed, and continues in 1 s"));
    } finally {
      logger.detachAppender(appender);
    }
  }

  @Test
  void closeLetsTheTaskFinishWithItsLockAndThenEndsTheSession() throws Exception {
    onServer.add(1);
    queue.whenever(
        WorkerTest::hasWork,
        jobs -> {
          LockHold hold = client.locks().acquire(group).join();
          take(jobs);
          client.closing().join();
          jobs.add(5);
          done.add(hold.isValid());
        });
    assertThat(done.take()).isEqualTo(1);

    client.close();
    assertThat(done).containsExactly(true);
    assertThat(onServer.waiting()).isEqualTo(6);
  }

  @Test
  void closeDoesNotWaitForAConditionWithoutAnAnswer() throws Exception {
    queue.whenever(
        jobs -> {
          isCut.set(true);
          done.add(Thread.currentThread());
          return hasWork(jobs);
        },
        this::take);
    Thread worker = (Thread) done.take();
    assertThat(CompletableFuture.runAsync(client::close)).succeedsWithin(Duration.ofSeconds(5));
    worker.join();
  }
}
