package io.balsa.kv.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class UnappliedCommandsTest {
  private CompletableFuture<Void> barrier = new CompletableFuture<>();
  private final UnappliedCommands commands =
      new UnappliedCommands(() -> barrier, KvError.TOO_MANY_REQUESTS::exception);

  @Test
  void timedOutAndCancelledCommandsCountUntilABarrierPasses() {
    propose().completeExceptionally(KvError.TIMEOUT.exception());
    propose().cancel(false);
    assertThat(propose()).isCompletedExceptionally();

    barrier.completeExceptionally(KvError.TIMEOUT.exception());
    assertThat(propose()).as("while the member applies nothing").isCompletedExceptionally();

    barrier = CompletableFuture.completedFuture(null);
    assertThat(propose()).isNotDone();
  }

  @Test
  void appliedAndRefusedCommandsNeedNoBarrier() {
    propose().complete(null);
    propose().completeExceptionally(KvError.LEASE_EXISTS.exception());

    assertThat(propose()).isNotDone();
    assertThat(propose()).isNotDone();
  }

  private CompletableFuture<Void> propose() {
    return commands.tryPropose(1, 2, CompletableFuture::new);
  }
}
