package io.balsa.kv.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import com.google.protobuf.Int32Value;
import io.balsa.kv.api.KvError;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.ResponseMemory;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.raft.runtime.ThreadRuntime;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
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
  private final MemoryBudget budget = new MemoryBudget(1 << 20);
  private final TestMember member = new TestMember(budget);
  private final Queue<StreamCall<Int32Value>> opened = new ArrayDeque<>();
  private final ScriptedClient call = new ScriptedClient(member.dispatcher, Rpc.SNAPSHOT);

  StreamPumpTest() {
    member.handlers.<Empty, Int32Value>stream(
        Rpc.SNAPSHOT, (request, stream) -> opened.add(stream));
  }

  private StreamCall<Int32Value> open(ScriptedClient client) {
    client.sendOnly(Empty.getDefaultInstance());
    return opened.remove();
  }

  @AfterEach
  void close() {
    reads.close();
    runtime.close();
  }

  @Test
  void messagesAreSentInOrder() throws Exception {
    Numbers numbers = new Numbers(1000);
    call.ready = true;
    StreamPump.send(open(call), reads, CompletableFuture.completedFuture(1), () -> numbers, 0);
    for (int i = 0; i < 1000; i++) {
      assertThat(call.sent.take()).isEqualTo(Int32Value.of(i));
    }
    assertThat(call.end.get(30, TimeUnit.SECONDS)).isEqualTo(CallStatus.OK);
    assertThat(numbers.closed.get(30, TimeUnit.SECONDS)).isEqualTo(1);
  }

  @Test
  void sourceIsReadOnlyWhileTheClientIsReady() throws Exception {
    Numbers numbers = new Numbers(10);
    call.readyFor.set(3);
    StreamPump.send(open(call), reads, CompletableFuture.completedFuture(1), () -> numbers, 0);
    for (int i = 0; i < 3; i++) {
      assertThat(call.sent.take()).isEqualTo(Int32Value.of(i));
    }
    call.readyFor.set(1);
    call.events.onReady();
    assertThat(call.sent.take()).isEqualTo(Int32Value.of(3));
    assertThat(numbers.read.get()).isEqualTo(4);
    call.ready = true;
    call.events.onReady();
    assertThat(call.end.get(30, TimeUnit.SECONDS)).isEqualTo(CallStatus.OK);
    assertThat(call.sent).hasSize(6);
    assertThat(call.sentTooSoon.get()).isZero();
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
          public @Nullable Int32Value next() {
            if (isLong()) {
              end.join();
            }
            return super.next();
          }
        };
    call.ready = true;
    try (Scheduler pool = Scheduler.ofThreads(runtime, "test", 1)) {
      StreamPump.send(open(call), pool, CompletableFuture.completedFuture(1), () -> numbers, 0);
      assertThat(call.sent.take()).isEqualTo(Int32Value.of(0));
      assertThat(call.sent.take()).isEqualTo(Int32Value.of(1));
      CompletableFuture<Integer> shortRead = new CompletableFuture<>();
      pool.read(new ResponseMemory(MemoryBudget.UNLIMITED, 1), shortRead, () -> 7);
      assertThat(shortRead.get(30, TimeUnit.SECONDS)).isEqualTo(7);
      end.complete(null);
      assertThat(call.end.get(30, TimeUnit.SECONDS)).isEqualTo(CallStatus.OK);
    }
    assertThat(call.sent).hasSize(8);
  }

  @Test
  void sourceIsReadWhenMemoryIsAvailable() throws Exception {
    MemoryBudget.Reservation other = budget.open();
    assertThat(other.tryExtend(1 << 19)).isTrue();
    Numbers numbers = new Numbers(3);
    call.ready = true;
    StreamPump.send(
        open(call), reads, CompletableFuture.completedFuture(1), () -> numbers, 1 << 19);

    while (budget.waiting() == 0) {
      Thread.onSpinWait();
    }
    assertThat(numbers.read.get()).isZero();
    other.close();
    assertThat(call.end.get(30, TimeUnit.SECONDS)).isEqualTo(CallStatus.OK);
    assertThat(call.sent).hasSize(3);
    assertThat(budget.used()).isEqualTo(1 << 19);
    call.events.onEnd();
    assertThat(budget.used()).isZero();
  }

  @Test
  void cancellationClosesTheSource() throws Exception {
    Numbers numbers = new Numbers(10);
    call.readyFor.set(1);
    StreamPump.send(open(call), reads, CompletableFuture.completedFuture(1), () -> numbers, 0);
    assertThat(call.sent.take()).isEqualTo(Int32Value.of(0));
    call.events.onEnd();
    assertThat(numbers.closed.get(30, TimeUnit.SECONDS)).isEqualTo(1);
    call.events.onReady();
    assertThat(call.sent).isEmpty();
    assertThat(call.end).isNotDone();
  }

  @Test
  void failureOfTheSourceEndsTheCall() throws Exception {
    Numbers numbers = new Numbers(5);
    numbers.failsAt = 3;
    call.ready = true;
    StreamPump.send(open(call), reads, CompletableFuture.completedFuture(1), () -> numbers, 0);
    assertThat(call.end.get(30, TimeUnit.SECONDS).text()).isEqualTo(KvError.COMPACTED.text());
    assertThat(call.sent).hasSize(3);
    assertThat(numbers.closed.get(30, TimeUnit.SECONDS)).isEqualTo(1);
  }

  @Test
  void failureToOpenTheSourceOrOfThePreconditionEndsTheCall() throws Exception {
    call.ready = true;
    StreamPump.send(
        open(call),
        reads,
        CompletableFuture.completedFuture(1),
        () -> {
          throw KvError.TOO_MANY_REQUESTS.exception();
        },
        0);
    assertThat(call.end.get(30, TimeUnit.SECONDS).text())
        .isEqualTo(KvError.TOO_MANY_REQUESTS.text());
    ScriptedClient other = new ScriptedClient(member.dispatcher, Rpc.SNAPSHOT);
    StreamPump.send(
        open(other),
        reads,
        CompletableFuture.failedFuture(KvError.TIMEOUT.exception()),
        () -> new Numbers(1),
        0);
    assertThat(other.end.get(30, TimeUnit.SECONDS).text()).isEqualTo(KvError.TIMEOUT.text());
  }

  @Test
  void closedSchedulerEndsTheCall() throws Exception {
    Numbers numbers = new Numbers(10);
    call.readyFor.set(1);
    StreamPump.send(open(call), reads, CompletableFuture.completedFuture(1), () -> numbers, 0);
    assertThat(call.sent.take()).isEqualTo(Int32Value.of(0));
    call.notReady.take();
    reads.close();
    call.ready = true;
    // This schedules a drain, which fails because the pool is closed. If the first drain is still
    // running, that drain hits the failure instead.
    call.events.onReady();
    assertThat(call.end.get(30, TimeUnit.SECONDS).text()).isEqualTo(KvError.SERVER_STOPPED.text());
    assertThat(numbers.closed.get(30, TimeUnit.SECONDS)).isEqualTo(1);
  }

  /** A source of ascending numbers. */
  private static class Numbers implements StreamPump.Source<Int32Value> {
    private final int count;
    final AtomicInteger read = new AtomicInteger();
    private final CompletableFuture<Integer> closed = new CompletableFuture<>();
    private final AtomicInteger closings = new AtomicInteger();
    private int failsAt = -1;

    Numbers(int count) {
      this.count = count;
    }

    @Override
    public @Nullable Int32Value next() {
      int number = read.getAndIncrement();
      if (number == failsAt) {
        throw KvError.COMPACTED.exception();
      }
      return number < count ? Int32Value.of(number) : null;
    }

    @Override
    public void close() {
      closed.complete(closings.incrementAndGet());
    }
  }
}
