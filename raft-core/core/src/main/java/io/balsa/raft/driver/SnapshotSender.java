package io.balsa.raft.driver;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.RaftFailpoint;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.Send.SendSnapshot;
import io.balsa.raft.spi.DurableStateMachine;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one group's snapshots to lagging peers, one at a time per peer, on pool threads. Sends the stored snapshot if
 * it is recent enough, and otherwise captures a new one. For a durable state machine, always captures a new snapshot.
 * Thread-safe.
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
  private static final Logger log = LoggerFactory.getLogger(SnapshotSender.class);

  private final GroupContext<?> context;
  private final GroupApplier<?> applier;
  private final SnapshotTransfer.Timing timing;
  private final AtomicLong nextTransferId;
  private final Map<NodeId, SnapshotTransfer> active = new ConcurrentHashMap<>();
  private volatile boolean stopped;

  /** Creates a sender. {@code firstTransferId} must exceed all ids of previous incarnations. */
  SnapshotSender(GroupContext<?> context, GroupApplier<?> applier, long firstTransferId) {
    this.context = context;
    this.applier = applier;
    HostContext host = context.host();
    this.timing =
        new SnapshotTransfer.Timing(
            host.snapshotRate(), host.clock(), host.config().electionTimeoutNanos());
    this.nextTransferId = new AtomicLong(firstTransferId);
  }

  /** Starts a transfer unless one to the same peer is running. Aborts a running transfer whose snapshot is too old. */
  void start(SendSnapshot send) {
    GroupId group = context.group();
    SnapshotTransfer transfer =
        new SnapshotTransfer(
            context.host().peerSender(), timing, group, send, nextTransferId.getAndIncrement());
    if (stopped) {
      return;
    }
    SnapshotTransfer running = active.putIfAbsent(send.to(), transfer);
    if (running == null) {
      context.executors().snapshot(() -> run(send, transfer));
    } else {
      running.abortUnlessCovers(send.atLeast());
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

  void stop() {
    stopped = true;
    active.values().forEach(SnapshotTransfer::abort);
  }

  private void run(SendSnapshot send, SnapshotTransfer transfer) {
    Input outcome = new Input.SnapshotFailed(send.to());
    try {
      if (stopped) {
        return;
      }
      long start = System.nanoTime();
      SnapshotMeta sent = sendSnapshot(send, transfer);
      long nanos = System.nanoTime() - start;
      context.metrics().report(to -> to.onSnapshotSent(send.to(), nanos));
      Failpoints.at(RaftFailpoint.SNAPSHOT_AFTER_SENT);
      outcome = new Input.SnapshotSent(send.to(), sent);
    } catch (StorageException.Retryable e) {
      log.warn(
          "{}: can't send a snapshot to {}: out of disk space or file descriptors; retrying",
          context.group(),
          send.to(),
          e);
    } catch (StorageException e) {
      context.host().failStop().fail(context.group() + ": can't read the stored snapshot", e);
    } catch (SnapshotTransfer.AbortedException e) {
      log.info(
          "{}: aborted the snapshot transfer to {}: {}",
          context.group(),
          send.to(),
          e.getMessage());
    } catch (IOException | RuntimeException e) {
      log.warn("{}: the snapshot transfer to {} failed; retrying", context.group(), send.to(), e);
    } catch (Error e) {
      context.failStop().fail(context.group() + ": failed to send a snapshot to " + send.to(), e);
    } finally {
      active.remove(send.to(), transfer);
      context.inbox().accept(outcome);
    }
  }

  private SnapshotMeta sendSnapshot(SendSnapshot send, SnapshotTransfer transfer)
      throws IOException {
    if (send.toWitness()) {
      return sendMetadata(send, transfer);
    }
    boolean isDurable = context.stateMachine() instanceof DurableStateMachine<?>;
    Optional<SnapshotMeta> stored = isDurable ? Optional.empty() : context.snapshots().latest();
    if (stored.isPresent() && stored.get().index() >= send.atLeast()) {
      sendStored(stored.get(), transfer);
      return stored.get();
    }
    return sendCaptured(send, transfer);
  }

  /** Sends a snapshot without data, which tells a witness where its log starts. */
  private SnapshotMeta sendMetadata(SendSnapshot send, SnapshotTransfer transfer)
      throws IOException {
    SnapshotMeta meta = join(applier.lastAppliedMeta());
    checkCovers(meta, send);
    transfer.start(meta);
    chunksOf(transfer).finish();
    transfer.awaitStored();
    return meta;
  }

  private static void checkCovers(SnapshotMeta meta, SendSnapshot send) {
    if (meta.index() < send.atLeast()) {
      throw new SnapshotTransfer.AbortedException(
          "the peer needs a newer snapshot, but this node has only applied entries up to "
              + meta.last());
    }
  }

  private void sendStored(SnapshotMeta meta, SnapshotTransfer transfer) throws IOException {
    try (InputStream in = context.snapshots().open(meta)) {
      transfer.start(meta);
      ChunkStream chunks = chunksOf(transfer);
      in.transferTo(chunks);
      chunks.finish();
      transfer.awaitStored();
    }
  }

  private SnapshotMeta sendCaptured(SendSnapshot send, SnapshotTransfer transfer)
      throws IOException {
    GroupApplier.Captured captured = join(applier.capture());
    try (var snapshot = captured.snapshot()) {
      checkCovers(captured.meta(), send);
      transfer.start(captured.meta());
      ChunkStream chunks = chunksOf(transfer);
      DataOutputStream sink = new DataOutputStream(chunks);
      snapshot.writeTo(sink);
      sink.flush();
      chunks.finish();
      transfer.awaitStored();
    }
    return captured.meta();
  }

  private static <T> T join(CompletableFuture<T> captured) {
    try {
      return captured.join();
    } catch (CompletionException e) {
      throw new SnapshotTransfer.AbortedException("can't capture the state: " + e.getCause());
    }
  }

  private ChunkStream chunksOf(SnapshotTransfer transfer) {
    return new ChunkStream(context.host().config().snapshotChunkBytes(), transfer);
  }
}
