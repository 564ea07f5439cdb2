package io.balsa.kv.rpc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.api.KvException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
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
   * This is the drain loop of Reactive Streams implementations. gRPC's callbacks (the client is ready or has cancelled)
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

  private final ServerCallStreamObserver<T> call;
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
      ServerCallStreamObserver<T> call,
      Scheduler reads,
      ClientId client,
      Supplier<? extends Source<T>> opener,
      MemoryBudget.Reservation memory,
      long messageBytes) {
    this.call = call;
    this.reads = reads;
    this.client = client;
    this.opener = opener;
    this.memory = memory;
    this.messageBytes = messageBytes;
  }

  /** Sends all messages of a source without a memory limit. Only for small messages. */
  public static <T> void send(
      StreamObserver<T> observer,
      Scheduler reads,
      CompletableFuture<?> precondition,
      Supplier<? extends Source<T>> opener) {
    send(
        observer,
        reads,
        ClientId.ofCaller(),
        precondition,
        opener,
        MemoryBudget.UNLIMITED.open(),
        0);
  }

  /**
   * Sends all messages of a source. Must be called before the gRPC handler returns.
   *
   * @param precondition must complete before the source is opened, for example a read barrier; if it fails, the call
   *     fails
   * @param opener opens the source on a read thread; the source is closed when the call ends
   * @param memory the memory for one message; closed when the call ends
   * @param messageBytes the expected size of a large message
   */
  public static <T> void send(
      StreamObserver<T> observer,
      Scheduler reads,
      ClientId client,
      CompletableFuture<?> precondition,
      Supplier<? extends Source<T>> opener,
      MemoryBudget.Reservation memory,
      long messageBytes) {
    StreamPump<T> pump =
        new StreamPump<>(
            (ServerCallStreamObserver<T>) observer, reads, client, opener, memory, messageBytes);
    pump.call.setOnReadyHandler(pump::signal);
    pump.call.setOnCancelHandler(pump::onCancel);
    pump.call.setOnCloseHandler(pump.memory::close);
    var unused =
        precondition.whenComplete(
            (passed, failure) -> {
              if (failure != null) {
                pump.fail(failure);
              } else {
                pump.schedule();
              }
            });
  }

  private void onCancel() {
    memory.close();
    signal();
  }

  private void signal() {
    if (signals.getAndIncrement() == 0) {
      schedule();
    }
  }

  private void schedule() {
    try {
      if (isLong) {
        // Also for a cancelled call, whose source the drain must close.
        reads.executeLong(client, this::drain);
      } else {
        reads.execute(this::drain);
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
    if (ended || call.isCancelled()) {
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
        call.onCompleted();
        return false;
      }
      call.onNext(message);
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
    var unused =
        memory
            .exchange(messageBytes)
            .thenRun(
                () -> {
                  awaitsMemory = false;
                  signal();
                });
    return false;
  }

  private void fail(Throwable failure) {
    if (!ended) {
      end();
      call.onError(GrpcErrors.of(failure));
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
