package io.balsa.raft.driver;

import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.Snapshot;
import java.time.Duration;

/** Counts and logs the bytes of one snapshot transfer, on either side. One thread at a time writes; any thread reads. */
final class TransferProgress {
  private static final long LOG_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private final NodeLog log;
  private final HostContext host;
  private final String group;
  private volatile Snapshot.Transfer current;
  private long nextLogAt = Long.MIN_VALUE;

  TransferProgress(HostContext host, GroupId group, NodeId from, NodeId to) {
    this.log = host.names().log(TransferProgress.class);
    this.host = host;
    this.group = host.names().of(group);
    this.current = new Snapshot.Transfer(from, to, 0, 0, 0);
  }

  Snapshot.Transfer current() {
    return current;
  }

  /** Called once for each chunk that the receiver has written. */
  void onWritten(InstallSnapshotRequest chunk) {
    Snapshot.Transfer before = current;
    long reused = before.reusedBytes() + chunk.reusedBytes();
    current =
        new Snapshot.Transfer(
            before.from(), before.to(), chunk.totalBytes(), chunk.endOffset(), reused);
    if (chunk.last() || host.now() >= nextLogAt) {
      nextLogAt = host.now() + LOG_INTERVAL_NANOS;
      log.info(
          "{}/{}: {} the snapshot that ends at {} from {} to {}: {}{} bytes, of which the receiver already had {}",
          host.self(),
          group,
          chunk.last() ? "transferred" : "transferring",
          chunk.meta().last(),
          before.from(),
          before.to(),
          chunk.endOffset(),
          chunk.totalBytes() > 0 ? " of " + chunk.totalBytes() : "",
          reused);
    }
  }
}
