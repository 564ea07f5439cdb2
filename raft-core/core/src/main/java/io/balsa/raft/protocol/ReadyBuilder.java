package io.balsa.raft.protocol;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects the effects for the next {@link RaftCore#takeReady}. */
final class ReadyBuilder {
  private Optional<HardState> hardState = Optional.empty();
  private Optional<SnapshotMeta> resetTo = Optional.empty();
  private final List<Entry> entries = new ArrayList<>();
  private List<Send> sends = new ArrayList<>();
  private List<Send> sendsAfterPersist = new ArrayList<>();
  private Optional<SnapshotMeta> install = Optional.empty();
  private Optional<SnapshotMeta> compact = Optional.empty();
  private List<ProposalDecision> proposals = new ArrayList<>();
  private List<ReadDecision> reads = new ArrayList<>();

  void persist(HardState newHardState) {
    hardState = Optional.of(newHardState);
  }

  /** Adds an entry to the next batch, replacing any entries with the same or a higher index. */
  void persist(Entry entry) {
    while (!entries.isEmpty() && entries.get(entries.size() - 1).index() >= entry.index()) {
      entries.remove(entries.size() - 1);
    }
    Invariant.check(
        entries.isEmpty() || entries.get(entries.size() - 1).index() + 1 == entry.index(),
        "entry %s leaves a gap in the batch",
        entry.id());
    entries.add(entry);
  }

  /** Replaces the log and the state machine with a snapshot. */
  void install(SnapshotMeta meta) {
    entries.clear();
    resetTo = Optional.of(meta);
    install = Optional.of(meta);
    compact = Optional.empty();
  }

  void compact(SnapshotMeta base) {
    compact = Optional.of(base);
  }

  void send(NodeId to, Message message) {
    sends.add(new Send.Deliver(to, message));
  }

  void send(Send send) {
    sends.add(send);
  }

  /** Sends a message once the next batch and all earlier batches are durable. */
  void sendAfterPersist(NodeId to, Message message) {
    sendsAfterPersist.add(new Send.Deliver(to, message));
  }

  void accept(long firstProposalId, int count, EntryId first) {
    proposals.add(new ProposalDecision.Accepted(firstProposalId, count, first));
  }

  void reject(long firstProposalId, int count, RejectReason reason, Optional<NodeId> leader) {
    proposals.add(new ProposalDecision.Rejected(firstProposalId, count, reason, leader));
  }

  void reportUnknown(long firstProposalId, int count) {
    proposals.add(new ProposalDecision.Unknown(firstProposalId, count));
  }

  void grantRead(long readId, long readIndex) {
    reads.add(new ReadDecision.Granted(readId, readIndex));
  }

  void rejectRead(long readId, RejectReason reason, Optional<NodeId> leader) {
    reads.add(new ReadDecision.Rejected(readId, reason, leader));
  }

  boolean mustPersist() {
    return hardState.isPresent() || resetTo.isPresent() || !entries.isEmpty();
  }

  Optional<PersistBatch> takeBatch(GroupId group, long persistId) {
    PersistBatch batch = new PersistBatch(group, persistId, hardState, resetTo, entries);
    hardState = Optional.empty();
    resetTo = Optional.empty();
    entries.clear();
    return Optional.of(batch);
  }

  /** Removes and returns all effects. If no write is in flight, no message has to wait for one. */
  Ready takeReady(
      Optional<PersistBatch> persist,
      long afterPersistId,
      boolean noWritesPending,
      Optional<ApplyRange> apply) {
    if (noWritesPending) {
      sends.addAll(sendsAfterPersist);
      sendsAfterPersist.clear();
    }
    Ready ready =
        new Ready(
            persist,
            sends,
            afterPersistId,
            sendsAfterPersist,
            install,
            apply,
            compact,
            proposals,
            reads);
    sends = new ArrayList<>();
    sendsAfterPersist = new ArrayList<>();
    install = Optional.empty();
    compact = Optional.empty();
    proposals = new ArrayList<>();
    reads = new ArrayList<>();
    return ready;
  }
}
