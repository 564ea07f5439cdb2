package io.balsa.raft;

import io.balsa.raft.driver.GroupDriver;
import io.balsa.raft.driver.GroupMetrics;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.spi.RaftMetrics;
import io.balsa.raft.spi.RaftRuntime;
import java.util.Optional;

/** A proposal that reports its outcome and its latency to the application's metrics. */
final class MeasuredProposal<R> extends PendingProposal<R> {
  private final GroupMetrics metrics;
  private final RaftRuntime runtime;
  private final long startNanos;

  MeasuredProposal(GroupDriver<?> group) {
    super(group);
    this.metrics = group.metrics();
    this.runtime = group.runtime();
    this.startNanos = runtime.nanoTime();
  }

  @Override
  public void onCommitted(EntryId id, R result) {
    long nanos = runtime.nanoTime() - startNanos;
    metrics.report(to -> to.onCommitted(nanos));
    super.onCommitted(id, result);
  }

  @Override
  public void onRefused(String reason) {
    metrics.report(RaftMetrics::onRefused);
    super.onRefused(reason);
  }

  @Override
  public void onRejected(RejectReason reason, Optional<NodeId> leader) {
    metrics.report(to -> to.onRejected(reason));
    super.onRejected(reason, leader);
  }

  @Override
  public void onUnknown() {
    metrics.report(RaftMetrics::onUnknown);
    super.onUnknown();
  }
}
