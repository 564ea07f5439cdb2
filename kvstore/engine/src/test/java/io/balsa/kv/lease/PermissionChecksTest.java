package io.balsa.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class PermissionChecksTest {
  private final Queue<Runnable> reads = new ArrayDeque<>();
  private final PermissionChecks checks =
      new PermissionChecks(reads::add, check -> CompletableFuture.runAsync(check, Runnable::run));

  @Test
  void checksWaitForHungReadThreadsOnlyOnce() {
    CompletableFuture<Void> first = checks.run(() -> {});
    checks.tick();
    checks.tick();
    assertThat(first).isNotDone();
    checks.tick();
    assertThat(first).isCompleted();
    assertThat(checks.run(() -> {})).isCompleted();

    reads.remove().run(); // This one was late.
    assertThat(checks.run(() -> {})).isCompleted();
    reads.forEach(Runnable::run);
    assertThat(checks.run(() -> {}))
        .as("a check that waits for the read threads again")
        .isNotDone();
  }
}
