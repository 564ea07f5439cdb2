package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class HostExecutorsTest {
  private final HostExecutors executors = new HostExecutors();

  @AfterEach
  void stop() {
    executors.shutDown();
  }

  @Test
  void idleListenerThreadIsReused() {
    Set<Thread> threads = new HashSet<>();
    for (int call = 0; call < 10; call++) {
      Thread thread =
          CompletableFuture.supplyAsync(Thread::currentThread, executors.listeners()).join();
      threads.add(thread);
      while (thread.getState() != Thread.State.TIMED_WAITING) {
        Thread.onSpinWait();
      }
    }
    assertThat(threads).hasSize(1);
  }

  @Test
  void listenersWaitOnlyIfAllThreadsAreBlocked() throws InterruptedException {
    CountDownLatch blocked = new CountDownLatch(32);
    CountDownLatch finished = new CountDownLatch(100);
    CompletableFuture<Void> release = new CompletableFuture<>();
    for (int call = 0; call < 100; call++) {
      executors
          .listeners()
          .execute(
              () -> {
                blocked.countDown();
                release.join();
                finished.countDown();
              });
    }
    assertThat(blocked.await(20, TimeUnit.SECONDS)).isTrue();
    executors.shutDown();
    assertThatThrownBy(() -> executors.listeners().execute(() -> {}))
        .isInstanceOf(RejectedExecutionException.class);
    release.complete(null);
    assertThat(finished.await(20, TimeUnit.SECONDS)).isTrue();
  }
}
