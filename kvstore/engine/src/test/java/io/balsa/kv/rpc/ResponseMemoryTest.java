package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.ResponseTooLargeException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Reads run on the test's thread. */
final class ResponseMemoryTest {
  private static final int MIB = 1 << 20;

  private final MemoryBudget budget = new MemoryBudget(16 * MIB);
  private final List<Integer> completedParts = new ArrayList<>();

  /** Reads a response in parts of 1 MiB. */
  private CompletableFuture<String> read(int parts) {
    CompletableFuture<String> answer = new CompletableFuture<>();
    Scheduler.readOn(
        Runnable::run,
        new ResponseMemory(budget, 1),
        answer,
        memory -> {
          for (int i = 0; i < parts; i++) {
            memory.reserve(MIB);
            completedParts.add(i);
          }
          return "done";
        });
    return answer;
  }

  @Test
  void readIsRepeatedWhenMemoryIsAvailable() {
    MemoryBudget.Reservation other = budget.open();
    assertThat(other.tryExtend(10 * MIB)).isTrue();
    CompletableFuture<String> answer = read(4);
    assertThat(answer).isNotDone();
    assertThat(completedParts).containsExactly(0, 1);
    assertThat(budget.used()).as("an aborted read keeps no memory").isEqualTo(10 * MIB);
    other.close();
    assertThat(answer).isCompletedWithValue("done");
    assertThat(completedParts).containsExactly(0, 1, 0, 1, 2, 3);
    assertThat(budget.used()).isEqualTo(4 * MIB);
  }

  /** All calls share the lock of the budget, so a read of many keys must not take it for each key. */
  @Test
  void largeResponseIsReservedInSteps() {
    Set<Long> reserved = new HashSet<>();
    CompletableFuture<String> answer = new CompletableFuture<>();
    Scheduler.readOn(
        Runnable::run,
        new ResponseMemory(budget, 1),
        answer,
        memory -> {
          for (int i = 0; i < 4 * MIB; i += 1000) {
            memory.reserve(1000);
            reserved.add(budget.used());
          }
          return "done";
        });
    assertThat(answer).isCompletedWithValue("done");
    assertThat(reserved).hasSizeLessThan(30);
    assertThat(budget.used()).as("without the memory that wasn't needed").isEqualTo(4_195_000);
  }

  @Test
  void closedReservationEndsTheWaitForMemory() {
    MemoryBudget.Reservation other = budget.open();
    assertThat(other.tryExtend(12 * MIB)).isTrue();
    ResponseMemory stream = new ResponseMemory(budget, 1);
    CompletableFuture<String> answer = new CompletableFuture<>();
    Scheduler.readOn(
        Runnable::run,
        stream,
        answer,
        memory -> {
          memory.reserve(MIB);
          return "done";
        });
    assertThat(budget.waiting()).isEqualTo(1);
    stream.release();
    other.close();
    assertThat(answer).as("the client has cancelled the call").isNotDone();
    assertThat(budget.used()).isZero();
  }

  @Test
  void responseLargerThanTheBudgetIsRejected() {
    assertThat(read(17))
        .isCompletedExceptionally()
        .failsWithin(java.time.Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(ResponseTooLargeException.class);
  }
}
