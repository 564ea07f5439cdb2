package io.balsa.kv.watch;

import io.balsa.kv.proto.Event;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.rows.HistoryPosition;
import java.util.ArrayList;
import java.util.List;

/**
 * A revision that needs several reads, for a watcher that accepts no fragments. It is read twice: first to measure the
 * response, and then to fill it. The memory is reserved in between, all at once, because watchers that hold a part and wait
 * for more could deadlock. Confined to the hub's lane.
 */
final class LargeRevision {
  /** Protocol Buffers limit a message to 2 GiB, including its header. */
  private static final long ENCODED_BYTES_MAX = Integer.MAX_VALUE - 1024;

  /** The maximum size of an event's tag and length. */
  private static final int FRAMING_BYTES = 6;

  final List<Event> events = new ArrayList<>();
  private HistoryPosition next;

  // The part of the revision that has events for the watcher.
  private HistoryPosition start;
  private HistoryPosition end;

  private long memoryBytes;
  private long encodedBytes;
  private boolean isMeasured;

  /** @param from a position before which the revision has no events for the watcher */
  LargeRevision(HistoryPosition from) {
    next = from;
    start = next;
    end = next;
  }

  /** Returns the position of the next batch to {@link #add}. */
  HistoryPosition next() {
    return next;
  }

  void add(HistoryBatch batch, WatchMemory memory) {
    next = batch.next();
    if (isMeasured) {
      events.addAll(batch.events());
      return;
    }
    memoryBytes += memory.sizeOf(batch.events());
    batch.events().forEach(event -> encodedBytes += FRAMING_BYTES + event.getSerializedSize());
    if (memoryBytes == 0) {
      start = next;
    } else if (!batch.events().isEmpty()) {
      end = next;
    }
    if (!next.isInsideRevision()) {
      isMeasured = true;
      next = start;
    }
  }

  boolean exceeds(long memoryBytesMax) {
    return memoryBytes > memoryBytesMax || encodedBytes > ENCODED_BYTES_MAX;
  }

  /** Returns the memory that must be reserved before the next batch is added. */
  long neededBytes() {
    return isMeasured ? memoryBytes : 0;
  }

  boolean isComplete() {
    return isMeasured && next.compareTo(end) >= 0;
  }
}
