package io.balsa.raft.driver;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The serial executor "balsa-log", the only writer of the host's log. It writes all pending batches of all groups with one
 * flush, and then sends the messages that depend on them.
 *
 * <p>Any failure stops the host. Writes are never retried: after a failed fsync, the kernel may mark pages as clean
 * although their data never reached the disk. The only exception is a full disk that the store detects before it writes
 * ({@link StorageRetry}).
 */
final class LogWriter {
  private static final Duration FILE_CHECK_INTERVAL = Duration.ofSeconds(5);

  /** The items that wait to be written. Bounded by {@link HostMemory#isLogBacklogFull}. */
  private final Queue<Item> waiting = new ConcurrentLinkedQueue<>();

  /** Whether a task of the writer is scheduled, is running, or waits for disk space, so that new items needn't schedule one. */
  private final AtomicBoolean isBusy = new AtomicBoolean();

  private final RaftRuntime runtime;
  private final Lane lane;
  private final LogStore store;
  private final OutboundBatch outbox;
  private final Runnable tryRunLoop;
  private final FatalErrorHandler failStop;
  private volatile @Nullable NodeStoppedException stopReason;

  // The state of the current write. Only the log writer's own tasks access it.
  private final List<Item> items = new ArrayList<>();
  private final StorageRetry retry = new StorageRetry();

  /** Receives the outcome of a write. Called on the log writer thread. */
  interface Client {
    /** Called when the batch and all earlier batches are durable. */
    void onDurable(PersistBatch batch);

    /**
     * Called once per write with the group's last batch and the duration of the write and its flush. The writer runs the
     * event loop afterwards.
     */
    void onPersisted(PersistBatch newest, long nanos);

    /** Adds the messages that {@code send} describes to the outbox. */
    void send(Send send, OutboundBatch outbox);

    void compact(LogStore store, SnapshotMeta base);
  }

  /**
   * One group's part of a write. The components after {@code client} are optional, and are processed in the order of
   * their declaration.
   *
   * @param afterPersist messages to send when {@code batch} and all earlier batches are durable
   * @param done completes when all other components have been processed
   */
  record Item(
      Client client,
      Optional<PersistBatch> batch,
      List<Send> afterPersist,
      Optional<SnapshotMeta> compact,
      @Nullable CompletableFuture<Void> done) {}

  LogWriter(
      RaftRuntime runtime,
      LogStore store,
      PeerSender peerSender,
      Runnable tryRunLoop,
      FatalErrorHandler failStop) {
    this.runtime = runtime;
    this.lane = runtime.lane("balsa-log");
    this.store = store;
    this.tryRunLoop = tryRunLoop;
    this.outbox = new OutboundBatch(peerSender);
    this.failStop = failStop;
  }

  /**
   * Starts to check the log's files periodically, so that even an idle host notices their deletion. Called once, after the
   * recovery.
   */
  void startFileChecks() {
    lane.repeat(FILE_CHECK_INTERVAL, () -> run(store::checkFiles));
  }

  /** Adds an item. Thread-safe, but each group must add its items in order, from one thread at a time. */
  void put(Item item) {
    waiting.add(item);
    wake();
  }

  /** Writes a batch for a group that isn't running yet. Thread-safe. */
  CompletableFuture<Void> write(PersistBatch batch) {
    return put(Optional.of(batch));
  }

  /** Returns a future that completes when all earlier items are done. Thread-safe. */
  CompletableFuture<Void> barrier() {
    return put(Optional.empty());
  }

  private CompletableFuture<Void> put(Optional<PersistBatch> batch) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    put(new Item(new NoClient(), batch, List.of(), Optional.empty(), done));
    return done;
  }

  boolean ownsCurrentThread() {
    return lane.isCurrent();
  }

  /** Discards all items, including future ones. The future completes when the store is no longer in use. */
  CompletableFuture<Void> stop(NodeStoppedException reason) {
    stopReason = reason;
    wake();
    return lane.shutdown().thenRun(() -> items.forEach(item -> discard(item, reason)));
  }

  private static void discard(Item item, NodeStoppedException reason) {
    if (item.done() != null) {
      item.done().completeExceptionally(reason);
    }
  }

  private void wake() {
    NodeStoppedException reason = stopReason;
    if (reason != null) {
      for (Item item = waiting.poll(); item != null; item = waiting.poll()) {
        discard(item, reason);
      }
    } else if (!isBusy.get() && !waiting.isEmpty() && isBusy.compareAndSet(false, true)) {
      lane.execute(() -> run(this::writeWaiting));
    }
  }

  private void run(Runnable step) {
    try {
      step.run();
    } catch (Throwable t) {
      failStop.fail("can't write the log", t);
    }
  }

  private void writeWaiting() {
    for (Item item = waiting.poll(); item != null; item = waiting.poll()) {
      items.add(item);
      if (item.compact().isPresent()) {
        break; // A compaction must run before all later batches, because these may reset the log.
      }
    }
    if (stopReason == null) { // Otherwise, some items may have been discarded.
      persist(runtime.nanoTime());
    }
  }

  private void persist(long startedAt) {
    List<PersistBatch> batches = new ArrayList<>(items.size());
    items.forEach(item -> item.batch().ifPresent(batches::add));
    if (!batches.isEmpty()) {
      Failpoints.at(RaftFailpoint.LOG_BEFORE_WRITE);
      if (!attempt("write the log", () -> store.persist(batches), () -> persist(startedAt))) {
        return;
      }
      Failpoints.at(RaftFailpoint.LOG_AFTER_WRITE);
    }
    // Measures the write's duration in a separate task, because simulated time passes only between
    // tasks.
    lane.execute(() -> run(() -> onDurable(runtime.nanoTime() - startedAt)));
  }

  private void onDurable(long nanos) {
    for (Item item : items) {
      item.afterPersist().forEach(send -> item.client().send(send, outbox));
    }
    outbox.flush();
    Failpoints.at(RaftFailpoint.LOG_AFTER_SEND);
    if (notifyClients(items, nanos)) {
      tryRunLoop.run();
    }
    finish();
  }

  /**
   * Runs the compaction of the current write, if any, and completes the items' futures. A retry after a full disk is safe,
   * because only the last item can contain a compaction.
   */
  private void finish() {
    for (Item item : items) {
      if (item.compact().isPresent()) {
        Failpoints.at(RaftFailpoint.LOG_BEFORE_COMPACT);
        Runnable compaction = () -> item.client().compact(store, item.compact().get());
        if (!attempt("compact the log", compaction, this::finish)) {
          return;
        }
        Failpoints.at(RaftFailpoint.LOG_AFTER_COMPACT);
      }
      if (item.done() != null) {
        item.done().complete(null);
      }
    }
    items.clear();
    isBusy.set(false);
    wake();
  }

  /** Calls the store. If the disk is full, returns false, and runs {@code again} after a pause. */
  private boolean attempt(String what, Runnable call, Runnable again) {
    try {
      call.run();
      retry.onSuccess();
      return true;
    } catch (StorageException.Retryable e) {
      lane.schedule(retry.onFailure(what, e), () -> run(again));
      return false;
    }
  }

  /** Tells the groups that their batches are durable. Returns whether any batch was written. */
  private static boolean notifyClients(List<Item> items, long nanos) {
    Map<Client, PersistBatch> newest = new LinkedHashMap<>();
    for (Item item : items) {
      if (item.batch().isPresent()) {
        item.client().onDurable(item.batch().get());
        newest.put(item.client(), item.batch().get());
      }
    }
    newest.forEach((client, batch) -> client.onPersisted(batch, nanos));
    return !newest.isEmpty();
  }

  /** Used for writes that belong to no running group. */
  private static final class NoClient implements Client {
    @Override
    public void onDurable(PersistBatch batch) {}

    @Override
    public void onPersisted(PersistBatch newest, long nanos) {}

    @Override
    public void send(Send send, OutboundBatch outbox) {
      throw new AssertionError("unexpected send: " + send);
    }

    @Override
    public void compact(LogStore store, SnapshotMeta base) {
      throw new AssertionError("unexpected compaction through " + base);
    }
  }

  /** Returns whether a write waits for disk space. Thread-safe. */
  boolean isDiskFull() {
    return retry.isFailing();
  }
}
