package io.balsa.raft.driver;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import java.util.HashSet;
import java.util.Set;
import java.util.function.ToIntFunction;

/** A connection for {@link TestCluster#copiesPerMessage} that breaks during the first snapshot transfer. Thread-safe. */
final class SnapshotLink implements ToIntFunction<Message> {
  private record Transfer(long term, long id) {}

  private final int chunksUntilBreak;
  private final Set<Transfer> transfers = new HashSet<>();
  private int chunks;
  private int lost;
  private boolean mended;
  private long acknowledged;
  private long sentAgain;

  SnapshotLink(int chunksUntilBreak) {
    this.chunksUntilBreak = chunksUntilBreak;
  }

  @Override
  public synchronized int applyAsInt(Message message) {
    if (message instanceof InstallSnapshotRequest request) {
      transfers.add(new Transfer(request.term(), request.transferId()));
      chunks++;
      if (mended && request.offset() < acknowledged) {
        sentAgain += request.chunk().size();
      }
      return pass();
    }
    if (message instanceof InstallSnapshotResponse response) {
      int copies = pass();
      if (copies > 0 && !mended) {
        acknowledged = Math.max(acknowledged, response.nextOffset());
      }
      return copies;
    }
    return 1;
  }

  private int pass() {
    boolean broken = chunks > chunksUntilBreak && !mended;
    lost += broken ? 1 : 0;
    return broken ? 0 : 1;
  }

  synchronized boolean isBroken() {
    return lost > 0 && !mended;
  }

  synchronized void mend() {
    mended = true;
  }

  /** The number of transfers that were started, by any leader. */
  synchronized int transfers() {
    return transfers.size();
  }

  /** The bytes acknowledged before the connection broke. */
  synchronized long acknowledgedBytes() {
    return acknowledged;
  }

  /** The bytes that were sent again although they had been acknowledged. */
  synchronized long bytesSentAgain() {
    return sentAgain;
  }
}
