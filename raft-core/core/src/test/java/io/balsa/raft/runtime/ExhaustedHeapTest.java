package io.balsa.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Fills the heap of another JVM with the tasks of a lane. */
final class ExhaustedHeapTest {
  @Test
  void laneRunsEveryTaskThatItHasAccepted() throws IOException {
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx8m",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                Flood.class.getName())
            .start();
    try {
      assertThat(jvm.onExit()).succeedsWithin(Duration.ofMinutes(1));
      assertThat(jvm.inputReader().lines()).contains("lost tasks: 0");
    } finally {
      jvm.destroyForcibly();
    }
  }

  static final class Flood {
    public static void main(String[] args) {
      TaskQueue lane = new TaskQueue("flooded", 1, new Workers(), new TimerThread());
      AtomicLong pending = new AtomicLong();
      Runnable task = pending::decrementAndGet;
      Object gate = new Object();
      synchronized (gate) {
        lane.execute(
            () -> {
              synchronized (gate) {
                task.run();
              }
            });
        try {
          do {
            pending.incrementAndGet();
          } while (lane.tryExecute(task));
        } catch (OutOfMemoryError expected) {
          // The lane has refused the last task.
        }
      }
      while (lane.waiting() > 0) {
        Thread.onSpinWait(); // Blocking would need memory.
      }
      lane.close();
      System.out.println("lost tasks: " + pending);
    }
  }
}
