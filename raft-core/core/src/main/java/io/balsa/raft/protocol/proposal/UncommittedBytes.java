package io.balsa.raft.protocol.proposal;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Limits the total size of a leader's pending entries. An entry of the leader's term is pending until it is both
 * committed and durable on the leader's disk. If only uncommitted entries counted, the leader's backlog of writes could
 * grow without limit while its disk is stalled.
 */
public final class UncommittedBytes {
  private record Appended(long lastIndex, long bytes) {}

  private final long bytesMax;
  private final Deque<Appended> appended = new ArrayDeque<>(1);
  private long bytes;

  public UncommittedBytes(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Returns whether more bytes may be appended. A single append may exceed the limit if nothing else is pending. */
  public boolean hasRoomFor(long moreBytes) {
    return bytes == 0 || bytes + moreBytes <= bytesMax;
  }

  public void onAppended(long lastIndex, long moreBytes) {
    appended.addLast(new Appended(lastIndex, moreBytes));
    bytes += moreBytes;
  }

  /** Subtracts the size of all entries up to {@code index}, because they are committed and locally durable. */
  public void freeThrough(long index) {
    while (!appended.isEmpty() && appended.peekFirst().lastIndex() <= index) {
      bytes -= appended.removeFirst().bytes();
    }
  }
}
