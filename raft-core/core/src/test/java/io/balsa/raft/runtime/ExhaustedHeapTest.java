package io.balsa.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Executors and timers survive an {@link OutOfMemoryError}. Most tests fill the heap of another JVM. */
@Tag("slow")
final class ExhaustedHeapTest {
  @Test
  void laneRunsEveryTaskThatItHasAccepted() throws IOException {
    assertPrints(Flood.class, "lost tasks: 0");
  }

  @Test
  void periodicTaskContinues() throws IOException {
    assertPrints(Periodic.class, "repeated: true");
  }

  @Test
  void laneWithoutMemoryForAThreadGetsOneLater() throws IOException {
    assertPrints(NoThread.class, "served: true");
  }

  @Test
  void timerRunsOnceAlthoughItsLaneFailsBeforeAndAfterAcceptingIt() {
    AtomicInteger attempts = new AtomicInteger();
    AtomicInteger runs = new AtomicInteger();
    Executor lane =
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
      assertThat(timers.schedule(Duration.ZERO, lane, runs::incrementAndGet))
          .succeedsWithin(Duration.ofMinutes(1));
      assertThat(runs).hasValue(1);
    } finally {
      timers.stop();
    }
  }

  private static void assertPrints(Class<?> program, String line) throws IOException {
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx8m",
                "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                "-XX:-UseTLAB",
                "-XX:MarkSweepDeadRatio=0",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                program.getName())
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(jvm.onExit()).succeedsWithin(Duration.ofMinutes(1));
      assertThat(jvm.inputReader().lines()).contains(line);
    } finally {
      jvm.destroyForcibly();
    }
  }

  static final class Flood {
    public static void main(String[] args) {
      TaskQueue lane = new TaskQueue("flooded", 1, new Workers(), new TimerThread(false));
      AtomicLong pending = new AtomicLong();
      Runnable task = pending::decrementAndGet;
      Object gate = new Object();
      synchronized (gate) {
        lane.execute(() -> {
          synchronized (gate) {
            task.run();
          }
        });
        try {
          do {
            pending.incrementAndGet();
          } while (lane.tryExecute(task));
        } catch (OutOfMemoryError expected) {
          // The heap is full, so the executor couldn't accept the last task.
        }
      }
      while (lane.waiting() > 0) {
        Thread.onSpinWait(); // Blocking would need memory.
      }
      lane.close();
      System.out.println("lost tasks: " + pending);
    }
  }

  /** Occupies all free memory. */
  private static final class Ballast {
    private record Link(@Nullable Link next) {}

    private volatile @Nullable Link first;

    /**
     * Fills the heap several times, because the JVM's first few {@code OutOfMemoryError}s have stack traces, whose memory becomes
     * free afterwards.
     */
    void fill() {
      for (int i = 0; i < 8; i++) {
        fillOnce();
      }
    }

    private void fillOnce() {
      try {
        while (true) {
          Link rest = first;
          first = new Link(rest);
        }
      } catch (OutOfMemoryError expected) {
        // The heap is full.
      }
    }

    void freeFewBytes() {
      Link freed = first;
      first = freed == null ? null : freed.next();
    }

    void free() {
      first = null;
    }
  }

  static final class Periodic {
    private static volatile @Nullable Thread starved;

    public static void main(String[] args) throws InterruptedException {
      TaskQueue lane = new TaskQueue("periodic", 1, new Workers(), new TimerThread(false));
      Ballast ballast = new Ballast();
      CountDownLatch runs = new CountDownLatch(10);
      // Loads the classes that the loop below needs.
      Thread.State running = Thread.currentThread().getState();
      var _ =
          lane.repeat(
              Duration.ofMillis(1),
              () -> {
                runs.countDown();
                if (runs.getCount() == 5) {
                  ballast.fill();
                  starved = Thread.currentThread();
                }
              });
      while (starved == null || starved.getState() == running) {
        Thread.yield();
      }
      ballast.free();
      System.out.println("repeated: " + runs.await(10, TimeUnit.SECONDS));
      System.exit(0);
    }
  }

  static final class NoThread {
    public static void main(String[] args) throws InterruptedException {
      Workers workers = new Workers();
      TaskQueue lane = new TaskQueue("starved", 1, workers, new TimerThread(false));
      TaskQueue busy = new TaskQueue("busy", 1, workers, new TimerThread(false));
      CountDownLatch runs = new CountDownLatch(2);
      Runnable task = runs::countDown;
      Ballast ballast = new Ballast();
      synchronized (ballast) {
        busy.execute(() -> {
          synchronized (ballast) {
            task.run();
          }
        });
        while (busy.waiting() > 0) {
          Thread.yield();
        }
        ballast.fill();
        while (lane.waiting() == 0 && runs.getCount() == 2) {
          try {
            lane.execute(task);
          } catch (OutOfMemoryError e) {
            ballast.freeFewBytes();
          }
        }
        ballast.free();
      }
      System.out.println("served: " + runs.await(10, TimeUnit.SECONDS));
    }
  }
}
