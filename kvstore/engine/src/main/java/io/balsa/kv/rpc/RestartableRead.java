package io.balsa.kv.rpc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.ResultMemory;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A read whose cost is unknown before it runs. It starts as a short read. If it has to wait, for memory or for its turn
 * among the long reads, it is aborted and starts again later, so that it holds neither a thread nor a view of the state
 * meanwhile. Used by one thread at a time.
 */
final class RestartableRead<T> implements Scheduler.LongRead, ResultMemory {
  /** The cost of visiting a row, in bytes: a visit takes about as long as reading a value of this size. */
  private static final int ROW_BYTES = 512;

  /** The cost in bytes above which a read counts as long. Such a read takes at least about a millisecond. */
  private static final int SHORT_READ_BYTES = 1_000 * ROW_BYTES;

  private final Executor shortReads;
  private final @Nullable Owner owner;
  private final ResponseMemory memory;
  private final CompletableFuture<T> answer;
  private final Function<ResultMemory, T> query;

  /** The cost of the current attempt. */
  private long bytes;

  private boolean isLong;

  /** Whether the current attempt began as a short read, and has since taken one of the scheduler's slots for long reads. */
  private boolean hasTurn;

  /** The client that is charged for a long read, and the scheduler at which it waits. */
  record Owner(Scheduler scheduler, ClientId client) {}

  /** Aborts an attempt. */
  private static final class MustWaitException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final boolean isForMemory;

    MustWaitException(boolean isForMemory) {
      super("the read must wait", null, false, false);
      this.isForMemory = isForMemory;
    }
  }

  /** @param owner null if the read never counts as long */
  RestartableRead(
      Executor shortReads,
      @Nullable Owner owner,
      ResponseMemory memory,
      CompletableFuture<T> answer,
      Function<ResultMemory, T> query) {
    this.shortReads = shortReads;
    this.owner = owner;
    this.memory = memory;
    this.answer = answer;
    this.query = query;
  }

  void start() {
    try {
      if (isLong && owner != null) {
        owner.scheduler().executeLong(owner.client(), this);
      } else {
        shortReads.execute(memory.untilReleased(this::read));
      }
    } catch (KvException | RejectedExecutionException rejected) {
      answer.completeExceptionally(rejected);
    }
  }

  @Override
  public boolean isCancelled() {
    return answer.isDone() || memory.isReleased();
  }

  @Override
  @CanIgnoreReturnValue
  public long read() {
    if (isCancelled()) {
      return 0;
    }
    Runnable next = attempt();
    long cost = bytes;
    if (hasTurn && owner != null) {
      hasTurn = false;
      owner.scheduler().endTurn(owner.client(), cost);
    }
    next.run(); // Last, because another thread may begin the next attempt at once.
    return cost;
  }

  /** Runs the query, and returns the action that answers the client or starts the next attempt. */
  private Runnable attempt() {
    bytes = 0;
    memory.restart();
    try {
      T result = query.apply(this);
      return memory.trySettle() ? () -> answer.complete(result) : this::awaitMemory;
    } catch (MustWaitException e) {
      return e.isForMemory ? this::awaitMemory : this::start;
    } catch (RuntimeException | Error e) { // After errors, too, the future must complete.
      return () -> answer.completeExceptionally(e);
    }
  }

  private void awaitMemory() {
    var _ = memory.awaitMore().thenRun(this::start);
  }

  @Override
  public void reserve(long moreBytes) {
    if (!memory.tryReserve(moreBytes)) {
      throw new MustWaitException(/* isForMemory= */ true);
    }
  }

  @Override
  public void onRow() {
    onValue(ROW_BYTES);
  }

  @Override
  public void onValue(int valueBytes) {
    bytes += valueBytes;
    if (bytes < SHORT_READ_BYTES) {
      return;
    }
    if (memory.isReleased()) {
      throw new CancellationException("the client has cancelled the call");
    }
    if (!isLong && owner != null) {
      isLong = true;
      hasTurn = owner.scheduler().tryBeginTurn();
      if (!hasTurn) {
        throw new MustWaitException(/* isForMemory= */ false);
      }
    }
  }
}
