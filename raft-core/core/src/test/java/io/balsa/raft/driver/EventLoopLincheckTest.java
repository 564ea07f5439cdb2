package io.balsa.raft.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.spi.RaftRuntime;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lincheck interleaves the threads that add items to an event loop, run it, wake it and stop it. */
@Tag("long")
public final class EventLoopLincheckTest {
  private static final NodeStoppedException STOPPED = new NodeStoppedException("stopped");

  /** The wake-ups and timers that no thread has run yet. */
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  private final Object runtime =
      Proxy.newProxyInstance(
          getClass().getClassLoader(),
          new Class<?>[] {RaftRuntime.class, RaftRuntime.Lane.class},
          this::onRuntimeCall);
  private final EventLoop loop =
      new EventLoop(1 << 20, () -> STOPPED, (RaftRuntime) runtime, new Handler(), tasks::add);
  private final AtomicInteger unhandledItems = new AtomicInteger();

  private volatile long now;
  private volatile long deadline = Long.MAX_VALUE;
  private volatile boolean isRunning;
  private volatile @Nullable Throwable failure;
  private volatile @Nullable CompletableFuture<Void> ended;

  @Test
  void oneThreadRunsTheLoopAndNoItemOrDeadlineIsMissed() {
    new ModelCheckingOptions()
        .actorsBefore(1)
        .actorsPerThread(2)
        .actorsAfter(0)
        .iterations(30)
        .invocationsPerIteration(200)
        .check(getClass());
  }

  @Operation
  public void propose() {
    loop.inbox().put(newItem());
  }

  @Operation
  public void receive() {
    loop.inbox().putQuietly(newItem());
    loop.tryRun();
  }

  @Operation
  public void runTask() {
    Runnable task = tasks.poll();
    if (task != null) {
      task.run();
    }
  }

  @Operation(runOnce = true)
  public void stop() {
    ended = loop.stop();
  }

  @Validate
  public void nothingIsLeftAfterTheLastTask() {
    while (!tasks.isEmpty()) {
      runTask();
    }
    assertNull(failure);
    assertEquals(0, unhandledItems.get(), "unhandled items");
    assertTrue(ended == null || ended.isDone(), "a stopped loop ends");
    assertTrue(ended != null || deadline == Long.MAX_VALUE, "the deadline is met");
  }

  private InboxItem newItem() {
    unhandledItems.incrementAndGet();
    return new InboxItem() {
      @Override
      public void onLoop(HostEventHandler handler) {}

      @Override
      public void onDiscard(NodeStoppedException reason) {
        unhandledItems.decrementAndGet();
      }
    };
  }

  /** A runtime whose tasks wait for {@link #runTask}. Time advances when a timer runs. */
  private @Nullable Object onRuntimeCall(Object proxy, Method method, Object[] arguments) {
    return switch (method.getName()) {
      case "lane" -> proxy;
      case "nanoTime" -> now;
      case "execute" -> tasks.add((Runnable) arguments[0]);
      case "schedule" -> schedule((Runnable) arguments[1]);
      case "equals" -> proxy == arguments[0];
      case "hashCode" -> 0;
      default -> null;
    };
  }

  private RaftRuntime.Timer schedule(Runnable task) {
    Runnable expiry =
        () -> {
          now = 1;
          task.run();
        };
    tasks.add(expiry);
    return () -> tasks.remove(expiry);
  }

  private final class Handler implements EventLoop.Handler {
    @Override
    public void run(List<InboxItem> items) {
      assertFalse(isRunning, "two iterations overlap");
      isRunning = true;
      unhandledItems.addAndGet(-items.size());
      deadline = now == 0 ? 1 : Long.MAX_VALUE;
      assertFalse(ended != null && ended.isDone(), "an iteration follows the end");
      isRunning = false;
    }

    @Override
    public long nextDeadline() {
      return deadline;
    }

    @Override
    public void fail(List<InboxItem> items, Throwable cause) {
      failure = cause;
    }
  }
}
