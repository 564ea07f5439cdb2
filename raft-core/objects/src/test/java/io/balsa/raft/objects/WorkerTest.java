package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Tasks that run whenever a replicated object has work for them. */
@Timeout(120)
final class WorkerTest {

  interface Queue {
    void add(int count);

    Optional<Integer> take();

    @Query
    int waiting();

    /** Returns how often {@link #take} was called. */
    @Query
    int calls();
  }

  private static class QueueState implements Queue, Savable<List<Integer>> {
    private int waiting;
    private int calls;

    @Override
    public void add(int count) {
      waiting += count;
    }

    @Override
    public Optional<Integer> take() {
      calls++;
      return waiting == 0 ? Optional.empty() : Optional.of(waiting--);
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
    public List<Integer> save() {
      return List.of(waiting, calls);
    }

    @Override
    public void load(List<Integer> saved) {
      waiting = saved.get(0);
      calls = saved.get(1);
    }
  }

  private static final class Process {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedObject<Queue> queue = objects.add("queue", Queue.class, new QueueState());
  }

  @Test
  void workersOfAllNodesShareTheWorkAndThenWait() throws Exception {
    List<Process> processes = Stream.generate(Process::new).limit(3).toList();
    BlockingQueue<Integer> done = new LinkedBlockingQueue<>();
    try (MemoryGroup<SessionResult<Bytes>> group =
        new MemoryGroup<>(processes.stream().map(process -> process.objects).toList())) {
      for (int i = 0; i < processes.size(); i++) {
        Process process = processes.get(i);
        assertThatThrownBy(() -> process.queue.whenever(queue -> true, Queue::take))
            .isInstanceOf(IllegalStateException.class);
        process.objects.connect(group.node(i)).join();
        process.queue.whenever(
            queue -> queue.waiting() > 0, queue -> queue.take().ifPresent(done::add));
      }
      Queue queue = processes.get(0).queue.sync();
      queue.add(10);
      for (int i = 0; i < 10; i++) {
        assertThat(done.poll(60, TimeUnit.SECONDS)).isNotNull();
      }
      // Each command takes a round trip, in which a worker that isn't idle would call take again.
      IntStream.range(0, 50).forEach(i -> queue.add(0));
      assertThat(queue.calls()).isBetween(10, 30);
      assertThat(done).isEmpty();
    }
  }

  /** Connects a process with each node. */
  private static void connect(List<Process> processes, MemoryGroup<SessionResult<Bytes>> group) {
    for (int i = 0; i < processes.size(); i++) {
      processes.get(i).objects.connect(group.node(i)).join();
    }
  }

  private static int leader(MemoryGroup<SessionResult<Bytes>> group) {
    return Integer.parseInt(group.leader().status().self().value().substring(1));
  }

  @Test
  void newJobCausesOneCommandOfAllIdleWorkersOfANode() throws Exception {
    Process process = new Process();
    BlockingQueue<Integer> done = new LinkedBlockingQueue<>();
    AtomicInteger checks = new AtomicInteger();
    try (MemoryGroup<SessionResult<Bytes>> group = new MemoryGroup<>(List.of(process.objects))) {
      process.objects.connect(group.node(0)).join();
      for (int i = 0; i < 8; i++) {
        process.queue.whenever(
            queue -> {
              checks.incrementAndGet();
              return queue.waiting() > 0;
            },
            queue -> queue.take().ifPresent(done::add));
      }
      for (int i = 0; i < 20; i++) {
        process.queue.sync().add(1);
        assertThat(done.poll(60, TimeUnit.SECONDS)).isEqualTo(1);
      }
      assertThat(checks).hasValueGreaterThan(20);
      // On a busy machine, some turns end too early. Without turns, there are about 140 calls.
      assertThat(process.queue.sync().calls()).isBetween(20, 70);
    }
  }

  @Test
  void workerKnowsItsJobAfterAnOutageThatIsLongerThanTheTimeout() throws Exception {
    List<Process> processes = Stream.generate(Process::new).limit(3).toList();
    BlockingQueue<Integer> done = new LinkedBlockingQueue<>();
    CountDownLatch isCut = new CountDownLatch(1);
    try (MemoryGroup<SessionResult<Bytes>> group =
        new MemoryGroup<>(processes.stream().map(process -> process.objects).toList())) {
      connect(processes, group);
      Process process = processes.get(leader(group));
      process.queue.whenever(
          queue -> queue.waiting() > 0,
          queue -> {
            isCut.await();
            queue.take().ifPresent(done::add);
          });
      process.queue.sync().add(1);
      process.objects.setTimeout(Duration.ofMillis(300));
      IntStream.range(0, 3).forEach(i -> group.network().isolate(NodeId.of("n" + i)));
      isCut.countDown();
      assertThatThrownBy(() -> process.queue.sync().add(0))
          .isInstanceOf(CallTimeoutException.class);
      group.network().heal();
      assertThat(done.poll(30, TimeUnit.SECONDS)).isEqualTo(1);
    }
  }

  @Test
  void callOfWorkerFailsWhenItsNodeIsClosedWithoutMajority() throws Exception {
    List<Process> processes = Stream.generate(Process::new).limit(3).toList();
    CountDownLatch isAlone = new CountDownLatch(1);
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    try (MemoryGroup<SessionResult<Bytes>> group =
        new MemoryGroup<>(processes.stream().map(process -> process.objects).toList())) {
      connect(processes, group);
      Process last = processes.get(2);
      last.queue.whenever(
          queue -> queue.waiting() > 0,
          queue -> {
            isAlone.await();
            try {
              queue.take();
            } catch (RuntimeException e) {
              failure.complete(e);
              throw e;
            }
          });
      last.queue.sync().add(1);
      group.node(0).close();
      group.node(1).close();
      isAlone.countDown();
    }
    // An interrupted call would fail with a CancellationException.
    assertThat(failure.join())
        .isInstanceOfSatisfying(
            SessionException.class,
            ended -> assertThat(ended.reason()).isEqualTo(SessionException.Reason.CLOSED));
  }

  /** Otherwise, the task could finish work that another process has taken over. */
  @Test
  void taskCannotContinueInTheNextSession() throws Exception {
    Process process = new Process();
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    try (MemoryGroup<SessionResult<Bytes>> group = new MemoryGroup<>(List.of(process.objects))) {
      process.objects.connect(group.node(0)).join();
      process.queue.whenever(
          queue -> queue.waiting() > 0,
          queue -> {
            if (queue.take().orElseThrow() == 1) {
              return;
            }
            long first = process.objects.connection().session().join().id();
            process
                .objects
                .connection()
                .endSession(process.objects.connection().session().join().id());
            while (process.objects.connection().session().join().id() == first) {
              Thread.onSpinWait();
            }
            try {
              queue.add(7);
            } catch (SessionException e) {
              failure.complete(e);
            }
          });
      process.queue.sync().add(2);
      assertThat(failure.join())
          .isInstanceOfSatisfying(
              SessionException.class, ended -> assertThat(ended.mayBeApplied()).isFalse());
      assertThat(process.queue.sync().waiting()).isLessThan(7);
    }
  }

  /** Each replica would call the other command. */
  @Test
  void commandCannotCallReplicatedObjects() throws Exception {
    ReplicatedObjects objects = new ReplicatedObjects();
    CompletableFuture<ReplicatedObject<Queue>> itself = new CompletableFuture<>();
    ReplicatedObject<Queue> queue =
        objects.add(
            "queue",
            Queue.class,
            new QueueState() {
              @Override
              public void add(int count) {
                super.add(count);
                itself.join().runAsync(other -> other.add(1)).join();
              }
            });
    itself.complete(queue);
    try (MemoryGroup<SessionResult<Bytes>> group = new MemoryGroup<>(List.of(objects))) {
      objects.connect(group.node(0)).join();
      assertThatThrownBy(() -> queue.sync().add(1))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("has called queue.add");
      assertThat(queue.sync().waiting()).isEqualTo(1);
    }
  }

  @Test
  void leaderWaitsForWork() throws Exception {
    Process process = new Process();
    BlockingQueue<Integer> done = new LinkedBlockingQueue<>();
    CompletableFuture<Boolean> last = new CompletableFuture<>();
    try (MemoryGroup<SessionResult<Bytes>> group = new MemoryGroup<>(List.of(process.objects))) {
      process.objects.connect(group.node(0)).join();
      LeaderTask.whileLeader(
          group.node(0),
          term -> {
            while (process.queue.await(term, queue -> queue.waiting() > 0)) {
              done.add(process.queue.during(term).take().orElseThrow());
            }
            last.complete(term.isCurrent());
          });
      process.queue.sync().add(2);
      assertThat(done.take() + done.take()).isEqualTo(3);
      process.queue.sync().add(1);
      assertThat(done.take()).isEqualTo(1);
    }
    assertThat(last.join()).isFalse();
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
            if (event.getFormattedMessage().startsWith("balsa-worker-failing-")) {
              warnings.add(event.getFormattedMessage());
            }
          }
        };
    appender.start();
    logger.addAppender(appender);
    ReplicatedObjects objects = new ReplicatedObjects();
    ReplicatedObject<Queue> failing = objects.add("failing", Queue.class, new QueueState());
    try (MemoryGroup<SessionResult<Bytes>> group = new MemoryGroup<>(List.of(objects))) {
      objects.connect(group.node(0)).join();
      failing.whenever(
          queue -> true,
          queue -> {
            throw new IllegalStateException("always fails");
          });
      assertThat(List.of(warnings.take(), warnings.take()))
          .allMatch(warning -> warning.endsWith(" has failed, and continues in 1 s"));
    } finally {
      logger.detachAppender(appender);
    }
  }

  @Test
  void failedTaskStartsAgainAndRunningTaskCanFinish() throws Exception {
    Process process = new Process();
    CountDownLatch isClosing = new CountDownLatch(1);
    CompletableFuture<Integer> last = new CompletableFuture<>();
    MemoryGroup<SessionResult<Bytes>> group = new MemoryGroup<>(List.of(process.objects));
    try (group) {
      process.objects.connect(group.node(0)).join();
      CountDownLatch isRunning = new CountDownLatch(1);
      process.queue.whenever(
          queue -> queue.waiting() > 0,
          queue -> {
            if (queue.take().orElseThrow() == 2) {
              throw new IllegalStateException("the first attempt fails");
            }
            isRunning.countDown();
            isClosing.await();
            queue.add(5);
            last.complete(queue.waiting());
          });
      process.queue.sync().add(2);
      isRunning.await();
      group.node(0).beforeClose(isClosing::countDown);
    }
    assertThat(last).isCompletedWithValue(5);
  }
}
