package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.raft.runtime.ThreadRuntime;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class StreamPumpTest {
  private final ThreadRuntime runtime = new ThreadRuntime();
  private final Scheduler reads = Scheduler.ofThreads(runtime, "test", 2);
  private final Call call = new Call();

  @AfterEach
  void close() {
    reads.close();
    runtime.close();
  }

  @Test
  void messagesAreSentInOrder() throws Exception {
    Numbers numbers = new Numbers(1000);
    call.ready = true;
    StreamPump.send(call, reads, CompletableFuture.completedFuture(1), () -> numbers);
    for (int i = 0; i < 1000; i++) {
      assertThat(call.sent.take()).isEqualTo(i);
    }
    assertThat(call.end.get(30, TimeUnit.SECONDS)).isEqualTo(Status.OK);
    assertThat(numbers.closed.get(30, TimeUnit.SECONDS)).isEqualTo(1);
  }

  @Test
  void sourceIsReadOnlyWhileTheClientIsReady() throws Exception {
    Numbers numbers = new Numbers(10);
    call.readyFor = 3;
    StreamPump.send(call, reads, CompletableFuture.completedFuture(1), () -> numbers);
    for (int i = 0; i < 3; i++) {
      assertThat(call.sent.take()).isEqualTo(i);
    }
    call.readyFor = 1;
    call.becomesReady();
    assertThat(call.sent.take()).isEqualTo(3);
    assertThat(numbers.read.get()).isEqualTo(4);
    call.ready = true;
    call.becomesReady();
    assertThat(call.end.get(30, TimeUnit.SECONDS)).isEqualTo(Status.OK);
    assertThat(call.sent).hasSize(6);
    assertThat(call.sentTooSoon).isZero();
  }

  @Test
  void longStreamLeavesThreadsToShortReads() throws Exception {
    CompletableFuture<Void> end = new CompletableFuture<>();
    Numbers numbers =
        new Numbers(10) {
          @Override
          public boolean isLong() {
            return read.get() >= 2;
          }

          @Override
          public @Nullable Integer next() {
            if (isLong()) {
              end.join();
            }
            return super.next();
          }
        };
    call.ready = true;
    try (Scheduler pool = Scheduler.ofThreads(runtime, "test", 1)) {
      StreamPump.send(call, pool, CompletableFuture.completedFuture(1), () -> numbers);
      assertThat(call.sent.take()).isEqualTo(0);
      assertThat(call.sent.take()).isEqualTo(1);
      CompletableFuture<Integer> shortRead = new CompletableFuture<>();
      pool.read(shortRead, () -> 7);
      assertThat(shortRead.get(30, TimeUnit.SECONDS)).isEqualTo(7);
      end.complete(null);
      assertThat(call.end.get(30, TimeUnit.SECONDS)).isEqualTo(Status.OK);
    }
    assertThat(call.sent).hasSize(8);
  }

  @Test
  void sourceIsReadWhenMemoryIsAvailable() throws Exception {
    MemoryBudget budget = new MemoryBudget(1 << 20);
    MemoryBudget.Reservation other = budget.open();
    assertThat(other.tryExtend(1 << 19)).isTrue();
    Numbers numbers = new Numbers(3);
    call.ready = true;
    StreamPump.send(
        call,
        reads,
        ClientId.ofCaller(),
        CompletableFuture.completedFuture(1),
        () -> numbers,
        budget.open(),
        1 << 19);
    while (budget.waiting() == 0) {
      Thread.onSpinWait();
    }
    assertThat(numbers.read.get()).isZero();
    other.close();
    assertThat(call.end.get(30, TimeUnit.SECONDS)).isEqualTo(Status.OK);
    assertThat(call.sent).hasSize(3);
    assertThat(budget.used()).isEqualTo(1 << 19);
    call.onClose.run();
    assertThat(budget.used()).isZero();
  }

  @Test
  void cancellationClosesTheSource() throws Exception {
    Numbers numbers = new Numbers(10);
    call.readyFor = 1;
    StreamPump.send(call, reads, CompletableFuture.completedFuture(1), () -> numbers);
    assertThat(call.sent.take()).isEqualTo(0);
    call.cancel();
    assertThat(numbers.closed.get(30, TimeUnit.SECONDS)).isEqualTo(1);
    call.becomesReady();
    assertThat(call.sent).isEmpty();
    assertThat(call.end).isNotDone();
  }

  @Test
  void failureOfTheSourceEndsTheCall() throws Exception {
    Numbers numbers = new Numbers(5);
    numbers.failsAt = 3;
    call.ready = true;
    StreamPump.send(call, reads, CompletableFuture.completedFuture(1), () -> numbers);
    assertThat(call.end.get(30, TimeUnit.SECONDS).getDescription())
        .isEqualTo(KvError.COMPACTED.text());
    assertThat(call.sent).hasSize(3);
    assertThat(numbers.closed.get(30, TimeUnit.SECONDS)).isEqualTo(1);
  }

  @Test
  void failureToOpenTheSourceOrOfThePreconditionEndsTheCall() throws Exception {
    call.ready = true;
    StreamPump.send(
        call,
        reads,
        CompletableFuture.completedFuture(1),
        () -> {
          throw KvError.TOO_MANY_REQUESTS.exception();
        });
    assertThat(call.end.get(30, TimeUnit.SECONDS).getDescription())
        .isEqualTo(KvError.TOO_MANY_REQUESTS.text());
    Call other = new Call();
    StreamPump.send(
        other,
        reads,
        CompletableFuture.failedFuture(KvError.TIMEOUT.exception()),
        () -> new Numbers(1));
    assertThat(other.end.get(30, TimeUnit.SECONDS).getDescription())
        .isEqualTo(KvError.TIMEOUT.text());
  }

  @Test
  void closedSchedulerEndsTheCall() throws Exception {
    Numbers numbers = new Numbers(10);
    call.readyFor = 1;
    StreamPump.send(call, reads, CompletableFuture.completedFuture(1), () -> numbers);
    assertThat(call.sent.take()).isEqualTo(0);
    call.notReady.take();
    reads.close();
    call.ready = true;
    // If the first drain is still running, it is the one that fails on the closed pool.
    call.becomesReady();
    assertThat(call.end.get(30, TimeUnit.SECONDS).getDescription())
        .isEqualTo(KvError.SERVER_STOPPED.text());
    assertThat(numbers.closed.get(30, TimeUnit.SECONDS)).isEqualTo(1);
  }

  /** A source of ascending numbers. */
  private static class Numbers implements StreamPump.Source<Integer> {
    private final int count;
    final AtomicInteger read = new AtomicInteger();
    private final CompletableFuture<Integer> closed = new CompletableFuture<>();
    private final AtomicInteger closings = new AtomicInteger();
    private int failsAt = -1;

    Numbers(int count) {
      this.count = count;
    }

    @Override
    public @Nullable Integer next() {
      int number = read.getAndIncrement();
      if (number == failsAt) {
        throw KvError.COMPACTED.exception();
      }
      return number < count ? number : null;
    }

    @Override
    public void close() {
      closed.complete(closings.incrementAndGet());
    }
  }

  /** A gRPC call with scripted flow control. */
  private static final class Call extends ServerCallStreamObserver<Integer> {
    private final BlockingQueue<Integer> sent = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> end = new CompletableFuture<>();

    /** Receives an element each time the pump finds that the client isn't ready. */
    private final BlockingQueue<Boolean> notReady = new LinkedBlockingQueue<>();

    private volatile int sentTooSoon;
    private volatile boolean ready;
    private volatile int readyFor;
    private volatile boolean cancelled;
    private Runnable onReady = () -> {};
    private Runnable onCancel = () -> {};
    private Runnable onClose = () -> {};

    void becomesReady() {
      onReady.run();
    }

    void cancel() {
      cancelled = true;
      onCancel.run();
    }

    @Override
    public boolean isReady() {
      boolean now = ready || readyFor > 0;
      if (!now) {
        notReady.add(true);
      }
      return now;
    }

    @Override
    public void onNext(Integer value) {
      if (!ready && readyFor <= 0) {
        sentTooSoon++;
      }
      readyFor--;
      sent.add(value);
    }

    @Override
    public void onError(Throwable failure) {
      end.complete(((StatusRuntimeException) failure).getStatus());
    }

    @Override
    public void onCompleted() {
      end.complete(Status.OK);
    }

    @Override
    public boolean isCancelled() {
      return cancelled;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {
      onCancel = handler;
    }

    @Override
    public void setOnCloseHandler(Runnable handler) {
      onClose = handler;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {
      onReady = handler;
    }

    @Override
    public void setCompression(String compression) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}
  }
}
