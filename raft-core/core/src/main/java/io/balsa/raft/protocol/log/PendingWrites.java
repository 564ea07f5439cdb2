package io.balsa.raft.protocol.log;

import io.balsa.raft.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;

/**
 * The writes in flight to the disk, and the last durable index of the log.
 *
 * <p>Writes are acknowledged by number and not by log index. While a write of index 12 is in flight, the log may be
 * truncated and index 12 written again. The completion of the first write must not acknowledge the second (trap L13).
 *
 * <pre>
 *   batch   writes        durable through, once acknowledged
 *   #4      11 12 13      13, but only 11 after #5 was submitted
 *   #5         12'        12
 * </pre>
 */
public final class PendingWrites {
  private record Write(long persistId, long lastIndex, long submittedAt) {}

  private final Deque<Write> pending = new ArrayDeque<>(1);

  /** The number of the newest submitted batch. Invariant: increases by one with each batch. */
  private long latestId;

  /** The number of the newest acknowledged batch. Invariant: never decreases, {@code ≤ latestId}. */
  private long durableId;

  /** The last durable index of the current log. It decreases only when durable entries are truncated. */
  private long persistedIndex;

  private final WriteTimes times = new WriteTimes();

  public PendingWrites(long persistedIndex) {
    this.persistedIndex = persistedIndex;
  }

  public long persistedIndex() {
    return persistedIndex;
  }

  public long latestId() {
    return latestId;
  }

  public boolean isDurable(long persistId) {
    return persistId <= durableId;
  }

  public WriteTimes times() {
    return times;
  }

  public boolean isEmpty() {
    return pending.isEmpty();
  }

  /** Records a new batch and returns its number. After the batch, {@code lastIndex} is the log's last index. */
  public long submit(long lastIndex, long now) {
    latestId++;
    pending.add(new Write(latestId, lastIndex, now));
    return latestId;
  }

  /**
   * Returns when the last write completed or when the oldest pending write was submitted, whichever is later; empty if
   * no write is pending. A slow disk that still completes writes therefore doesn't count as stalled.
   */
  public OptionalLong stalledSince() {
    if (pending.isEmpty()) {
      return OptionalLong.empty();
    }
    long submittedAt = pending.peekFirst().submittedAt();
    boolean finishedOne = durableId > 0;
    return OptionalLong.of(
        finishedOne ? Math.max(submittedAt, times.lastCompletedAt()) : submittedAt);
  }

  /** Truncates the log. Writes in flight can then acknowledge only entries before {@code fromIndex}. */
  public void truncateFrom(long fromIndex) {
    persistedIndex = Math.min(persistedIndex, fromIndex - 1);
    List<Write> clamped = new ArrayList<>(pending.size());
    for (Write write : pending) {
      long lastIndex = Math.min(write.lastIndex(), fromIndex - 1);
      clamped.add(new Write(write.persistId(), lastIndex, write.submittedAt()));
    }
    pending.clear();
    pending.addAll(clamped);
  }

  public void onPersisted(long persistId, long now) {
    Invariant.check(
        persistId <= latestId,
        "batch #%d is durable, but the newest one is #%d",
        persistId,
        latestId);
    Invariant.check(
        persistId >= durableId, "batch #%d was acknowledged after #%d", persistId, durableId);
    if (persistId > durableId) {
      times.record(now - stalledSince().orElseThrow(), now);
    }
    durableId = persistId;
    while (!pending.isEmpty() && pending.peekFirst().persistId() <= persistId) {
      persistedIndex = Math.max(persistedIndex, pending.removeFirst().lastIndex());
    }
  }
}
