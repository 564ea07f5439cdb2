package io.balsa.raft.driver;

import io.balsa.raft.message.Message.InstallSnapshotRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The congestion window of a snapshot transfer: the chunks in flight, and their limit. As in TCP Vegas, the limit grows while
 * acknowledgements take less than twice the shortest round trip, and shrinks otherwise. A link with high latency is thus fully
 * used, and low bandwidth or a slow disk builds no long queue. Not thread-safe.
 */
final class SnapshotWindow {
  /** The minimum window in chunks, which is enough to read, send and write chunks at the same time. */
  static final int CHUNKS_MIN = 6;

  private record Sent(InstallSnapshotRequest request, long at) {}

  private final Deque<Sent> unacknowledged = new ArrayDeque<>();
  private final long bytesMin;
  private long pathBytes;

  /** The bytes in flight on the network. If only a chunk's digest was sent, only the digest's size counts. */
  private long wireBytes;

  // The offsets of the chunks that were in flight at the last timeout, and haven't been repeated.
  private long repeatFrom;
  private long repeatTo;

  private long roundTripNanosMin = Long.MAX_VALUE;

  SnapshotWindow(int chunkBytes) {
    bytesMin = (long) CHUNKS_MIN * chunkBytes;
    pathBytes = bytesMin;
  }

  /**
   * Returns whether another chunk may be sent. Always false while the snapshot's first or last chunk is unacknowledged.
   *
   * @param bytesMax the memory that both ends can spare, which one chunk may exceed
   */
  boolean hasRoom(long bytesMax) {
    if (unacknowledged.isEmpty()) {
      return true;
    }
    InstallSnapshotRequest newest = unacknowledged.getLast().request();
    return !newest.last()
        && newest.offset() > 0
        && wireBytes < pathBytes
        && inflightBytes() < bytesMax;
  }

  private long inflightBytes() {
    return unacknowledged.getLast().request().endOffset()
        - unacknowledged.getFirst().request().offset();
  }

  void onSent(InstallSnapshotRequest request, long now) {
    unacknowledged.add(new Sent(request, now));
    wireBytes += request.chunk().size();
  }

  /** Removes and returns the chunks before this offset. */
  List<InstallSnapshotRequest> acknowledge(long nextOffset, long now) {
    List<InstallSnapshotRequest> acknowledged = new ArrayList<>();
    while (!unacknowledged.isEmpty()
        && unacknowledged.getFirst().request().endOffset() <= nextOffset) {
      adapt(unacknowledged.getFirst(), now);
      InstallSnapshotRequest request = unacknowledged.removeFirst().request();
      wireBytes -= request.chunk().size();
      acknowledged.add(request);
    }
    return acknowledged;
  }

  /**
   * Adapts the limit for the bytes in flight to an acknowledged chunk's delay, so that it doubles or halves within a round trip.
   * A limit that is far from being reached doesn't grow.
   */
  private void adapt(Sent chunk, long now) {
    long nanos = now - chunk.at();
    long bytes = chunk.request().chunk().size();
    roundTripNanosMin = Math.min(roundTripNanosMin, nanos);
    if (nanos > 2 * roundTripNanosMin) {
      pathBytes = Math.max(bytesMin, pathBytes - bytes / 2);
    } else if (wireBytes > pathBytes / 4) {
      pathBytes += bytes;
    }
  }

  /** Treats the chunks in flight as lost. At least one chunk must be in flight. */
  void onTimeout() {
    repeatFrom = 0;
    repeatTo = unacknowledged.getLast().request().offset() + 1;
  }

  /**
   * Returns the chunks to resend after a timeout. Resends only the oldest few at a time, because the receiver may have all
   * chunks, and merely be waiting for its disk.
   */
  List<InstallSnapshotRequest> takeRepeats() {
    List<InstallSnapshotRequest> due =
        unacknowledged.stream()
            .limit(CHUNKS_MIN)
            .map(Sent::request)
            .filter(it -> it.offset() >= repeatFrom && it.offset() < repeatTo)
            .toList();
    if (!due.isEmpty()) {
      repeatFrom = due.get(due.size() - 1).offset() + 1;
    }
    return due;
  }
}
