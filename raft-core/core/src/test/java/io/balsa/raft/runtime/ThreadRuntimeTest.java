package io.balsa.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import io.balsa.raft.spi.RaftRuntime.Pool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
@Tag("slow")
final class ThreadRuntimeTest {
  private final ThreadRuntime runtime = new ThreadRuntime();
  private final Lane lane = runtime.lane("first");
  private final CompletableFuture<Void> release = new CompletableFuture<>();

  @AfterEach
  void close() {
    release.complete(null);
    runtime.close();
  }

  @Test
  void laneRunsAllTasksInOrderDespiteAFailure() {
    List<Integer> ran = new ArrayList<>();
    lane.execute(() -> {
      throw new AssertionError("thrown by the test");
    });
    IntStream.range(0, 50_000).forEach(i -> lane.execute(() -> ran.add(i)));
    lane.close();
    assertThat(ran).hasSize(50_000).isSorted();
  }

  @Test
  void timerRunsOnceDespiteErrorsBeforeAndAfterItsLaneAcceptsIt() {
    AtomicInteger attempts = new AtomicInteger();
    AtomicInteger runs = new AtomicInteger();
    Executor failing =
        task -> {
          if (attempts.incrementAndGet() > 1) {
            task.run();
          }
          if (attempts.get() < 3) {
            throw new OutOfMemoryError("thrown by the test");
          }
        };
    TimerThread timers = new TimerThread(false);
    try {
      assertThat(timers.schedule(Duration.ZERO, failing, runs::incrementAndGet))
          .succeedsWithin(Duration.ofSeconds(20));
      assertThat(runs).hasValue(1);
    } finally {
      timers.stop();
    }
  }

  @Test
  void lanesShareAnIdleThreadUntilItEnds() throws InterruptedException {
    Thread thread = CompletableFuture.supplyAsync(Thread::currentThread, lane).join();
    while (thread.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    assertThat(CompletableFuture.supplyAsync(Thread::currentThread, runtime.lane("second")).join())
        .isSameAs(thread);
    assertThat(thread.getName()).isEqualTo("second");
    thread.join();
  }

  @Test
  void tasksOfAPoolWaitOnlyAtItsParallelismAndSurviveTheShutdown() throws InterruptedException {
    Pool pool = runtime.pool("pool", 32);
    CountDownLatch blocked = new CountDownLatch(32);
    AtomicInteger finished = new AtomicInteger();
    for (int i = 0; i < 100; i++) {
      pool.execute(() -> {
        blocked.countDown();
        release.join();
        finished.incrementAndGet();
      });
    }
    blocked.await();
    assertThat(pool.waiting()).isEqualTo(68);
    assertThat(pool.shutdown()).isNotDone();
    assertThat(pool.tryExecute(() -> {})).isFalse();
    release.complete(null);
    pool.close();
    assertThat(finished).hasValue(100);
  }

  @Test
  void timerThatWaitsForItsLaneCanBeCancelledAndDelaysNoOtherLane() {
    AtomicBoolean hasRun = new AtomicBoolean();
    lane.execute(release::join);
    RaftRuntime.Timer timer = lane.schedule(Duration.ZERO, () -> hasRun.set(true));
    runtime
        .lane("second")
        .schedule(
            Duration.ZERO,
            () -> {
              timer.cancel();
              release.complete(null);
            });
    release.join();
    assertThat(CompletableFuture.supplyAsync(hasRun::get, lane).join()).isFalse();
  }

  @Test
  void repeatedTaskSurvivesAFailureAndCanCloseItsLane() {
    AtomicInteger runs = new AtomicInteger();
    lane.repeat(
        Duration.ofMillis(1),
        () -> {
          if (runs.incrementAndGet() == 1) {
            throw new IllegalStateException("thrown by the test");
          }
          lane.close();
          release.complete(null);
        });
    release.join();
    lane.close();
    assertThat(runs).hasValue(2);
  }

  @Test
  void daemonTimerLetsTheJvmExitAndEndsWhenIdle() throws InterruptedException {
    CompletableFuture<Thread> timer = new CompletableFuture<>();
    var _ =
        new TimerThread(true)
            .schedule(Duration.ZERO, Runnable::run, () -> timer.complete(Thread.currentThread()));

    assertThat(timer.join().isDaemon()).isTrue();
    timer.join().join(30_000);
    assertThat(timer.join().isAlive()).isFalse();
  }
}
