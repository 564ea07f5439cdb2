package io.balsa.raft.driver;

import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.Send.SendSnapshot;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * One snapshot's transfer to one peer. Never blocks: the producer of the chunks offers one, and
 * continues when the returned future completes. The futures complete under a lock, so continuations must be
 * asynchronous. Thread-safe.
 */
final class SnapshotTransfer {

  private static final String OBSOLETE =
      "the peer rejected the snapshot, or the snapshot is obsolete";

  /** The number of consecutive timeouts after which the transfer is aborted. Any response resets the count. */
  static final int TIMEOUTS_MAX = 10;

  private final GroupId group;
  private final NodeId peer;
  private final long term;
  private final long id;
  private final HostContext host;
  private final TransferProgress written;
  private final CompletableFuture<Void> admission = new CompletableFuture<>();
  private final SnapshotWindow window;

  private SnapshotMeta meta = SnapshotMeta.NONE;
  private State state = State.WITHOUT_SNAPSHOT;
  private long totalBytes;
  private long offset;
  private long responses;
  private long peerWindowBytes;

  /** The sorted fingerprints of the chunks that the peer already has ({@link LocalChunks}), whose content needn't be sent. */
  private volatile long[] peerChunks = {};

  /** The future for which the producer of the chunks waits before it offers the next chunk. */
  private CompletableFuture<Void> progress = admission;

  private RaftRuntime.Timer timer = () -> {};

  private enum State {
    WITHOUT_SNAPSHOT,
    /** The next chunk is being read, or waits for the rate limit. */
    SENDING,
    /** The transfer waits for an acknowledgement: the send window is full, or the first or the last chunk is in flight. */
    AWAITING_PEER,
    ABORTED
  }

  /** Thrown if the transfer was aborted. The core decides whether to start another transfer. */
  static final class AbortedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    AbortedException(String message) {
      super(message);
    }
  }

  SnapshotTransfer(HostContext host, GroupId group, SendSnapshot send, long id) {
    this.group = group;
    this.peer = send.to();
    this.term = send.term();
    this.id = id;
    this.host = host;
    this.window = new SnapshotWindow(host.config().snapshotChunkBytes());
    this.written = new TransferProgress(host, group, host.self(), peer);
  }

  Snapshot.Transfer status() {
    return written.current();
  }

  long term() {
    return term;
  }

  NodeId peer() {
    return peer;
  }

  /**
   * Returns the future that completes when {@link TransferLimits} lets this transfer begin. It fails if the transfer is aborted
   * first.
   */
  CompletableFuture<Void> admission() {
    return admission;
  }

  /**
   * Sets the snapshot to which the following chunks belong.
   *
   * @throws AbortedException if the transfer was aborted, for example because this node has lost leadership
   */
  synchronized void start(SnapshotMeta newMeta, long sizeBytes) {
    checkNotAborted();
    meta = newMeta;
    totalBytes = Math.max(0, sizeBytes);
    state = State.SENDING;
  }

  /**
   * Sends a chunk, or its digest if the peer has it, as soon as the rate limit allows it. The future completes when the
   * window has room for the next chunk or, after the last one, when the peer has stored the snapshot.
   * It can fail with an {@link AbortedException}.
   *
   * @throws AbortedException if the transfer was aborted before
   */
  CompletableFuture<Void> offer(Chunker.Chunk chunk) {
    if (Arrays.binarySearch(peerChunks, LocalChunks.fingerprint(chunk.bytes())) >= 0) {
      return offer(LocalChunks.digest(chunk.bytes()), chunk.last(), chunk.bytes().size());
    }
    return offer(chunk.bytes(), chunk.last(), 0);
  }

  private synchronized CompletableFuture<Void> offer(Bytes chunk, boolean last, int reusedBytes) {
    checkNotAborted();
    InstallSnapshotRequest request =
        new InstallSnapshotRequest(term, meta, id, offset, chunk, last, reusedBytes, totalBytes);
    offset = request.endOffset();
    progress = new CompletableFuture<>();
    long delayNanos = host.transfers().rate().reserve(chunk.size()) - host.now();
    if (delayNanos > 0) {
      timer = host.timers().schedule(Duration.ofNanos(delayNanos), () -> send(request));
    } else {
      send(request);
    }
    return progress;
  }

  private synchronized void send(InstallSnapshotRequest request) {
    if (state != State.ABORTED) {
      window.onSent(request, host.now());
      checkWindow(0);
      host.peerSender().send(peer, group, request);
    }
  }

  /**
   * Lets the producer continue if the window has room. Otherwise, starts the timer for the peer's response. {@code timeouts} is
   * the number of consecutive timeouts so far.
   */
  private void checkWindow(int timeouts) {
    timer.cancel();
    if (window.hasRoom(Math.min(peerWindowBytes, host.transfers().sendWindowBytes()))) {
      state = State.SENDING;
      progress.complete(null);
    } else {
      state = State.AWAITING_PEER;
      long responsesBefore = responses;
      Duration timeout = Duration.ofNanos(host.config().electionTimeoutNanos());
      timer = host.timers().schedule(timeout, () -> onTimeout(responsesBefore, timeouts + 1));
    }
  }

  private synchronized void onTimeout(long responsesBefore, int timeouts) {
    if (state != State.AWAITING_PEER || responses != responsesBefore) {
      return; // The timer was cancelled too late.
    }
    if (timeouts > TIMEOUTS_MAX) {
      abort(peer + " doesn't respond");
    } else {
      window.onTimeout();
      checkWindow(timeouts);
      repeatLost();
    }
  }

  private void repeatLost() {
    window.takeRepeats().forEach(request -> host.peerSender().send(peer, group, request));
  }

  /** Processes a response of the peer. Called only on the event loop. */
  synchronized void onResponse(InstallSnapshotResponse response) {
    if (response.term() != term || response.transferId() != id) {
      return;
    }
    if (response.isAbandoned()) {
      abort();
      return;
    }
    responses++;
    peerWindowBytes = response.windowBytes();
    for (InstallSnapshotRequest acknowledged :
        window.acknowledge(response.nextOffset(), host.now())) {
      written.onWritten(acknowledged);
      if (acknowledged.offset() == 0) {
        peerChunks = sorted(response.fingerprints());
      }
    }
    if (state != State.ABORTED) {
      repeatLost();
    }
    if (state == State.AWAITING_PEER) {
      checkWindow(0);
    }
  }

  /** Aborts the transfer if it has no snapshot yet. Called on the event loop when this node has lost leadership. */
  synchronized void abortUnlessStarted() {
    if (state == State.WITHOUT_SNAPSHOT) {
      abort();
    }
  }

  /** Aborts the transfer if its snapshot ends before this index. Called only on the event loop. */
  synchronized void abortUnlessCovers(long index) {
    if (state != State.WITHOUT_SNAPSHOT && meta.index() < index) {
      abort();
    }
  }

  void abort() {
    abort(OBSOLETE);
  }

  private synchronized void abort(String reason) {
    state = State.ABORTED;
    timer.cancel();
    progress.completeExceptionally(new AbortedException(reason));
  }

  private static long[] sorted(Bytes fingerprints) {
    int count = Math.min(fingerprints.size() / Long.BYTES, LocalChunks.CHUNKS_MAX);
    return IntStream.range(0, count)
        .mapToLong(i -> fingerprints.getLong(i * Long.BYTES))
        .sorted()
        .toArray();
  }

  private void checkNotAborted() {
    if (state == State.ABORTED) {
      throw new AbortedException(OBSOLETE);
    }
  }
}
