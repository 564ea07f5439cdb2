package io.balsa.raft.driver;

import io.balsa.raft.driver.SnapshotTransfer.AbortedException;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.Send.SendSnapshot;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.Snapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends one group's snapshots to lagging peers, one at a time per peer, in steps on a pool. Sends the stored snapshot if
 * it is recent enough, and otherwise captures a new one. A durable state machine is always captured. An interrupted
 * transfer resumes with the same capture while the log still connects to it. Thread-safe.
 */
final class SnapshotSender {
  /*
   * A transfer continues after this node has stepped down. A snapshot contains only committed entries, which remain
   * valid under any leader. The receiver tells the new leader about the transfer, and the new leader waits for it.
   *
   * The receiver acknowledges the snapshot to the leader of its current term, whose log must contain all entries that
   * the snapshot covers. The receiver's term is at least the term in which the transfer started. By Leader
   * Completeness, that leader's log therefore contains all entries that were committed in the transfer's term or
   * earlier. This node selects or captures a snapshot only while it is still the leader of the transfer's term, so the
   * snapshot covers no entry that was committed later. When this node loses leadership, onLeaderTerm aborts all
   * transfers that have no snapshot yet, before this node applies entries that another leader has committed.
   */

  private final NodeLog log;
  private final GroupContext<?> context;
  private final GroupApplier<?> applier;
  private final HostContext host;
  private final Executor pool;
  private final AtomicLong nextTransferId;
  private final Map<NodeId, SnapshotTransfer> active = new ConcurrentHashMap<>();
  private final RetainedCaptures retained;
  private volatile boolean stopped;

  /** Creates a sender. {@code firstTransferId} must exceed all ids of previous incarnations. */
  SnapshotSender(GroupContext<?> context, GroupApplier<?> applier, long firstTransferId) {
    this.log = context.host().names().log(SnapshotSender.class);
    this.context = context;
    this.applier = applier;
    this.retained = new RetainedCaptures(context);
    this.host = context.host();
    this.pool = step -> host.transfers().pool().execute(() -> context.executors().runAsBusy(step));
    this.nextTransferId = new AtomicLong(firstTransferId);
  }

  /** Starts a transfer unless one to the same peer is running. Aborts a running transfer whose snapshot is too old. */
  void start(SendSnapshot send) {
    SnapshotTransfer transfer =
        new SnapshotTransfer(host, context.group(), send, nextTransferId.getAndIncrement());
    SnapshotTransfer running = active.putIfAbsent(send.to(), transfer);
    if (running != null) {
      running.abortUnlessCovers(send.atLeast());
    } else if (!stopped && context.executors().begin()) {
      Producer producer = new Producer(send, transfer);
      host.transfers().add(transfer);
      producer.after(transfer.admission(), admitted -> producer.selectSnapshot());
    }
  }

  /** Passes a response to the running transfer. Called only on the event loop. */
  void onResponse(NodeId from, InstallSnapshotResponse response) {
    SnapshotTransfer transfer = active.get(from);
    if (transfer != null) {
      transfer.onResponse(response);
    }
  }

  /**
   * Aborts transfers of earlier terms that have no snapshot yet. Called on the event loop, before newly committed
   * entries are applied.
   *
   * @param term the current term if this node is the leader; otherwise empty
   */
  void onLeaderTerm(Optional<Long> term) {
    for (SnapshotTransfer transfer : active.values()) {
      if (term.isEmpty() || term.get() != transfer.term()) {
        transfer.abortUnlessStarted();
      }
    }
  }

  void addStatus(List<Snapshot.Transfer> all) {
    active.values().forEach(transfer -> all.add(transfer.status()));
  }

  void stop() {
    stopped = true;
    retained.stop();
    active.values().forEach(SnapshotTransfer::abort);
  }

  @FunctionalInterface
  private interface Step<T> {
    void run(T input) throws IOException;
  }

  /** Feeds one transfer with chunks. Each step ends by calling {@link #after} or {@link #end}, or with an exception. */
  private final class Producer {
    private final SendSnapshot send;
    private final SnapshotTransfer transfer;
    private InputStream content = InputStream.nullInputStream();
    private SnapshotMeta meta = SnapshotMeta.NONE;
    private long startedAt;
    private GroupApplier.@Nullable Captured capture;
    private boolean isResumed;

    Producer(SendSnapshot send, SnapshotTransfer transfer) {
      this.send = send;
      this.transfer = transfer;
    }

    <T> void after(CompletableFuture<T> input, Step<T> step) {
      var _ = input.whenCompleteAsync((value, failure) -> run(input, step), pool);
    }

    private <T> void run(CompletableFuture<T> completed, Step<T> step) {
      try {
        step.run(completed.join());
      } catch (IOException | RuntimeException | Error e) {
        Throwable cause =
            e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
        report(cause);
        boolean peerHasPart = isResumed || transfer.status().writtenBytes() > 0;
        end(new Input.SnapshotFailed(send.to()), peerHasPart && cause instanceof AbortedException);
      }
    }

    void selectSnapshot() throws IOException {
      startedAt = host.now();
      Optional<GroupApplier.Captured> earlier = retained.take(send.to());
      if (earlier.isPresent()
          && !send.toWitness()
          && earlier.get().meta().index() >= send.atLeast()) {
        isResumed = true;
        sendCaptured(earlier.get());
        return;
      }
      earlier.ifPresent(GroupApplier.Captured::close);
      boolean isDurable = context.stateMachine() instanceof DurableStateMachine<?>;
      Optional<GroupSnapshots.Opened> stored =
          isDurable || send.toWitness()
              ? Optional.empty()
              : context.snapshots().openCovering(send.atLeast());
      if (stored.isPresent()) {
        content = stored.get().content();
        pullChunk(start(stored.get().meta(), 0));
      } else {
        after(applier.capture(send.toWitness()).exceptionally(this::abort), this::sendCaptured);
      }
    }

    private GroupApplier.Captured abort(Throwable cause) {
      throw new AbortedException("can't capture the state: " + cause);
    }

    private Chunker start(SnapshotMeta selected, long sizeBytes) {
      if (selected.index() < send.atLeast()) {
        throw new AbortedException(
            "the peer needs a newer snapshot, but this node has only applied entries up to "
                + selected.last());
      }
      meta = selected;
      transfer.start(selected, sizeBytes);
      return new Chunker(host.config().snapshotChunkBytes());
    }

    private void sendCaptured(GroupApplier.Captured captured) throws IOException {
      capture = captured;
      Chunker chunker = start(captured.meta(), captured.snapshot().sizeBytes());
      Optional<InputStream> opened = captured.snapshot().open();
      if (opened.isPresent()) {
        content = opened.get();
        pullChunk(chunker);
      } else {
        chunker.split(captured.snapshot(), this::push);
      }
    }

    /** Called within {@link Snapshot#writeTo}, which can only be suspended by blocking its thread. */
    private void push(Chunker.Chunk chunk) {
      if (chunk.last()) {
        after(offer(chunk), stored -> onStored());
      } else {
        host.runtime().join(offer(chunk));
      }
    }

    private void pullChunk(Chunker chunker) throws IOException {
      Chunker.Chunk chunk;
      context.executors().snapshotWork().begin();
      try {
        chunk = chunker.read(content);
      } finally {
        context.executors().snapshotWork().end();
      }
      after(offer(chunk), chunk.last() ? stored -> onStored() : room -> pullChunk(chunker));
    }

    private CompletableFuture<Void> offer(Chunker.Chunk chunk) {
      Failpoints.at(RaftFailpoint.SNAPSHOT_BEFORE_SENT_CHUNK);
      return transfer.offer(chunk);
    }

    private void onStored() {
      long nanos = host.now() - startedAt;
      context.metrics().report(to -> to.onSnapshotSent(send.to(), nanos));
      Failpoints.at(RaftFailpoint.SNAPSHOT_AFTER_SENT);
      end(new Input.SnapshotSent(send.to(), meta), false);
    }

    private void report(Throwable failure) {
      NodeId peer = send.to();
      String group = context.name();
      if (failure instanceof StorageException.Retryable) {
        log.warn(
            "{}: can't send a snapshot to {}: out of disk space or file descriptors; retrying",
            group,
            peer,
            failure);
      } else if (failure instanceof StorageException && capture == null) {
        // A corrupt snapshot stops only its group. An I/O error affects the whole store, and stops
        // the host.
        FatalErrorHandler scope =
            failure instanceof DataCorruptionException ? context.failStop() : host.failStop();
        scope.fail(group + ": can't read the stored snapshot", failure);
      } else if (failure instanceof AbortedException) {
        log.info("{}: aborted the snapshot transfer to {}: {}", group, peer, failure.getMessage());
      } else if (failure instanceof StorageException || failure instanceof Error) {
        context.failStop().fail(group + ": failed to send a snapshot to " + peer, failure);
      } else {
        log.warn("{}: the snapshot transfer to {} failed; retrying", group, peer, failure);
      }
    }

    private void close(AutoCloseable resource) {
      try {
        resource.close();
      } catch (Exception | Error e) {
        report(e);
      }
    }

    private void end(Input outcome, boolean isResumable) {
      transfer.abort();
      close(content);
      if (capture != null && !(isResumable && retained.retain(send.to(), capture))) {
        close(capture.snapshot());
      }
      active.remove(send.to(), transfer);
      host.transfers().remove(transfer);
      context.inbox().accept(outcome);
      context.executors().end();
    }
  }
}
