package io.balsa.kv.rpc;

import io.balsa.kv.api.KvException;
import io.balsa.kv.model.ResponseTooLargeException;
import io.balsa.kv.model.ResultMemory;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The memory for a response, which is reserved until the socket has accepted the response. The size of the
 * response is unknown before the read. If the read needs more memory than is free in the {@link MemoryBudget}, it is
 * aborted and repeated after more memory has been reserved. A read that turns out to be long is also aborted and repeated,
 * if it has to wait for its turn among the {@link LongReads}. Used by one thread at a time.
 */
public final class ResponseMemory implements ResultMemory {
  /** Smaller responses aren't counted, because they need no more memory than the call itself. */
  private static final long UNCOUNTED_BYTES = 4096;

  /**
   * A read that visits more rows is long. It takes at least about a millisecond. Large values count as several rows.
   */
  private static final int SHORT_READ_ROWS = 1_000;

  /** Reading a value of this size takes about as long as visiting a row. */
  private static final int ROW_VALUE_BYTES = 512;

  /** The factor by which the reservation grows with each attempt. */
  private static final int GROWTH = 4;

  private static final Context.Key<Shared> SHARED = Context.key("response memory");

  private final MemoryBudget budget;
  private final boolean isShared;
  private final int copies;

  /** The memory that the current read needs so far. */
  private long needed;

  /** The size of the reservation. */
  private long reserved;

  /** The rows that the current read has visited, with large values as several rows. */
  private long rows;

  private long rowsAtNextCheck = SHORT_READ_ROWS;

  /** Called when the current read turns out to be long. */
  private Runnable onLong = () -> {};

  // The client can cancel the call while a read is running. Whichever of the two fields is set
  // second, the thread that sets it closes the reservation. Small responses need no reservation.
  private volatile MemoryBudget.@Nullable Reservation reservation;
  private volatile boolean isReleased;

  /** A reservation for one or several copies of a response. Its owner releases it, not this class. */
  private record Shared(MemoryBudget.Reservation reservation, int copies) {}

  /** Thrown to abort a read that needs more memory than is available. */
  private static final class ShortageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ShortageException() {
      super("not enough response memory", null, false, false);
    }
  }

  /** Thrown to abort a long read that has to wait for its turn. */
  private static final class LongReadException extends RuntimeException {
    private static final long serialVersionUID = 1;

    LongReadException() {
      super("long read", null, false, false);
    }
  }

  private ResponseMemory(MemoryBudget budget, @Nullable Shared shared) {
    this.budget = budget;
    this.isShared = shared != null;
    this.reservation = shared == null ? null : shared.reservation();
    this.copies = shared == null ? 1 : shared.copies();
  }

  /** Creates the memory for the response of the current gRPC call. The response must be sent with {@link #reply}. */
  public static ResponseMemory ofCall(MemoryBudget budget) {
    return new ResponseMemory(budget, SHARED.get());
  }

  /** Creates the memory for a response that is sent in several messages. The caller must close the reservation. */
  public static ResponseMemory ofStream(MemoryBudget budget, MemoryBudget.Reservation reservation) {
    return new ResponseMemory(budget, new Shared(reservation, 1));
  }

  /** Returns a context in which calls use this reservation. The caller must close the reservation. */
  public static Context share(MemoryBudget.Reservation reservation, int copies) {
    return Context.current().withValue(SHARED, new Shared(reservation, copies));
  }

  /**
   * Reserves memory for a large response in steps, because all calls share the lock of the budget. Memory for a small
   * response is reserved when the response is complete.
   */
  @Override
  public void reserve(long bytes) {
    needed += copies * bytes;
    if (needed <= Math.max(reserved, MemoryBudget.SMALL_BYTES)) {
      return;
    }
    if (needed > budget.bytesMax()) {
      throw new ResponseTooLargeException(budget.bytesMax() / copies);
    }
    if (!tryExtend(Math.min(needed + needed / 4, budget.bytesMax())) && !tryExtend(needed)) {
      throw new ShortageException();
    }
  }

  @Override
  public void onRow() {
    visit(1);
  }

  @Override
  public void onValue(int bytes) {
    visit(bytes / ROW_VALUE_BYTES);
  }

  private void visit(int count) {
    rows += count;
    if (rows >= rowsAtNextCheck) {
      rowsAtNextCheck = rows + SHORT_READ_ROWS;
      onLong.run();
      if (isReleased) {
        throw new CancellationException("the client has cancelled the call");
      }
    }
  }

  private boolean tryExtend(long total) {
    boolean isExtended = reservation().tryExtend(total);
    if (isExtended) {
      reserved = total;
    }
    return isExtended;
  }

  /** Adjusts the reservation to the size of the complete response. */
  private void settle() {
    if (reserved > needed) {
      reservation().set(needed);
      reserved = needed;
    } else if (needed > UNCOUNTED_BYTES && needed > reserved && !tryExtend(needed)) {
      throw new ShortageException();
    }
    budget.recordSize(needed);
  }

  /**
   * Completes the future with the result or failure of a read, which may be executed several times.
   *
   * @param executor runs each attempt, for example the event loop for a read of a single key
   */
  public <T> void read(
      Executor executor, CompletableFuture<T> answer, Function<ResultMemory, T> read) {
    new Attempts<>(executor, null, answer, read).next();
  }

  /**
   * Like {@link #read(Executor, CompletableFuture, Function)}, for a read that may be long. A long read waits until other
   * clients have had their turn.
   */
  public <T> void read(
      ReadPool pool, ClientId client, CompletableFuture<T> answer, Function<ResultMemory, T> read) {
    new Attempts<>(pool, new Turns(pool.longReads(), client), answer, read).next();
  }

  /** The long reads of one client. */
  private record Turns(LongReads reads, ClientId client) {}

  /** A read that is repeated until it has enough memory and time for its result. */
  private final class Attempts<T> implements LongReads.Read {
    private final Executor executor;

    /** Executes long reads; null if {@link #executor} also executes them. */
    private final @Nullable Turns turns;

    private final CompletableFuture<T> answer;
    private final Function<ResultMemory, T> read;
    private boolean isLong;

    /** Whether the current attempt began as a short read and counts as a running long read. */
    private boolean hasTurn;

    Attempts(
        Executor executor,
        @Nullable Turns turns,
        CompletableFuture<T> answer,
        Function<ResultMemory, T> read) {
      this.executor = executor;
      this.turns = turns;
      this.answer = answer;
      this.read = read;
    }

    void next() {
      try {
        if (isLong && turns != null) {
          turns.reads().add(turns.client(), this);
        } else {
          executor.execute(this);
        }
      } catch (KvException | RejectedExecutionException rejected) {
        answer.completeExceptionally(rejected);
      }
    }

    @Override
    public boolean isCancelled() {
      return answer.isDone();
    }

    @Override
    public void run() {
      if (isCancelled()) {
        return;
      }
      T result;
      try {
        needed = 0;
        rows = 0;
        rowsAtNextCheck = SHORT_READ_ROWS;
        onLong = turns == null || isLong ? () -> {} : () -> continueOrAbort(turns.reads());
        result = read.apply(ResponseMemory.this);
        settle();
      } catch (LongReadException e) {
        next();
        return;
      } catch (ShortageException e) {
        endTurn();
        awaitMore();
        return;
      } catch (RuntimeException | Error e) {
        // Errors are caught, too, because the future would otherwise never complete.
        endTurn();
        answer.completeExceptionally(e);
        return;
      }
      endTurn();
      answer.complete(result);
    }

    /** Continues the read if no other long read has to wait because of it. */
    private void continueOrAbort(LongReads reads) {
      if (isLong) {
        return;
      }
      isLong = true;
      hasTurn = reads.tryBegin();
      if (!hasTurn) {
        throw new LongReadException();
      }
    }

    private void endTurn() {
      if (hasTurn && turns != null) {
        hasTurn = false;
        turns.reads().end();
      }
    }

    private void awaitMore() {
      // Clients that read at the same time often read the same keys.
      reserved =
          needed <= MemoryBudget.SMALL_BYTES
              ? MemoryBudget.SMALL_BYTES
              : Math.min(Math.max(GROWTH * needed, budget.recentSize()), budget.bytesMax());
      var unused = reservation().exchange(reserved).thenRun(this::next);
    }
  }

  /** Counts a response that was created without a reservation. */
  public void count(long bytes) {
    if (bytes > UNCOUNTED_BYTES) {
      reservation().set(copies * bytes);
    }
  }

  private MemoryBudget.Reservation reservation() {
    MemoryBudget.Reservation current = reservation;
    if (current == null) {
      current = budget.open();
      reservation = current;
      if (isReleased) {
        current.close();
      }
    }
    return current;
  }

  private void release() {
    isReleased = true;
    MemoryBudget.Reservation current = reservation;
    if (current != null) {
      current.close();
    }
  }

  /**
   * Sends the response like {@link UnaryReply#send}, and releases the memory when the call has ended: after the socket
   * has accepted the whole response, or after the client has cancelled the call.
   */
  public <T> void reply(StreamObserver<T> observer, CompletableFuture<T> answer) {
    if (isShared) {
      UnaryReply.send(observer, answer);
    } else {
      UnaryReply.send(observer, answer, this::release);
    }
  }
}
