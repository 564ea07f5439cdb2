package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A scheduler with one thread for long reads, in virtual time. */
final class SchedulerTest {
  private static final int MIB = 1 << 20;
  private static final ClientId FLOODING = new ClientId("apiserver", "10.0.0.1");
  private static final ClientId OTHER = new ClientId("apiserver", "10.0.0.2");
  private static final ClientId THIRD = new ClientId("backup", "10.0.0.1");

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final Scheduler scheduler = Scheduler.ofMember(runtime, 2, 10 * MIB);
  private final List<String> served = new ArrayList<>();
  private final Set<String> cancelled = new HashSet<>();

  private void add(ClientId client, long bytes, String... names) {
    for (String name : names) {
      scheduler.executeLong(
          client,
          new Scheduler.LongRead() {
            @Override
            public boolean isCancelled() {
              return cancelled.contains(name);
            }

            @Override
            public long read() {
              served.add(name);
              return bytes;
            }
          });
    }
  }

  private CompletableFuture<Integer> count(int rows) {
    CompletableFuture<Integer> answer = new CompletableFuture<>();
    scheduler.read(
        OTHER,
        new ResponseMemory(MemoryBudget.UNLIMITED, 1),
        answer,
        memory -> {
          served.add("count " + rows);
          IntStream.range(0, rows).forEach(row -> memory.onRow());
          return rows;
        });
    runtime.runDueTasks();
    return answer;
  }

  @Test
  void clientsWithEqualReadsAlternate() {
    add(FLOODING, MIB, "f0", "f1", "f2", "f3");
    add(OTHER, MIB, "o0", "o1");
    add(THIRD, MIB, "t0");
    runtime.runDueTasks();
    assertThat(served).containsExactly("f0", "o0", "t0", "f1", "o1", "f2", "f3");
  }

  @Test
  void clientWithLargerReadsGetsFewerTurns() {
    add(FLOODING, 3 * MIB, "f0", "f1", "f2");
    add(OTHER, MIB, "o0", "o1", "o2", "o3");
    runtime.runDueTasks();
    assertThat(served).containsExactly("f0", "o0", "o1", "o2", "f1", "o3", "f2");
  }

  @Test
  void numberOfRunningReadsIsLimited() {
    add(FLOODING, MIB, "f0", "f1", "f2");
    assertThat(scheduler.load().running()).isEqualTo(1);
    assertThat(scheduler.load().waiting()).isEqualTo(2);
    runtime.runDueTasks();
    assertThat(scheduler.load().running()).isZero();
  }

  @Test
  void waitingReadsStillRunAfterClose() {
    assertThat(scheduler.tryBeginTurn()).isTrue();
    add(OTHER, MIB, "waiting");
    scheduler.close();
    scheduler.endTurn(FLOODING, MIB);
    assertThat(served).containsExactly("waiting");
    assertThat(scheduler.load().running()).isZero();
  }

  @Test
  void failedReadsDontPreventFurtherReads() {
    CompletableFuture<String> failed = new CompletableFuture<>();
    scheduler.read(
        new ResponseMemory(MemoryBudget.UNLIMITED, 1),
        failed,
        () -> {
          throw new StackOverflowError();
        });
    scheduler.executeLong(
        FLOODING,
        () -> {
          throw new IllegalStateException("expected by the test");
        });
    add(FLOODING, MIB, "next");
    assertThat(count(1)).isCompletedWithValue(1);
    assertThat(failed)
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(StackOverflowError.class);
    assertThat(served).contains("next");
    assertThat(scheduler.load().running()).isZero();
  }

  @Test
  void cancelledReadsTakeNoTurn() {
    add(THIRD, MIB, "running");
    add(FLOODING, MIB, "f0", "f1", "f2");
    add(OTHER, MIB, "o0");
    cancelled.addAll(List.of("f0", "f1"));
    runtime.runDueTasks();
    assertThat(served).containsExactly("running", "f2", "o0");
  }

  @Test
  void waitingReadsOfOneClientAreLimited() {
    for (int i = 0; i <= Scheduler.WAITING_PER_CLIENT_MAX; i++) {
      add(FLOODING, MIB, "f" + i);
    }
    assertThatExceptionOfType(KvException.class)
        .isThrownBy(() -> add(FLOODING, MIB, "too many"))
        .matches(e -> e.error() == KvError.TOO_MANY_REQUESTS);
    add(OTHER, MIB, "o0");
    cancelled.add("f7");
    add(FLOODING, MIB, "instead of the cancelled one");
    assertThat(scheduler.load().waiting()).isEqualTo(Scheduler.WAITING_PER_CLIENT_MAX + 1);
  }

  @Test
  void onlyReadOfManyRowsWaitsForItsTurn() {
    assertThat(scheduler.tryBeginTurn()).isTrue();
    CompletableFuture<Integer> many = count(10_000);
    assertThat(count(7)).isCompletedWithValue(7);
    assertThat(many).isNotDone();
    scheduler.endTurn(FLOODING, MIB);
    runtime.runDueTasks();
    assertThat(many).isCompletedWithValue(10_000);
    assertThat(served).containsExactly("count 10000", "count 7", "count 10000");
  }

  @Test
  void onlyLongReadContinuesWithoutStartingAgain() {
    assertThat(count(10_000)).isCompletedWithValue(10_000);
    assertThat(served).hasSize(1);
    assertThat(scheduler.load().running()).isZero();
  }

  /** Records some writes and uses up the unpaced burst, so that the next long response must wait for 100 ms. */
  private void exhaustBurstBesideWrites() {
    for (int write = 0; write < 4; write++) {
      runtime.advance(Duration.ofMillis(50));
      scheduler.onWrite(1);
    }
    assertThat(scheduler.awaitBandwidth(THIRD, (int) ListBandwidth.BURST_BYTES)).isDone();
    assertThat(scheduler.awaitBandwidth(THIRD, MIB)).isDone();
  }

  @Test
  void parallelListsGiveClientNoLargerShareOfTheBandwidth() {
    exhaustBurstBesideWrites();
    CompletableFuture<Void> first = scheduler.awaitBandwidth(FLOODING, MIB);
    CompletableFuture<Void> second = scheduler.awaitBandwidth(FLOODING, MIB);
    CompletableFuture<Void> other = scheduler.awaitBandwidth(OTHER, MIB);
    runtime.advance(Duration.ofMillis(250));
    assertThat(first).isDone();
    assertThat(other).isDone();
    assertThat(second).isNotDone();
    runtime.advance(Duration.ofMillis(100));
    assertThat(second).isDone();
  }

  @Test
  void cancelledResponsesUseNoBandwidth() {
    exhaustBurstBesideWrites();
    assertThat(scheduler.awaitBandwidth(FLOODING, 100 * MIB).cancel(false)).isTrue();
    CompletableFuture<Void> other = scheduler.awaitBandwidth(OTHER, MIB);
    runtime.advance(Duration.ofMillis(100));
    assertThat(other).isDone();
  }
}
