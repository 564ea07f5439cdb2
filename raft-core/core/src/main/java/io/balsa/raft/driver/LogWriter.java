package io.balsa.raft.driver;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.RaftFailpoint;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.spi.LogStore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The thread "balsa-log", the only writer of the host's log. It writes all pending batches of all groups with one
 * flush, and then sends the messages that depend on them.
 *
 * <p>Any failure stops the host. Writes are never retried: after a failed fsync, the kernel may mark pages as clean
 * although their data never reached the disk. The only exception is a full disk that the store detects before it writes
 * ({@link StorageRetry}).
 */
final class LogWriter implements Runnable {
  /** Bounded by {@link HostMemory#isLogBacklogFull}. */
  private final BlockingMailbox<Item> mailbox;

  private final LogStore store;
  private final OutboundBatch outbox;
  private final Runnable tryRunLoop;
  private final FatalErrorHandler failStop;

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
      LogStore store,
      PeerSender peerSender,
      Runnable tryRunLoop,
      FatalErrorHandler failStop,
      Supplier<NodeStoppedException> stopReason) {
    this.store = store;
    this.tryRunLoop = tryRunLoop;
    this.outbox = new OutboundBatch(peerSender);
    this.failStop = failStop;
    this.mailbox =
        new BlockingMailbox<>(
            item -> {
              if (item.done() != null) {
                item.done().completeExceptionally(stopReason.get());
              }
            });
  }

  /** Adds an item. Thread-safe, but each group must add its items in order, from one thread at a time. */
  void put(Item item) {
    mailbox.put(item);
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
    mailbox.put(new Item(new NoClient(), batch, List.of(), Optional.empty(), done));
    return done;
  }

  void stop() {
    mailbox.close();
  }

  @Override
  public void run() {
    List<Item> items = new ArrayList<>();
    try {
      while (!mailbox.isClosed()) {
        mailbox.drainTo(items, Integer.MAX_VALUE);
        if (items.isEmpty()) {
          mailbox.await(Long.MAX_VALUE);
        } else {
          process(items);
          items.clear();
        }
      }
    } catch (Throwable t) {
      failStop.fail("can't write the log", t);
      NodeStoppedException reason = new NodeStoppedException("can't write the log", t);
      items.stream()
          .flatMap(item -> Optional.ofNullable(item.done()).stream())
          .forEach(done -> done.completeExceptionally(reason));
    }
  }

  private void process(List<Item> items) {
    int from = 0;
    for (int i = 0; i < items.size(); i++) {
      // Each compaction must run before all later batches, because these may reset the log. The
      // items are therefore processed in parts, and each compaction ends a part.
      if (items.get(i).compact().isPresent() || i == items.size() - 1) {
        processBatch(items.subList(from, i + 1));
        from = i + 1;
      }
    }
  }

  private void processBatch(List<Item> items) {
    long start = System.nanoTime();
    persist(items);
    long nanos = System.nanoTime() - start;
    for (Item item : items) {
      item.afterPersist().forEach(send -> item.client().send(send, outbox));
    }
    outbox.flush();
    Failpoints.at(RaftFailpoint.LOG_AFTER_SEND);
    if (notifyClients(items, nanos)) {
      tryRunLoop.run();
    }
    for (Item item : items) {
      item.compact().ifPresent(base -> compact(item, base));
      if (item.done() != null) {
        item.done().complete(null);
      }
    }
  }

  private void persist(List<Item> items) {
    List<PersistBatch> batches = new ArrayList<>(items.size());
    items.forEach(item -> item.batch().ifPresent(batches::add));
    if (!batches.isEmpty()) {
      Failpoints.at(RaftFailpoint.LOG_BEFORE_WRITE);
      StorageRetry.run("write the log", mailbox::isClosed, () -> store.persist(batches));
      Failpoints.at(RaftFailpoint.LOG_AFTER_WRITE);
    }
  }

  private void compact(Item item, SnapshotMeta base) {
    Failpoints.at(RaftFailpoint.LOG_BEFORE_COMPACT);
    StorageRetry.run(
        "compact the log", mailbox::isClosed, () -> item.client().compact(store, base));
    Failpoints.at(RaftFailpoint.LOG_AFTER_COMPACT);
  }

  /** Returns whether any batch was written. */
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
}
