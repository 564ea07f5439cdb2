package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.ResultMemory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ReadPoolTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Test
  void failedReadCompletesItsFutureAndThePoolContinues() {
    try (ReadPool pool = new ReadPool("test", 1)) {
      for (Throwable thrown :
          new Throwable[] {new IllegalStateException(), new StackOverflowError()}) {
        assertThat(read(pool, () -> sneaky(thrown)))
            .failsWithin(TIMEOUT)
            .withThrowableThat()
            .withCause(thrown);
      }
      assertThat(read(pool, () -> 7)).succeedsWithin(TIMEOUT).isEqualTo(7);
    }
  }

  @Test
  void shortReadDoesntWaitForLongRead() {
    CompletableFuture<Void> end = new CompletableFuture<>();
    try (ReadPool pool = new ReadPool("test", 2, 1)) {
      CompletableFuture<String> longAnswer = new CompletableFuture<>();
      read(
          pool,
          longAnswer,
          memory -> {
            memory.onValue(1 << 20);
            end.join();
            return "long";
          });
      CompletableFuture<String> shortAnswer = new CompletableFuture<>();
      read(pool, shortAnswer, memory -> "short");
      assertThat(shortAnswer).succeedsWithin(TIMEOUT).isEqualTo("short");
      assertThat(longAnswer).isNotDone();
      end.complete(null);
      assertThat(longAnswer).succeedsWithin(TIMEOUT).isEqualTo("long");
    } finally {
      end.complete(null);
    }
  }

  @Test
  void readOfManyRowsWaitsForItsTurn() {
    List<String> threads = new CopyOnWriteArrayList<>();
    try (ReadPool pool = new ReadPool("test", 1)) {
      assertThat(pool.longReads().tryBegin()).isTrue();
      CompletableFuture<String> count = new CompletableFuture<>();
      read(
          pool,
          count,
          memory -> {
            threads.add(Thread.currentThread().getName());
            for (int i = 0; i < 10_000; i++) {
              memory.onRow();
            }
            return "10000";
          });
      assertThat(read(pool, () -> 7)).succeedsWithin(TIMEOUT); // after the first attempt
      assertThat(pool.longReadsWaiting()).isEqualTo(1);
      assertThat(count).isNotDone();
      pool.longReads().end();
      assertThat(count).succeedsWithin(TIMEOUT).isEqualTo("10000");
    }
    assertThat(threads).containsExactly("test-1", "test-long-1");
  }

  /** If no other long read is running, nothing is gained by starting again on another thread. */
  @Test
  void onlyLongReadContinuesWithoutStartingAgain() {
    List<String> threads = new CopyOnWriteArrayList<>();
    try (ReadPool pool = new ReadPool("test", 1)) {
      for (int i = 0; i < 2; i++) {
        CompletableFuture<String> answer = new CompletableFuture<>();
        read(
            pool,
            answer,
            memory -> {
              threads.add(Thread.currentThread().getName());
              memory.onValue(1 << 20);
              assertThat(pool.longReadsRunning()).isEqualTo(1);
              return "long";
            });
        assertThat(answer).succeedsWithin(TIMEOUT).isEqualTo("long");
        assertThat(pool.longReadsRunning()).isZero();
      }
    }
    assertThat(threads).containsExactly("test-1", "test-1");
  }

  private static void read(
      ReadPool pool, CompletableFuture<String> answer, Function<ResultMemory, String> read) {
    ResponseMemory.ofCall(MemoryBudget.UNLIMITED).read(pool, ClientId.ofCaller(), answer, read);
  }

  private static CompletableFuture<Integer> read(ReadPool pool, Supplier<Integer> read) {
    CompletableFuture<Integer> answer = new CompletableFuture<>();
    pool.read(answer, read);
    return answer;
  }

  private static Integer sneaky(Throwable thrown) {
    if (thrown instanceof Error error) {
      throw error;
    }
    throw (RuntimeException) thrown;
  }
}
