package io.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.CompletableFuture;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lincheck interleaves two producers, the shutdown of a serial executor, and workers that retire as soon as they are idle. */
@Tag("long")
final class TaskQueueLincheckTest {
  @Test
  void laneEndsAfterItHasRunEachAcceptedTaskAlone() {
    TimerThread timers = new TimerThread(false);
    Lincheck.runConcurrentTest(
        3_000,
        () -> {
          Workers workers = new Workers();
          workers.stop();
          TaskQueue lane = new TaskQueue("lane", 1, workers, timers);
          int[] runs = {0};
          CompletableFuture<Boolean> isAccepted = new CompletableFuture<>();

          new Thread(() -> isAccepted.complete(lane.tryExecute(() -> runs[0]++))).start();
          lane.execute(() -> runs[0]++);
          lane.close();

          int runsAtEnd = runs[0];
          assertEquals(isAccepted.join() ? 2 : 1, runsAtEnd);
        });
  }
}
