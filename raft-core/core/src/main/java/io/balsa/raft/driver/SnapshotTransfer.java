package io.balsa.raft.driver;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.RaftFailpoint;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.Send.SendSnapshot;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The transfer of one snapshot to one peer. Keeps only a small window of unacknowledged chunks in memory. The thread
 * that writes the snapshot blocks while the window is full.
 *
 * <p>Thread-safe: one thread sends, the event loop passes responses, and any thread may abort.
 */
final class SnapshotTransfer implements ChunkStream.Sink {
  private static final int WINDOW_CHUNKS = 4;

  /** The number of consecutive timeouts after which the transfer is aborted. Any response resets the count. */
  static final int TIMEOUTS_MAX = 10;

  private final GroupId group;
  private final NodeId peer;
  private final long term;
  private final long id;
  private final PeerSender peerSender;
  private final Timing timing;
  private final Deque<InstallSnapshotRequest> unacknowledged = new ArrayDeque<>();

  private SnapshotMeta meta = SnapshotMeta.NONE;
  private boolean started;
  private long offset;
  private long responses;
  private boolean aborted;

  /** Thrown if the transfer was aborted. The core decides whether to start another transfer. */
  static final class AbortedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    AbortedException(String message) {
      super(message);
    }
  }

  /**
   * Determines how fast a host sends snapshots, and how long it waits for responses.
   *
   * @param clock the clock of the rate limiter
   * @param timeoutNanos the time without a response after which unacknowledged chunks are resent
   */
  record Timing(SnapshotRateLimiter rateLimiter, LongSupplier clock, long timeoutNanos) {}

  SnapshotTransfer(
      PeerSender peerSender, Timing timing, GroupId group, SendSnapshot send, long id) {
    this.group = group;
    this.peer = send.to();
    this.term = send.term();
    this.id = id;
    this.peerSender = peerSender;
    this.timing = timing;
  }

  long term() {
    return term;
  }

  /**
   * Sets the snapshot to which the following chunks belong. Called only on the sending thread.
   *
   * @throws AbortedException if the transfer was aborted, for example because this node has lost leadership
   */
  synchronized void start(SnapshotMeta newMeta) {
    checkNotAborted();
    meta = newMeta;
    started = true;
  }

  /** Sends a chunk as soon as the rate limiter and the window allow it. Blocks. Called only on the sending thread. */
  @Override
  public void accept(Bytes chunk, boolean last) {
    Failpoints.at(RaftFailpoint.SNAPSHOT_BEFORE_SENT_CHUNK); // outside the lock
    send(chunk, last);
  }

  private synchronized void send(Bytes chunk, boolean last) {
    awaitTime(timing.rateLimiter().reserve(chunk.size()));
    awaitInFlightBelow(WINDOW_CHUNKS);
    InstallSnapshotRequest request =
        new InstallSnapshotRequest(term, meta, id, offset, chunk, last);
    offset += chunk.size();
    unacknowledged.add(request);
    peerSender.send(peer, group, request);
  }

  /** Blocks until the peer has stored the whole snapshot. Called only on the sending thread. */
  synchronized void awaitStored() {
    awaitInFlightBelow(1);
  }

  /** Processes a response of the peer. Called only on the event loop. */
  synchronized void onResponse(InstallSnapshotResponse response) {
    if (response.transferId() != id) {
      return;
    }
    if (response.nextOffset() < 0) {
      abort();
      return;
    }
    responses++;
    while (!unacknowledged.isEmpty() && endOf(unacknowledged.getFirst()) <= response.nextOffset()) {
      unacknowledged.removeFirst();
    }
    notifyAll();
  }

  /** Aborts the transfer if it has no snapshot yet. Called on the event loop when this node has lost leadership. */
  synchronized void abortUnlessStarted() {
    if (!started) {
      abort();
    }
  }

  /** Aborts the transfer if its snapshot ends before this index. Called only on the event loop. */
  synchronized void abortUnlessCovers(long index) {
    if (started && meta.index() < index) {
      abort();
    }
  }

  /** Aborts the transfer. Thread-safe. */
  synchronized void abort() {
    aborted = true;
    notifyAll();
  }

  private static long endOf(InstallSnapshotRequest request) {
    return request.offset() + request.chunk().size();
  }

  private void awaitTime(long sendAt) {
    long leftNanos = sendAt - timing.clock().getAsLong();
    while (leftNanos > 0) {
      checkNotAborted();
      waitMillis(TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
      leftNanos = sendAt - timing.clock().getAsLong();
    }
  }

  private void awaitInFlightBelow(int chunks) {
    int timeouts = 0;
    while (unacknowledged.size() >= chunks) {
      long responsesBefore = responses;
      awaitResponse();
      timeouts = responses == responsesBefore ? timeouts + 1 : 0;
      if (timeouts > TIMEOUTS_MAX) {
        throw new AbortedException(peer + " doesn't respond");
      }
      if (timeouts > 0) {
        unacknowledged.forEach(request -> peerSender.send(peer, group, request));
      }
    }
    checkNotAborted();
  }

  private void awaitResponse() {
    long responsesBefore = responses;
    long deadline = System.nanoTime() + timing.timeoutNanos();
    long leftMillis = TimeUnit.NANOSECONDS.toMillis(timing.timeoutNanos());
    while (responses == responsesBefore && leftMillis > 0) {
      checkNotAborted();
      waitMillis(leftMillis);
      leftMillis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
    }
    checkNotAborted();
  }

  private void waitMillis(long millis) {
    try {
      wait(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AbortedException("interrupted");
    }
  }

  private void checkNotAborted() {
    if (aborted) {
      throw new AbortedException("the peer rejected the snapshot, or the snapshot is obsolete");
    }
  }
}
