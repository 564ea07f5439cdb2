package io.balsa.raft.driver;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Pool;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Limits the number, the memory and the total rate of a host's outgoing snapshots. Transfers begin in the order of their arrival.
 * One peer gets at most half of the concurrent transfers, so that a new or slow host can't starve the others.
 * Also divides the memory for incoming snapshots. Thread-safe.
 */
final class TransferLimits {
  /** The maximum number of concurrent outgoing transfers. Each holds a window of chunks, and a capture or an open file. */
  private static final int RUNNING_MAX = 8;

  private final SnapshotRateLimiter rate;
  private final Pool pool;
  private final Set<GroupId> receiving = ConcurrentHashMap.newKeySet();
  private final long inflightBytesMax;
  private final List<SnapshotTransfer> waiting = new ArrayList<>();
  private final List<SnapshotTransfer> running = new CopyOnWriteArrayList<>();

  TransferLimits(RaftRuntime runtime, RaftConfig config) {
    this.inflightBytesMax = config.inflightBytesMax();
    this.rate = new SnapshotRateLimiter(config.snapshotBytesPerSecond(), runtime::nanoTime);
    this.pool = runtime.pool("balsa-transfer", RUNNING_MAX + 1);
  }

  /**
   * Returns each running transfer's share of the bytes in flight. Takes no lock, because the caller already holds the lock of its
   * transfer.
   */
  long sendWindowBytes() {
    return inflightBytesMax / Math.max(1, running.size());
  }

  /** Returns the number of bytes that each incoming transfer may have in flight. */
  long receiveWindowBytes() {
    return inflightBytesMax / Math.max(1, receiving.size());
  }

  void addIncoming(GroupId group) {
    receiving.add(group);
  }

  void removeIncoming(GroupId group) {
    receiving.remove(group);
  }

  SnapshotRateLimiter rate() {
    return rate;
  }

  /** Returns the pool for the steps of transfers. It has room for another step even if all running transfers block. */
  Pool pool() {
    return pool;
  }

  synchronized void add(SnapshotTransfer transfer) {
    waiting.add(transfer);
    admitNext();
  }

  synchronized void remove(SnapshotTransfer transfer) {
    waiting.remove(transfer);
    running.remove(transfer);
    admitNext();
  }

  private void admitNext() {
    for (int i = 0; i < waiting.size() && running.size() < RUNNING_MAX; i++) {
      SnapshotTransfer next = waiting.get(i);
      if (running.stream().filter(it -> it.peer().equals(next.peer())).count() < RUNNING_MAX / 2) {
        running.add(waiting.remove(i));
        next.admission().complete(null);
        return;
      }
    }
  }
}
