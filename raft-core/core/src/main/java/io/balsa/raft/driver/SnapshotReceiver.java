package io.balsa.raft.driver;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.RaftFailpoint;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.spi.SnapshotStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
   * after the commit, so this acknowledgement tells the sender that the whole snapshot is durable. Offset 0 is never
   * acknowledged before the commit, because an empty snapshot ends there.
   *
   * Only the leader of the current term may start a transfer. The new transfer replaces an incomplete one. A transfer
   * continues even if the leader changes (see SnapshotSender), and the core tells the new leader about it. If no more
   * chunks arrive, the core stops reporting the transfer to the leader, and the leader starts a new one.
   */

  /** After this time without a chunk, the transfer is abandoned, so that it doesn't block local snapshots. */
  private static final long SILENCE_MAX_NANOS = Duration.ofMinutes(1).toNanos();

  /** The time for which new transfers are ignored after a transfer has failed because the disk is full. */
  private static final long FULL_DISK_PAUSE_NANOS = Duration.ofSeconds(10).toNanos();

  private static final Logger log = LoggerFactory.getLogger(SnapshotReceiver.class);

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

  private @Nullable Incoming current;

  /** The time at which new transfers are accepted again. */
  private long pausedUntil;

  SnapshotReceiver(GroupContext<?> context) {
    this.group = context.group();
    this.host = context.host();
    this.snapshots = context.snapshots();
    this.inbox = context.inbox();
    this.writes =
        new SerialQueue(context.executors()::read, 2L * host.config().inflightChunksMax());
    this.timeoutNanos = SnapshotTransfer.TIMEOUTS_MAX * host.config().electionTimeoutNanos();
  }

  /** Processes a chunk. Ignores a chunk with a higher term than the core's; the sender will resend it. */
  void onRequest(NodeId from, InstallSnapshotRequest request, long coreTerm, long nowNanos) {
    abandonFailed(nowNanos);
    if (request.term() <= coreTerm && nowNanos >= pausedUntil) {
      Incoming incoming = transferFor(from, request, coreTerm);
      if (incoming != null) {
        // A former leader that gets no responses repeats its chunks, while the new one waits.
        if (request.term() == coreTerm || request.offset() == incoming.acceptedOffset) {
          incoming.lastChunkAt = nowNanos;
        }
        accept(incoming, request);
      }
    }
  }

  /** If the current transfer has failed because the disk is full, ends it and ignores new transfers for some time. */
  private void abandonFailed(long nowNanos) {
    if (current != null && current.diskWasFull) {
      current = null;
      snapshots.release();
      pausedUntil = nowNanos + FULL_DISK_PAUSE_NANOS;
    }
  }

  /** Returns the last index of the incoming snapshot, or 0 if no transfer is active. */
  long incomingThrough(long nowNanos) {
    Incoming incoming = current;
    if (incoming == null || incoming.reported || incoming.diskWasFull) {
      return 0;
    }
    boolean isActive = nowNanos - incoming.lastChunkAt <= timeoutNanos;
    return incoming.isComplete || isActive ? incoming.meta.index() : 0;
  }

  /** Called after the complete snapshot was reported to the core. */
  void onReported() {
    if (current != null) {
      current.reported = true;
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
      current = null;
      writes.add(
          () -> {
            silent.discard();
            snapshots.release();
          });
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
      respond(from, request.term(), request.transferId(), -1);
      return null;
    }
    if (active != null && !active.isComplete) {
      writes.add(active::discard);
    } else if (!snapshots.tryReserve()) {
      return null; // the sender retries
    }
    Incoming started = new Incoming(from, request);
    current = started;
    return started;
  }

  private void accept(Incoming incoming, InstallSnapshotRequest request) {
    if (request.offset() != incoming.acceptedOffset || incoming.isComplete) {
      if (request.offset() > incoming.acceptedOffset
          && incoming.early.size() < host.config().inflightChunksMax()) {
        incoming.early.put(request.offset(), request);
      }
      if (incoming.committed || incoming.writtenOffset > 0) {
        respond(incoming.from, incoming.term, incoming.id, incoming.writtenOffset);
      }
    } else if (!writes.isFull()) {
      incoming.acceptedOffset += request.chunk().size();
      incoming.isComplete = request.last();
      writes.add(() -> write(incoming, request));
      InstallSnapshotRequest next = incoming.early.remove(incoming.acceptedOffset);
      if (next != null) {
        accept(incoming, next);
      }
    }
  }

  private void write(Incoming incoming, InstallSnapshotRequest request) {
    if (!host.peerSender().isOpen() || incoming.diskWasFull) {
      return;
    }
    try {
      SnapshotStore.Writer writer = incoming.writer();
      Failpoints.at(RaftFailpoint.SNAPSHOT_BEFORE_RECEIVED_CHUNK);
      writer.write(request.chunk());
      if (request.last()) {
        Failpoints.at(RaftFailpoint.SNAPSHOT_BEFORE_COMMIT);
        snapshots.commit(writer, incoming.meta);
        Failpoints.at(RaftFailpoint.SNAPSHOT_AFTER_COMMIT);
        writer.close();
        incoming.committed = true;
      }
      incoming.writtenOffset = request.offset() + request.chunk().size();
      respond(incoming.from, incoming.term, incoming.id, incoming.writtenOffset);
      if (request.last()) {
        inbox.accept(new Input.SnapshotReceived(incoming.from, incoming.meta));
      }
    } catch (StorageException.Retryable e) {
      log.warn(
          "{}: can't store a snapshot from {}: {}. Free up disk space; the leader will retry",
          group,
          incoming.from,
          e.getMessage());
      incoming.discard();
      incoming.diskWasFull = true;
      inbox.accept(new Input.TimePassed()); // The event loop ends the transfer.

      respond(incoming.from, incoming.term, incoming.id, -1);
    } catch (RuntimeException | Error e) {
      host.failStop().fail(group + ": can't store a received snapshot", e);
    }
  }

  private void respond(NodeId to, long term, long transferId, long nextOffset) {
    host.peerSender().send(to, group, new InstallSnapshotResponse(term, transferId, nextOffset));
  }

  /** An incoming transfer. Only the event loop accesses the fields, unless documented otherwise. */
  private final class Incoming {
    private final NodeId from;
    private final long term;
    private final long id;
    private final SnapshotMeta meta;

    /** Chunks that have overtaken others, by offset. Dropping one would stall the sender for an election timeout. */
    private final Map<Long, InstallSnapshotRequest> early = new HashMap<>();

    private long lastChunkAt;
    private long acceptedOffset;
    private boolean isComplete;
    private boolean reported;

    /** The offset up to which the snapshot is written. Set by the pool thread. */
    private volatile long writtenOffset;

    private volatile boolean committed;

    /** Whether the transfer has failed because the disk is full. Set by the pool thread. */
    private volatile boolean diskWasFull;

    /** The writer of the snapshot; null before the first chunk. Accessed only on the pool thread. */
    private SnapshotStore.@Nullable Writer writer;

    Incoming(NodeId from, InstallSnapshotRequest first) {
      this.from = from;
      this.term = first.term();
      this.id = first.transferId();
      this.meta = first.meta();
    }

    SnapshotStore.Writer writer() {
      SnapshotStore.Writer open = writer;
      if (open == null) {
        open = snapshots.create(meta);
        writer = open;
      }
      return open;
    }

    void discard() {
      try {
        if (writer != null) {
          writer.close();
        }
      } catch (StorageException.Retryable e) {
        log.warn("{}: can't delete an incomplete snapshot: {}", group, e.getMessage());
      } catch (RuntimeException | Error e) {
        host.failStop().fail(group + ": can't delete an incomplete snapshot", e);
      }
    }
  }
}
