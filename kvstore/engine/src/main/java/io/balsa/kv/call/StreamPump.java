package io.balsa.kv.call;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.api.KvException;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.Scheduler;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams messages from a source to a client, with back-pressure. Reads the source on the {@link Scheduler}, and only
 * while the transport accepts messages. Therefore a slow client never blocks a thread. Long streams alternate between
 * clients, like other long reads.
 */
public final class StreamPump<T> {
  /*
   * This is the drain loop of Reactive Streams implementations. The call's events (the client is ready or has cancelled)
   * increment a counter of signals, and the callback that increments it from 0 schedules a drain. When a drain ends, it
   * subtracts the signals counted at its start, and schedules another drain if any are left. Therefore no signal is
   * lost and drains never overlap. The counter starts at 1, so that callbacks schedule nothing until the precondition
   * has completed. After the call has ended, the counter never returns to 0, which prevents further drains.
   */

  private static final Logger LOG = LoggerFactory.getLogger(StreamPump.class);

  /**
   * The maximum number of messages per drain. The limit prevents long streams from delaying other reads in the pool.
   */
  private static final int MESSAGES_PER_DRAIN = 16;

  private final StreamCall<T> call;
  private final Scheduler reads;
  private final ClientId client;
  private final Supplier<? extends Source<T>> opener;
  private final MemoryBudget.Reservation memory;
  private final long messageBytes;
  private final AtomicInteger signals = new AtomicInteger(1);

  /** Whether memory for the next message was requested, but isn't available yet. */
  private volatile boolean awaitsMemory;

  /** Whether the next drain is a long read. Written by the drain that is running. */
  private volatile boolean isLong;

  // The following fields are used only by the drain that is running.
  private @Nullable Source<T> source;
  private boolean ended;
  private int drainedMessages;

  /** A source of messages. Used by one thread at a time. */
  public interface Source<T> extends AutoCloseable {
    /** Returns the next message, or null at the end. May block on disk I/O. */
    @Nullable T next() throws IOException;

    /** Whether reading the next message takes so long that the client must wait for its turn among other clients. */
    default boolean isLong() {
      return false;
    }

    @Override
    void close();
  }

  private StreamPump(
      StreamCall<T> call,
      Scheduler reads,
      Supplier<? extends Source<T>> opener,
      long messageBytes) {
    this.call = call;
    this.reads = reads;
    this.client = call.client();
    this.opener = opener;
    this.memory = call.memory().reservation();
    this.messageBytes = messageBytes;
  }

  /**
   * Sends all messages of a source.
   *
   * @param precondition must complete before the source is opened, for example a read barrier; if it fails, the call
   *     fails
   * @param opener opens the source on a read thread; the source is closed when the call ends
   * @param messageBytes the memory to reserve for a message; 0 if messages are small or already counted
   */
  public static <T> void send(
      StreamCall<T> call,
      Scheduler reads,
      CompletableFuture<?> precondition,
      Supplier<? extends Source<T>> opener,
      long messageBytes) {
    StreamPump<T> pump = new StreamPump<>(call, reads, opener, messageBytes);
    call.onReady(pump::signal);
    call.onEnd(pump::signal);
    var _ =
        precondition.whenComplete((passed, failure) -> {
          if (failure != null) {
            pump.fail(failure);
          } else {
            pump.schedule();
          }
        });
  }

  private void signal() {
    if (signals.getAndIncrement() == 0) {
      schedule();
    }
  }

  private void schedule() {
    try {
      if (isLong) {
        // Run the drain even if the call was cancelled, because the drain must close the source.
        reads.executeLong(client, this::drain);
      } else {
        reads.execute(source == null ? call.memory().untilReleased(this::drain) : this::drain);
      }
    } catch (KvException rejected) {
      fail(rejected);
    }
  }

  /** Sends messages until the client isn't ready or the limit is reached. Returns their estimated size. */
  @CanIgnoreReturnValue
  private long drain() {
    drainedMessages = 0;
    int seen = signals.get();
    boolean isClientReady;
    try {
      isClientReady = sendWhileReady();
    } catch (IOException | RuntimeException | Error e) {
      fail(e);
      return 0;
    }
    long bytes = drainedMessages * messageBytes;
    if (!ended && (isClientReady || signals.addAndGet(-seen) != 0)) {
      schedule();
    }
    return bytes;
  }

  /** Sends messages while the client is ready. Returns false if it isn't ready, and true if another drain must follow. */
  private boolean sendWhileReady() throws IOException {
    if (ended || call.isClosed()) {
      end();
      return false;
    }
    if (source == null) {
      source = opener.get();
    }
    for (int i = 0; i < MESSAGES_PER_DRAIN; i++) {
      if (source.isLong() && !isLong) {
        isLong = true;
        return true;
      }
      if (!call.isReady() || !reserveMessage()) {
        return false;
      }
      T message = source.next();
      if (message == null) {
        end();
        call.complete();
        return false;
      }
      call.send(message);
      drainedMessages++;
    }
    return true;
  }

  /** Reserves memory for the next message. If too little is free, returns false and schedules a drain for later. */
  private boolean reserveMessage() {
    if (awaitsMemory) {
      return false;
    }
    if (memory.tryExtend(messageBytes)) {
      return true;
    }
    awaitsMemory = true;
    var _ =
        memory
            .exchange(messageBytes)
            .thenRun(() -> {
              awaitsMemory = false;
              signal();
            });
    return false;
  }

  private void fail(Throwable failure) {
    if (!ended) {
      end();
      call.fail(failure);
    }
  }

  private void end() {
    ended = true;
    Source<T> last = source;
    source = null;
    if (last == null) {
      return;
    }
    try {
      last.close();
    } catch (RuntimeException e) {
      LOG.warn("failed to close the source of a response stream; files or memory may leak", e);
    }
  }
}
