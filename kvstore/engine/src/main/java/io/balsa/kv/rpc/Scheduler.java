package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.FairQueue.Turn;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whose read is served next (decision 41). Short reads run in the order of their arrival. Long ones compete for
 * a few threads, and their responses for the {@link ListBandwidth}. Both go to the client that has used the fewest bytes.
 * Thread-safe; no method blocks.
 */
public final class Scheduler implements Executor, AutoCloseable {
  /** The maximum number of long reads of one client that wait. */
  static final int WAITING_PER_CLIENT_MAX = 1_000;

  private static final int SHORT_READS_WAITING_MAX = 16_384;

  /** The waiting time that leads to a warning. */
  private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Logger LOG = LoggerFactory.getLogger(Scheduler.class);

  private final RaftRuntime runtime;
  private final RaftRuntime.Pool shortThreads;
  private final RaftRuntime.Pool longThreads;
  private final RaftRuntime.Lane sendTimer;
  private final int runningMax;
  private final ListBandwidth bandwidth;

  // The following fields are guarded by `this`. Invariant: reads wait only while running ==
  // runningMax.
  private final FairQueue<LongRead> reads = new FairQueue<>(LongRead::isCancelled);
  private final FairQueue<Send> sends = new FairQueue<>(send -> send.granted().isDone());
  private int running;
  private boolean isSendTimerSet;
  private long readWaitNanos;
  private long sendWaitNanos;
  private long nextWarningAt;

  /** A read that may wait for a long time before it starts. */
  @FunctionalInterface
  public interface LongRead {
    /** Reads, and returns the bytes to charge to the client. */
    long read();

    /** Whether the client no longer waits for the result. A cancelled read is never started. */
    default boolean isCancelled() {
      return false;
    }
  }

  private record Send(int bytes, CompletableFuture<Void> granted) {}

  /**
   * The figures for metrics.
   *
   * @param running the number of long reads that are running
   * @param waiting the number of long reads that wait for a thread
   * @param readWait the total time that long reads have waited for a thread
   * @param sendWait the total time that long responses have waited for bandwidth
   * @param bytesPerSecond the bandwidth that long responses share while they are paced
   */
  public record Load(
      int running, int waiting, Duration readWait, Duration sendWait, double bytesPerSecond) {}

  private Scheduler(
      RaftRuntime runtime, String name, int shortMax, int longMax, long bytesPerSecondMin) {
    this.runtime = runtime;
    this.shortThreads = runtime.pool(name, shortMax);
    this.longThreads = runtime.pool(name + "-long", longMax);
    this.sendTimer = runtime.lane(name + "-send");
    this.runningMax = longMax;
    this.bandwidth = new ListBandwidth(bytesPerSecondMin, runtime::nanoTime);
  }

  /**
   * Creates the scheduler for all clients of a member. Long reads use at most half of the processors.
   *
   * @param bytesPerSecondMin the bandwidth that long responses together always receive; {@link Long#MAX_VALUE} disables pacing
   */
  public static Scheduler ofMember(RaftRuntime runtime, int processors, long bytesPerSecondMin) {
    return new Scheduler(
        runtime,
        "kv-read",
        Math.max(2, processors),
        Math.max(1, processors / 2),
        bytesPerSecondMin);
  }

  /** Creates a scheduler for work that must not occupy the clients' threads, such as backups. */
  public static Scheduler ofThreads(RaftRuntime runtime, String name, int threadsMax) {
    return new Scheduler(runtime, name, threadsMax, threadsMax, Long.MAX_VALUE);
  }

  /**
   * Runs a short read.
   *
   * @throws io.balsa.kv.api.KvException TOO_MANY_REQUESTS if the queue is full, SERVER_STOPPED after {@link #close}
   */
  @Override
  public void execute(Runnable read) {
    if (shortThreads.waiting() >= SHORT_READS_WAITING_MAX) {
      throw new LimitException(Reason.TOO_MANY_READS);
    }
    if (!shortThreads.tryExecute(read)) {
      throw KvError.SERVER_STOPPED.exception();
    }
  }

  /** Completes the future with the outcome of a short read with a small result. Drops the read if the call's memory is released. */
  public <T> void read(ResponseMemory memory, CompletableFuture<T> answer, Supplier<T> read) {
    readOn(this, memory, answer, unused -> read.get());
  }

  /**
   * Completes the future with the outcome of a read of unknown length. The read may be executed several times: it starts
   * again if it has to wait for memory, or turns out to be long and has to wait for its turn.
   */
  public <T> void read(
      ClientId client,
      ResponseMemory memory,
      CompletableFuture<T> answer,
      Function<ResultMemory, T> read) {
    new RestartableRead<>(this, new RestartableRead.Owner(this, client), memory, answer, read)
        .start();
  }

  /** Like {@link #read(ClientId, ResponseMemory, CompletableFuture, Function)}, for a read that never waits for a turn. */
  public static <T> void readOn(
      Executor executor,
      ResponseMemory memory,
      CompletableFuture<T> answer,
      Function<ResultMemory, T> read) {
    new RestartableRead<>(executor, null, memory, answer, read).start();
  }

  /**
   * Runs a long read when it is the client's turn.
   *
   * @throws io.balsa.kv.api.KvException TOO_MANY_REQUESTS if too many reads of this client wait, SERVER_STOPPED after {@link #close}
   */
  public synchronized void executeLong(ClientId client, LongRead read) {
    long now = runtime.nanoTime();
    if (running < runningMax) {
      if (!longThreads.tryExecute(() -> readFrom(new Turn<>(client, read, now)))) {
        throw KvError.SERVER_STOPPED.exception();
      }
      running++;
    } else if (reads.size(client) < WAITING_PER_CLIENT_MAX) {
      reads.add(client, read, now);
    } else {
      throw new LimitException(Reason.TOO_MANY_READS);
    }
  }

  /**
   * Takes a slot for long reads, for a read that has begun as a short one. Returns false if none is free. After true, the read
   * must call {@link #endTurn}.
   */
  synchronized boolean tryBeginTurn() {
    if (running == runningMax) {
      return false;
    }
    running++;
    return true;
  }

  void endTurn(ClientId client, long bytes) {
    Turn<LongRead> next = passTurn(client, bytes);
    if (next != null && !longThreads.tryExecute(() -> readFrom(next))) {
      readFrom(next); // Otherwise, the waiting reads would never be answered.
    }
  }

  /** Runs this read, and further ones until none waits. */
  private void readFrom(Turn<LongRead> first) {
    Turn<LongRead> turn = first;
    while (turn != null) {
      long bytes = 0;
      try {
        bytes = turn.element().read();
      } catch (RuntimeException | Error e) { // After errors, too, the turn must be passed on.
        LOG.error("a long read failed, and its client may receive no response", e);
      }
      turn = passTurn(turn.client(), bytes);
    }
  }

  /** Charges a read that has ended, and returns the one that runs in its place; null if none waits. */
  private synchronized @Nullable Turn<LongRead> passTurn(ClientId from, long bytes) {
    reads.charge(from, bytes);
    Turn<LongRead> next = reads.poll();
    if (next == null) {
      running--;
    } else {
      recordWait(next);
    }
    return next;
  }

  private void recordWait(Turn<LongRead> turn) {
    long now = runtime.nanoTime();
    long waited = now - turn.sinceNanos();
    readWaitNanos += waited;
    if (waited >= WARNING_NANOS && now >= nextWarningAt) {
      nextWarningAt = now + WARNING_INTERVAL_NANOS;
      LOG.warn(
          "a long read of {} has waited {} s for a thread; {} others are waiting{}. Slow requests in"
              + " this log show which keys they read; smaller pages or fewer lists would help",
          turn.client(),
          TimeUnit.NANOSECONDS.toSeconds(waited),
          reads.size(),
          reads
              .busiest()
              .map(client -> ", most of them (" + reads.size(client) + ") from " + client)
              .orElse(""));
    }
  }

  /**
   * Returns a future that completes when a part of a long response may be sent: at once, or on a lane that its callbacks
   * must not block. A cancelled future uses no bandwidth. After {@link #close}, it may never complete.
   */
  public synchronized CompletableFuture<Void> awaitBandwidth(ClientId client, int bytes) {
    if (!isSendTimerSet && bandwidth.delayNanos() == 0) {
      bandwidth.onSent(bytes);
      return CompletableFuture.completedFuture(null);
    }
    Send send = new Send(bytes, new CompletableFuture<>());
    sends.add(client, send, runtime.nanoTime());
    if (!isSendTimerSet) {
      isSendTimerSet = true;
      sendTimer.execute(this::grantBandwidth);
    }
    return send.granted();
  }

  private void grantBandwidth() {
    for (Send send = nextSend(); send != null; send = nextSend()) {
      send.granted().complete(null);
    }
  }

  /** Removes the next send if it is due. Otherwise, sets the timer for it, and returns null. */
  private synchronized @Nullable Send nextSend() {
    long delayNanos = bandwidth.delayNanos();
    if (delayNanos > 0) {
      sendTimer.schedule(Duration.ofNanos(delayNanos), this::grantBandwidth);
      return null;
    }
    Turn<Send> next = sends.poll();
    if (next == null) {
      isSendTimerSet = false;
      return null;
    }
    sends.charge(next.client(), next.element().bytes());
    bandwidth.onSent(next.element().bytes());
    sendWaitNanos += runtime.nanoTime() - next.sinceNanos();
    return next.element();
  }

  /** Records the nanoseconds from a proposal until its result, which determine the bandwidth of long responses. */
  public void onWrite(long nanos) {
    bandwidth.onWrite(nanos);
  }

  public synchronized Load load() {
    return new Load(
        running,
        reads.size(),
        Duration.ofNanos(readWaitNanos),
        Duration.ofNanos(sendWaitNanos),
        bandwidth.bytesPerSecond());
  }

  /** Rejects new reads. Queued reads still run. */
  @Override
  public void close() {
    shortThreads.shutdown();
    longThreads.shutdown();
    sendTimer.shutdown();
  }
}
