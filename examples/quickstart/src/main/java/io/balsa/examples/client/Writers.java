package io.balsa.examples.client;

import io.balsa.examples.process.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Threads that each repeat a blocking write until they are stopped. Started once. Thread-safe. */
public final class Writers {
  private final CountDownLatch stopped = new CountDownLatch(1);
  private volatile List<CompletableFuture<Void>> running = List.of();

  /** @param write makes one write as the writer with the given number; its calls need a deadline */
  public void start(int count, IntConsumer write) {
    running =
        IntStream.range(0, count)
            .mapToObj(writer -> repeat(writer, () -> write.accept(writer)))
            .toList();
  }

  private CompletableFuture<Void> repeat(int writer, Runnable write) {
    return CompletableFuture.runAsync(
        () -> {
          while (stopped.getCount() > 0) {
            write.run();
          }
        },
        loop -> {
          Thread thread = new Thread(loop, "writer-" + writer);
          thread.setDaemon(true);
          thread.start();
        });
  }

  /** Lets a writer pause. Returns false, without further delay, if the writers are stopped. */
  public boolean pause(Duration time) {
    return !Await.opens(stopped, time);
  }

  /** Returns when no write is in flight any more. Throws if a writer has failed with an exception. */
  public void stop() {
    stopped.countDown();
    running.forEach(CompletableFuture::join);
  }
}
