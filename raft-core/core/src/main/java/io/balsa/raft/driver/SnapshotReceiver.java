package io.balsa.raft.driver;

import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.Snapshot;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives one group's snapshots, one at a time, and writes the chunks on a pool thread. Notifies the sender and the
 * core when the snapshot is durable. Used only on the event loop.
 */
final class SnapshotReceiver {
  /*
   * The first chunk reserves the right to write a snapshot (GroupSnapshots.tryReserve). The reservation is released
   * when the transfer is abandoned, when the core rejects the complete snapshot, or when the state machine has restored
   * the snapshot. After the last chunk, no other transfer can start until the reservation is released.
   *
   * A response contains the offset up to which the snapshot is written. The end of the last chunk is acknowledged only
   * after the commit, so this acknowledgement tells the sender that the whole snapshot is durable. For an empty
   * snapshot, this end is offset 0.
   *
   * The sender waits after the first chunk. Its acknowledgement lists the chunks that this node already has, in a partial
   * snapshot or in its own state, and the sender replaces these chunks by their digests. So a transfer "resumes" as a
   * new transfer, whose sender and snapshot may differ.
   *
   * Only the leader of the current term may start a transfer. The new transfer replaces an incomplete one. A transfer
   * continues even if the leader changes (see SnapshotSender), and the core tells the new leader about it. If no more
   * chunks arrive, the core stops reporting the transfer to the leader, and the leader starts a new one.
   */

  /** After this time without a chunk, the transfer is abandoned, so that it doesn't block local snapshots. */
  private static final long SILENCE_MAX_NANOS = Duration.ofMinutes(1).toNanos();

  /** The time for which new transfers are ignored after a transfer has failed because the disk is full. */
  private static final long FULL_DISK_PAUSE_NANOS = Duration.ofSeconds(10).toNanos();

  private final NodeLog log;
  private final GroupContext<?> context;
  private final GroupApplier<?> applier;
  private final SnapshotCleaner cleaner;
  private final GroupId group;
  private final HostContext host;
  private final GroupSnapshots snapshots;
  private final Consumer<Input> inbox;
  private final SerialQueue writes;

  /**
   * After this time without a chunk, the transfer is no longer reported to the leader, which may then start a new
   * transfer. The sender of the old transfer gives up after about the same time.
   */
  private final long timeoutNanos;

  private volatile @Nullable Incoming current;
  private volatile boolean stopped;

  /** The download of the oldest unfinished transfer. Accessed only by the tasks of {@code writes}. */
  private @Nullable SnapshotDownload download;

  /**
   * Whether the next transfer must download all chunks instead of reusing local ones, because a local chunk was unusable.
   * Accessed only by the tasks of {@code writes}.
   */
  private boolean distrustsLocalData;

  /** The time until which new snapshot transfers are ignored, after one has failed on a full disk. */
  private long pausedUntil;

  SnapshotReceiver(GroupContext<?> context, GroupApplier<?> applier, SnapshotCleaner cleaner) {
    this.log = context.host().names().log(SnapshotReceiver.class);
    this.context = context;
    this.applier = applier;
    this.cleaner = cleaner;
    this.group = context.group();
    this.host = context.host();
    this.snapshots = context.snapshots();
    this.inbox = context.inbox();
    this.writes = new SerialQueue(context.executors()::read, 2L * SnapshotWindow.CHUNKS_MIN);
    this.timeoutNanos = SnapshotTransfer.TIMEOUTS_MAX * host.config().electionTimeoutNanos();
  }

  /** Processes a chunk. Ignores a chunk with a higher term than the core's; the sender will resend it. */
  void onRequest(NodeId from, InstallSnapshotRequest request, long coreTerm, long nowNanos) {
    abandonFailed(nowNanos);
    if (request.term() <= coreTerm && nowNanos >= pausedUntil) {
      Incoming incoming = transferFor(from, request, coreTerm);
      if (incoming != null) {
        // Repeated chunks from a former leader don't keep its transfer alive. If that node gets no
        // responses, it keeps resending, and would block the new leader's transfer.
        if (request.term() == coreTerm || request.offset() == incoming.acceptedOffset) {
          incoming.lastChunkAt = nowNanos;
        }
        InstallSnapshotRequest next = request;
        while (next != null) {
          accept(incoming, next);
          next = incoming.early.remove(incoming.acceptedOffset);
        }
      }
    }
  }

  /** Ends the current transfer if it has failed. If the disk is full, ignores new transfers for some time. */
  private void abandonFailed(long nowNanos) {
    Incoming incoming = current;
    if (incoming != null && incoming.hasFailed) {
      current = null;
      snapshots.release();
      pausedUntil = nowNanos + (incoming.diskWasFull ? FULL_DISK_PAUSE_NANOS : 0);
    }
  }

  /** Adds the progress of the running transfer, if any. Thread-safe. */
  void addStatus(List<Snapshot.Transfer> all) {
    Incoming incoming = current;
    if (incoming != null && !incoming.committed && !stopped) {
      all.add(incoming.progress.current());
    }
  }

  /** Ends the running transfer, whose partial snapshot remains. Thread-safe. */
  void stop() {
    stopped = true;
    if (current != null) {
      writes.add(this::closeDownload);
    }
  }

  /** Returns the last index of the incoming snapshot, or 0 if no transfer is active. */
  long incomingThrough(long nowNanos) {
    Incoming incoming = current;
    if (incoming == null || incoming.reported || incoming.hasFailed) {
      return 0;
    }
    boolean isActive = nowNanos - incoming.lastChunkAt <= timeoutNanos;
    return incoming.isComplete || isActive ? incoming.meta.index() : 0;
  }

  /** Called after the complete snapshot was reported to the core. */
  void onReported() {
    if (current != null) {
      current.reported = true;
      cleaner.onStored(current.meta);
    }
  }

  /** Returns the time at which {@link #expire} must be called even if the group is idle. */
  long nextDeadline() {
    return current == null || current.isComplete
        ? Long.MAX_VALUE
        : current.lastChunkAt + SILENCE_MAX_NANOS;
  }

  /** Abandons the transfer if no chunk has arrived for {@link #SILENCE_MAX_NANOS}. */
  void expire(long nowNanos) {
    abandonFailed(nowNanos);
    Incoming silent = current;
    if (silent != null && nowNanos >= nextDeadline()) {
      log.info(
          "{}: the snapshot transfer from {} has stopped; keeping the received part for {} minutes",
          host.names().of(group),
          silent.from,
          RetainedCaptures.RETENTION.toMinutes());
      writes.add(() -> {
        closeDownload();
        snapshots.release();
      });
      current = null;
      cleaner.onInterrupted(nowNanos);
    }
  }

  private @Nullable Incoming transferFor(
      NodeId from, InstallSnapshotRequest request, long coreTerm) {
    Incoming active = current;
    if (active != null && active.from.equals(from) && request.term() <= active.term) {
      if (request.term() < active.term || request.transferId() < active.id) {
        return null; // a delayed chunk of an aborted transfer
      } else if (request.transferId() == active.id) {
        return active;
      }
    }
    if (request.offset() != 0 || request.term() < coreTerm) {
      // The start of the transfer is missing, for example after a restart of this node, or the
      // sender is no longer the leader.
      reject(from, request);
      return null;
    }
    if (active != null && !active.isComplete) {
      writes.add(this::closeDownload);
    } else if (!snapshots.tryReserve()) {
      return null; // the sender retries
    }
    Incoming started = new Incoming(from, request);
    current = started;
    return started;
  }

  private void accept(Incoming incoming, InstallSnapshotRequest request) {
    if (request.offset() != incoming.acceptedOffset || incoming.isComplete) {
      if (request.offset() > incoming.acceptedOffset && hasRoom(incoming, request)) {
        incoming.early.put(request.offset(), request);
      }
      if (incoming.committed || incoming.acceptedOffset > 0) {
        acknowledge(incoming);
      }
    } else if (hasRoom(incoming, request) && isExpected(incoming, request)) {
      incoming.acceptedOffset = request.endOffset();
      incoming.isComplete = request.last();
      writes.add(
          request.offset() == 0 ? () -> begin(incoming, request) : () -> write(incoming, request));
    }
  }

  /**
   * Returns whether there is memory for the chunk. Checks against the host's whole window, because this transfer's share of it
   * may just have shrunk. The first chunk of a transfer is refused while the write queue is full of earlier transfers' chunks.
   */
  private boolean hasRoom(Incoming incoming, InstallSnapshotRequest request) {
    return request.offset() == 0
        ? !writes.isFull()
        : request.offset() - incoming.writtenOffset < host.config().inflightBytesMax();
  }

  /**
   * Returns whether the chunk follows the protocol: only the last chunk may be empty, and no further chunk may arrive before the
   * first one is written.
   */
  private static boolean isExpected(Incoming incoming, InstallSnapshotRequest request) {
    return (request.last() || request.endOffset() > request.offset())
        && (request.offset() == 0 || incoming.writtenOffset > 0);
  }

  private void begin(Incoming incoming, InstallSnapshotRequest first) {
    if (stopped) {
      return;
    }
    host.transfers().addIncoming(group);
    download = new SnapshotDownload(context, writes, incoming.meta);
    try {
      download.prepare(first);
    } catch (RuntimeException | Error e) {
      onStoreFailure(incoming, first, e);
      return;
    }
    if (first.last() || distrustsLocalData) {
      distrustsLocalData = false;
      write(incoming, first);
    } else {
      download.index(
          applier,
          Duration.ofNanos(timeoutNanos),
          fingerprints -> {
            incoming.fingerprints = fingerprints;
            write(incoming, first);
          });
    }
  }

  private void write(Incoming incoming, InstallSnapshotRequest request) {
    if (!host.peerSender().isOpen() || download == null) {
      return;
    }
    try {
      if (!download.write(request)) {
        log.warn(
            "{}: local data doesn't match the snapshot from {}; requesting all of it",
            host.names().of(group),
            incoming.from);
        distrustsLocalData = true;
        fail(incoming, request);
        return;
      }
      if (request.last()) {
        deleteDownload();
        incoming.committed = true;
      }
      if (request.offset() > 0) {
        incoming.fingerprints = Bytes.EMPTY;
      }
      incoming.writtenOffset = request.endOffset();
      incoming.progress.onWritten(request);
      acknowledge(incoming);
      if (request.last()) {
        inbox.accept(new Input.SnapshotReceived(incoming.from, incoming.meta));
      }
    } catch (RuntimeException | Error e) {
      onStoreFailure(incoming, request, e);
    }
  }

  private void onStoreFailure(Incoming incoming, InstallSnapshotRequest request, Throwable e) {
    if (e instanceof StorageException.Retryable) {
      log.warn(
          "{}: can't store a snapshot from {}: {}. Free up disk space if it is short; the leader will retry",
          host.names().of(group),
          incoming.from,
          e.getMessage());
      incoming.diskWasFull = true;
      fail(incoming, request);
    } else {
      context.onSnapshotStoreFailure("can't store a received snapshot", e);
      closeDownload(); // The chunks that still wait must not commit it.
    }
  }

  private void fail(Incoming incoming, InstallSnapshotRequest request) {
    deleteDownload();
    incoming.hasFailed = true;
    inbox.accept(new Input.TimePassed()); // The event loop ends the transfer.
    reject(incoming.from, request);
  }

  private void closeDownload() {
    if (download != null) {
      host.transfers().removeIncoming(group);
      download.close();
      download = null;
    }
  }

  private void deleteDownload() {
    closeDownload();
    SnapshotDownload.cleanUp(context, snapshots::deletePartial);
  }

  private void acknowledge(Incoming incoming) {
    var response =
        new InstallSnapshotResponse(
            incoming.term,
            incoming.id,
            incoming.writtenOffset,
            incoming.fingerprints,
            host.transfers().receiveWindowBytes());
    host.peerSender().send(incoming.from, group, response);
  }

  private void reject(NodeId sender, InstallSnapshotRequest request) {
    var response =
        new InstallSnapshotResponse(
            request.term(),
            request.transferId(),
            InstallSnapshotResponse.ABANDONED,
            Bytes.EMPTY,
            0);
    host.peerSender().send(sender, group, response);
  }

  /** An incoming transfer. Only the event loop accesses the fields, unless documented otherwise. */
  private final class Incoming {
    private final NodeId from;
    private final long term;
    private final long id;
    private final SnapshotMeta meta;
    private final TransferProgress progress;

    /** Chunks that have overtaken others, by offset. Dropping one would stall the sender for an election timeout. */
    private final Map<Long, InstallSnapshotRequest> early = new HashMap<>();

    private long lastChunkAt;
    private long acceptedOffset;
    private boolean isComplete;
    private boolean reported;

    // The pool thread sets the remaining fields.
    private volatile long writtenOffset;
    private volatile Bytes fingerprints = Bytes.EMPTY;
    private volatile boolean committed;
    private volatile boolean hasFailed;
    private volatile boolean diskWasFull;

    Incoming(NodeId from, InstallSnapshotRequest first) {
      this.from = from;
      this.term = first.term();
      this.id = first.transferId();
      this.meta = first.meta();
      this.progress = new TransferProgress(host, group, from, host.self());
    }
  }
}
