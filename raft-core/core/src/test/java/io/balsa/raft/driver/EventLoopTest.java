package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.runtime.ThreadRuntime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several threads run the event loop in turns: no two at the same time, and no item or deadline is missed. */
@Timeout(60)
final class EventLoopTest {
  private final ThreadRuntime runtime = new ThreadRuntime();
  private final ExecutorService ioThread = Executors.newSingleThreadExecutor();
  private final List<Thread> threads = new ArrayList<>();

  /** The next deadline of the handler. Only items set it, so it is accessed only on the loop. */
  private long deadline = Long.MAX_VALUE;

  private final AtomicBoolean running = new AtomicBoolean();
  private final AtomicReference<String> violation = new AtomicReference<>();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final CountDownLatch deadlineMet = new CountDownLatch(1);

  private EventLoop start(Predicate<Runnable> lender) {
    return new EventLoop(
        1 << 20, () -> new NodeStoppedException("over"), runtime, new OneAtATime(), lender);
  }

  private Thread start(String name, Runnable body) {
    Thread thread = new Thread(body, name);
    threads.add(thread);
    thread.start();
    return thread;
  }

  @AfterEach
  void end() throws InterruptedException {
    for (Thread thread : threads) {
      thread.join();
    }
    ioThread.shutdown();
    runtime.close();
    assertThat(violation.get()).isNull();
  }

  /** In each lap, four threads add an item each and wait for all four to run. A lost wake-up makes the test hang. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("slow")
  void everyQueuedItemRuns(boolean lends) throws InterruptedException {
    EventLoop eventLoop = start(task -> lends && lend(task));
    Phaser completed = new Phaser(8);
    List<Thread> producers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      boolean runsLoop = i % 2 == 0;
      producers.add(start("putting-" + i, () -> put(eventLoop, runsLoop, completed)));
    }
    for (Thread thread : producers) {
      thread.join();
    }
    eventLoop.stop().join();
  }

  private static void put(EventLoop eventLoop, boolean runsLoop, Phaser completed) {
    for (int lap = 0; lap < 20_000; lap++) {
      if (runsLoop) {
        eventLoop.inbox().putQuietly(loop -> completed.arrive());
        eventLoop.tryRun();
      } else {
        eventLoop.inbox().put(loop -> completed.arrive());
      }
      completed.arriveAndAwaitAdvance();
    }
  }

  /** The loop has no timer when an iteration on an I/O thread sets a deadline. */
  @Test
  void deadlineSetByAnotherThreadsIterationIsMet() throws InterruptedException {
    EventLoop eventLoop = start(this::lend);
    CountDownLatch set = new CountDownLatch(1);
    eventLoop
        .inbox()
        .put(loop -> {
          deadline = now() + TimeUnit.MILLISECONDS.toNanos(20);
          set.countDown();
        });
    set.await();
    deadlineMet.await();
    eventLoop.stop().join();
  }

  @Test
  void onlyTheRunningThreadOwnsTheLoopAndNoneAfterShutdown() throws InterruptedException {
    EventLoop eventLoop = start(this::lend);
    AtomicBoolean known = new AtomicBoolean();
    CountDownLatch done = new CountDownLatch(1);
    eventLoop
        .inbox()
        .put(loop -> {
          known.set(eventLoop.isRunningOnCurrentThread());
          done.countDown();
        });
    done.await();
    assertThat(known).isTrue();
    assertThat(eventLoop.isRunningOnCurrentThread()).isFalse();

    eventLoop.stop().join();
    running.set(true); // a further iteration would be reported as a violation
    eventLoop.tryRun();
  }

  /** An error while draining the inbox, such as an OutOfMemoryError, discards the items and releases the loop. */
  @Test
  void failureWhileDrainingTheInboxStopsTheHostAndReleasesTheLoop() throws InterruptedException {
    EventLoop eventLoop = start(this::lend);
    CountDownLatch discarded = new CountDownLatch(1);
    eventLoop
        .inbox()
        .putQuietly(
            new InboxItem() {
              @Override
              public long bytes() {
                throw new OutOfMemoryError("while draining the inbox");
              }

              @Override
              public void onLoop(HostEventHandler loop) {}

              @Override
              public void onDiscard(NodeStoppedException reason) {
                discarded.countDown();
              }
            });
    eventLoop.tryRun();
    discarded.await();
    assertThat(failure.get()).hasMessage("while draining the inbox");

    CountDownLatch done = new CountDownLatch(1);
    eventLoop.inbox().put(loop -> done.countDown());
    done.await();
    eventLoop.stop().join();
  }

  private boolean lend(Runnable task) {
    ioThread.execute(task);
    return true;
  }

  private long now() {
    return runtime.nanoTime();
  }

  private final class OneAtATime implements EventLoop.Handler {
    @Override
    @SuppressWarnings("NullAway") // the items of this test do not use the handler
    public void run(List<InboxItem> items) {
      if (!running.compareAndSet(false, true)) {
        violation.set("two iterations at the same time");
      }
      items.forEach(item -> item.onLoop(null));
      boolean due = deadline <= now();
      if (due) {
        deadline = Long.MAX_VALUE;
        deadlineMet.countDown();
      }
      running.set(false);
    }

    @Override
    public long nextDeadline() {
      return deadline;
    }

    @Override
    public void fail(List<InboxItem> items, Throwable cause) {
      failure.set(cause);
      items.forEach(item -> item.onDiscard(new NodeStoppedException("failed", cause)));
    }
  }
}
