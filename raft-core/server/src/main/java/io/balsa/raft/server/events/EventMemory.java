package io.balsa.raft.server.events;

import io.balsa.raft.server.rpc.Request;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/** The memory that the events of all replicas of a host share. Its monitor guards the changes of their buffers. Thread-safe. */
public final class EventMemory {
  /*
   * The next victim is the oldest block of the buffer with the highest product of size and age. By age alone, a busy group would
   * evict the few events of all quiet ones. By size alone, the old events of thousands of groups would evict a new, large one
   * before its subscribers have it.
   */
  private static final long POLL_BYTES_MAX = 64L << 20;

  /** Only polls up to this size, such as those of the locks, may use the last quarter of {@link #POLL_BYTES_MAX}. */
  private static final long SMALL_POLL_BYTES = 4 << 10;

  /**
   * The limit of the waiting follow-ups, which request further responses to a poll. Each occupies memory of the transport that
   * commands need, and clients also work without them.
   */
  private static final int FOLLOW_UPS_MAX = 4096;

  final Semaphore followUps = new Semaphore(FOLLOW_UPS_MAX);

  private record Victim(EventBuffer buffer, double weight) {}

  private final long bytesMax;
  private final Set<EventBuffer> buffers = new LinkedHashSet<>();
  private final AtomicLong pollBytes = new AtomicLong();
  private long bytes;

  /** A logical clock for the ages of events: the total number of bytes that were ever added. */
  private long clock;

  public EventMemory(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  synchronized long bytes() {
    return bytes;
  }

  /** Advances the logical clock by the size of new events, and returns their timestamp. */
  synchronized long stamp(long size) {
    clock += size;
    return clock;
  }

  /** Runs a change of a buffer, and then evicts events if the memory limit is exceeded. */
  synchronized void change(EventBuffer buffer, Runnable change) {
    account(buffer, change);
    if (bytes > bytesMax) {
      evict();
    }
  }

  private void account(EventBuffer buffer, Runnable change) {
    long before = buffer.bytes();
    change.run();
    bytes += buffer.bytes() - before;
    if (buffer.bytes() == 0) {
      buffers.remove(buffer);
    } else if (before == 0) {
      buffers.add(buffer);
    }
  }

  /**
   * Evicts events until the memory is slightly below its limit. The margin makes evictions rarer, because each one examines all
   * buffers.
   */
  private void evict() {
    Queue<Victim> victims =
        new PriorityQueue<>(Comparator.comparingDouble(Victim::weight).reversed());
    buffers.forEach(buffer -> victims.add(weigh(buffer)));
    long headroom = bytesMax / 64; // so that the next events need no eviction
    while (bytes > bytesMax - headroom) {
      EventBuffer buffer = victims.remove().buffer();
      account(buffer, buffer::evictOldest);
      if (buffer.bytes() > 0) {
        victims.add(weigh(buffer));
      }
    }
  }

  private Victim weigh(EventBuffer buffer) {
    return new Victim(buffer, (double) buffer.bytes() * (clock - buffer.oldestStamp()));
  }

  /**
   * Returns the size up to which the events of several entries are stored as one block. Blocks spare the apply thread most of the
   * memory accounting.
   */
  long blockBytesMax() {
    return entryBytesMax() / 256;
  }

  /** Returns the size above which an entry's events aren't kept, because they would evict most others. */
  long entryBytesMax() {
    return Math.min(bytesMax, Request.BODY_BYTES_MAX) / 2;
  }

  boolean tryReservePoll(long size) {
    if (pollBytes.addAndGet(size)
        > (size <= SMALL_POLL_BYTES ? POLL_BYTES_MAX : POLL_BYTES_MAX / 4 * 3)) {
      releasePoll(size);
      return false;
    }
    return true;
  }

  void releasePoll(long size) {
    pollBytes.addAndGet(-size);
  }
}
