package io.balsa.raft.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.runtime.ThreadRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class CallbacksTest {
  private final ThreadRuntime runtime = new ThreadRuntime();
  private final Callbacks callbacks = new Callbacks(runtime, runtime.lane("timers"));
  private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> unblocked = new CompletableFuture<>();

  @AfterEach
  void stop() {
    unblocked.complete(null);
    runtime.close();
  }

  private Callbacks.Mailbox open(Runnable first) throws InterruptedException {
    Callbacks.Mailbox mailbox = callbacks.new Mailbox(() -> calls.add("gap"));
    mailbox.open(() -> {
      calls.add("open");
      first.run();
    });
    assertThat(calls.take()).isEqualTo("open");
    return mailbox;
  }

  private void add(Callbacks.Mailbox mailbox, Runnable callback, Callbacks.Shared memory) {
    callbacks.addAll(List.of(new Callbacks.Task(mailbox, callback, memory)));
  }

  @Test
  void blockedSubscriberLosesItsBacklogAndStopsNoOther() throws InterruptedException {
    Callbacks.Mailbox slow = open(unblocked::join);
    Callbacks.Mailbox fast = open(() -> {});
    for (int i = 0; i < 40; i++) {
      Callbacks.Shared megabyte = new Callbacks.Shared(1 << 20);
      add(slow, () -> calls.add("slow"), megabyte);
      add(fast, () -> calls.add("fast"), megabyte);
      assertThat(calls.take()).isEqualTo("fast");
    }

    unblocked.complete(null);
    assertThat(calls.take()).isEqualTo("gap");
  }

  @Test
  void brieflyBlockingCallbacksGetMoreThreads() {
    Set<Thread> threads = ConcurrentHashMap.newKeySet();
    AtomicInteger left = new AtomicInteger(200);
    for (int i = left.get(); i > 0; i--) {
      callbacks.afterReady(() -> {
        threads.add(Thread.currentThread());
        runtime.awaitQuietly(unblocked, Duration.ofMillis(3));
        if (left.decrementAndGet() == 0) {
          unblocked.complete(null);
        }
      });
    }
    unblocked.join();
    assertThat(threads).hasSizeGreaterThan(3);
  }

  @Test
  void eventOfManySubscribersCountsOnce() throws InterruptedException {
    Callbacks.Shared large = new Callbacks.Shared(20 << 20);
    for (int i = 0; i < 3; i++) {
      add(open(unblocked::join), () -> calls.add("event"), large);
    }

    unblocked.complete(null);
    assertThat(List.of(calls.take(), calls.take(), calls.take())).containsOnly("event");
  }
}
