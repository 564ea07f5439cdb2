package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The test runs the threads of the pool itself, so that the order of the reads is determined. */
final class LongReadsTest {
  private static final ClientId FLOODING = new ClientId("apiserver", "10.0.0.1");
  private static final ClientId OTHER = new ClientId("apiserver", "10.0.0.2");
  private static final ClientId THIRD = new ClientId("backup", "10.0.0.1");

  private final Queue<Runnable> threads = new ArrayDeque<>();
  private final LongReads reads = new LongReads(threads::add, 2);
  private final List<String> finished = new ArrayList<>();
  private final Set<String> cancelled = new HashSet<>();

  private void add(ClientId client, String name) {
    add(reads, client, name);
  }

  private void add(LongReads to, ClientId client, String name) {
    to.add(
        client,
        new LongReads.Read() {
          @Override
          public boolean isCancelled() {
            return cancelled.contains(name);
          }

          @Override
          public void run() {
            finished.add(name);
            if (name.equals("faulty")) {
              throw new IllegalStateException("expected by the test");
            }
          }
        });
  }

  @Test
  void clientsTakeTurns() {
    for (int i = 0; i < 4; i++) {
      add(FLOODING, "flood " + i);
    }
    add(OTHER, "other 0");
    add(THIRD, "third 0");
    add(OTHER, "other 1");
    threads.remove().run();
    assertThat(finished)
        .containsExactly(
            "flood 0", "other 0", "third 0", "flood 1", "other 1", "flood 2", "flood 3");
  }

  @Test
  void waitingReadsStillRunAfterThreadsHaveStopped() {
    LongReads stopped =
        new LongReads(
            task -> {
              throw KvError.SERVER_STOPPED.exception();
            },
            1);
    assertThat(stopped.tryBegin()).isTrue();
    add(stopped, OTHER, "waiting");
    stopped.end();
    assertThat(finished).containsExactly("waiting");
    assertThat(stopped.running()).isZero();
  }

  @Test
  void numberOfRunningReadsIsLimited() {
    for (int i = 0; i < 5; i++) {
      add(FLOODING, "flood " + i);
    }
    assertThat(threads).hasSize(2);
    assertThat(reads.running()).isEqualTo(2);
    threads.remove().run();
    threads.remove().run();
    assertThat(finished).hasSize(5);
    assertThat(reads.running()).isZero();
    add(FLOODING, "later");
    assertThat(threads).hasSize(1);
  }

  @Test
  void failedReadDoesntPreventFurtherReads() {
    add(FLOODING, "faulty");
    add(FLOODING, "next");
    threads.remove().run();
    threads.remove().run();
    assertThat(finished).containsExactly("faulty", "next");
    assertThat(reads.running()).isZero();
  }

  @Test
  void cancelledReadsTakeNoTurn() {
    for (int i = 0; i < 3; i++) {
      add(FLOODING, "flood " + i);
    }
    add(OTHER, "other 0");
    cancelled.addAll(List.of("flood 0", "flood 1"));
    assertThat(reads.waiting()).isEqualTo(2);
    threads.remove().run();
    assertThat(finished).containsExactly("flood 2", "other 0");
  }

  @Test
  void waitingReadsOfOneClientAreLimited() {
    for (int i = 0; i < LongReads.WAITING_PER_CLIENT_MAX; i++) {
      add(FLOODING, "flood " + i);
    }
    assertThatExceptionOfType(KvException.class)
        .isThrownBy(() -> add(FLOODING, "too many"))
        .matches(e -> e.error() == KvError.TOO_MANY_REQUESTS);
    add(OTHER, "other 0");
    cancelled.add("flood 7");
    add(FLOODING, "instead of the cancelled one");
    assertThat(reads.waiting()).isEqualTo(LongReads.WAITING_PER_CLIENT_MAX + 1);
  }
}
