package io.balsa.raft.protocol;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.message.Message.AppendAccepted;
import io.balsa.raft.message.Message.AppendRejected;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.HeartbeatResponse;
import io.balsa.raft.message.Message.ProposeAccepted;
import io.balsa.raft.message.Message.ProposeRejected;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.message.Message.ReadIndexRequest;
import io.balsa.raft.message.Message.ReadIndexResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.RoleState.Removal;
import io.balsa.raft.protocol.read.ReadIndexRounds;
import io.balsa.raft.protocol.replication.Progress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The rules for leaders: appending, replicating and committing entries (paper §5.3, §5.4), and confirming reads. */
final class LeaderRules {
  /** The number of election timeouts after which log compaction no longer waits for a silent follower. */
  private static final int SILENT_TIMEOUTS_MAX = 10;

  /**
   * A probe of at most {@code appendBytesMax} divided by this number is simply resent. A larger one must first be known to be
   * lost.
   */
  private static final int SMALL_PROBES_PER_APPEND = 16;

  private final CoreState state;
  private final RoleTransitions roles;
  private final Quiescence quiescence;
  private final WitnessReplication witnessReplication;

  LeaderRules(CoreState state, RoleTransitions roles, Quiescence quiescence) {
    this.state = state;
    this.roles = roles;
    this.quiescence = quiescence;
    this.witnessReplication = new WitnessReplication(state);
  }

  // ---- Proposals

  void onPropose(LeaderState leader, Input.Propose input) {
    Optional<RejectReason> rejectReason = rejectReason(leader, input.commands());
    if (rejectReason.isPresent()) {
      state.outbox.reject(
          input.firstProposalId(), input.commands().size(), rejectReason.get(), leader.leader());
    } else {
      EntryId first = append(leader, input.commands());
      state.outbox.accept(input.firstProposalId(), input.commands().size(), first);
    }
  }

  /**
   * Processes each forwarded proposal id only once per term, even if the proposal is rejected. Duplicate messages
   * therefore can't append the same proposal twice, and can't append a proposal that was rejected. The proposals of a
   * removed node are rejected, because this node wouldn't receive the entries and could never report the outcome.
   */
  void onProposeRequest(LeaderState leader, NodeId from, ProposeRequest request) {
    if (!state.deduplicator.isNew(request.term(), from, request.firstProposalId())) {
      return;
    }
    state.deduplicator.record(from, request.firstProposalId());
    Optional<RejectReason> rejectReason =
        state.membership().contains(from)
            ? rejectReason(leader, request.commands())
            : Optional.of(RejectReason.NOT_A_MEMBER);
    if (rejectReason.isEmpty() && isApplyBacklogFull()) {
      rejectReason = Optional.of(RejectReason.OVERLOADED);
    }
    if (rejectReason.isPresent()) {
      reject(from, request, rejectReason.get());
    } else {
      EntryId first = append(leader, request.commands());
      state.outbox.send(
          from,
          new ProposeAccepted(
              state.term(), request.firstProposalId(), first, request.commands().size()));
    }
  }

  /**
   * Handles forwarded proposals for a term that this node isn't currently leading. If this node led that term and
   * hasn't seen the proposals before, they were never appended. This node then rejects them, so that they can be
   * retried. Otherwise, the proposals may have been appended. This node then doesn't respond, and the follower
   * eventually reports an unknown outcome.
   */
  void onLateProposeRequest(NodeId from, ProposeRequest request) {
    if (state.deduplicator.isNew(request.term(), from, request.firstProposalId())) {
      reject(from, request, RejectReason.NOT_LEADER);
    }
  }

  /**
   * Rejects forwarded proposals. The response contains the term of the request, because the follower may reuse proposal ids after
   * a restart.
   */
  private void reject(NodeId from, ProposeRequest request, RejectReason reason) {
    state.outbox.send(
        from,
        new ProposeRejected(
            request.term(), request.firstProposalId(), request.commands().size(), reason));
  }

  private Optional<RejectReason> rejectReason(LeaderState leader, List<Bytes> commands) {
    if (leader.transfer.isPresent()) {
      return Optional.of(RejectReason.LEADERSHIP_TRANSFER);
    }
    for (Bytes command : commands) {
      if (command.size() > state.config.commandBytesMax()) {
        return Optional.of(RejectReason.TOO_LARGE);
      }
    }
    return !state.isLogBacklogFull && leader.uncommitted.hasRoomFor(bytesOf(commands))
        ? Optional.empty()
        : Optional.of(RejectReason.OVERLOADED);
  }

  /**
   * Returns whether this leader is stalled, and has too many unapplied entries. It then also rejects forwarded proposals, so that
   * a busy follower can catch up and take over.
   */
  private boolean isApplyBacklogFull() {
    return state.positions.commitIndex() - state.positions.appliedIndex()
            > state.config.unappliedEntriesMax()
        && state.isStalled();
  }

  private static long bytesOf(List<Bytes> commands) {
    long bytes = 0;
    for (Bytes command : commands) {
      bytes += command.size() + Entry.OVERHEAD_BYTES;
    }
    return bytes;
  }

  private EntryId append(LeaderState leader, List<Bytes> commands) {
    EntryId first = new EntryId(state.term(), state.log.lastIndex() + 1);
    for (Bytes command : commands) {
      EntryId id = new EntryId(state.term(), state.log.lastIndex() + 1);
      state.appendNew(Entry.command(id, command));
    }
    leader.uncommitted.onAppended(state.log.lastIndex(), bytesOf(commands));
    return first;
  }

  // ---- Replication

  void onAppendAccepted(LeaderState leader, NodeId from, long directory, AppendAccepted response) {
    Progress progress = leader.progress.get(from);
    if (progress == null) {
      return;
    }

    progress.onContact(state.now);
    progress.onAccepted(response.matchIndex());
    progress.onDirectory(directory, response.matchIndex());
    if (progress.mode() == Progress.Mode.SNAPSHOT
        && mayAppendAfter(from, progress.acknowledged())) {
      progress.onSnapshotSent(progress.acknowledged()); // the follower no longer needs a snapshot
    }
    // The follower has caught up only if it also has all compactable entries, because the
    // compaction that was postponed for it follows at once.
    if (progress.acknowledged() + state.config.appendEntriesMax() >= lastIndexFor(leader, from)
        && progress.acknowledged() >= state.compactableThrough) {
      progress.onCaughtUp();
    }
    maybeCommit(leader);
  }

  void onAppendRejected(LeaderState leader, NodeId from, AppendRejected response) {
    Progress progress = leader.progress.get(from);
    if (progress == null) {
      return;
    }
    progress.onContact(state.now);
    long commonIndex = state.log.lastAtMost(response.hint()).index();
    if (hasLostLog(from, progress, response.prevIndex())) {
      progress = progress.restarted(commonIndex + 1);
      leader.progress.put(from, progress);
    } else {
      progress.onRejected(response.prevIndex(), commonIndex);
    }
    progress.onSnapshotIncoming(response.incomingSnapshotIndex());
  }

  /**
   * Returns whether the follower seems to have lost its log. A learner can restart with a blank disk without the leader
   * noticing (see {@link BlankDiskGuard}). The learner then rejects an append whose entries start right after the last
   * entry that it had acknowledged. A delayed rejection of an earlier append can look like the loss of the log. The
   * leader then resends some entries, which is harmless, because this follower's acknowledgements don't count towards a
   * quorum.
   */
  private boolean hasLostLog(NodeId from, Progress progress, long rejectedIndex) {
    return isProvisional(from, progress) && rejectedIndex == progress.acknowledged();
  }

  /** Returns whether this follower's acknowledgements don't count towards a quorum yet. */
  private boolean isProvisional(NodeId from, Progress progress) {
    return !state.membership().isVoter(from) || progress.isUntrusted();
  }

  /** Handles a heartbeat response, which also confirms ReadIndex rounds and the lease. */
  void onHeartbeatResponse(
      LeaderState leader, NodeId from, long directory, HeartbeatResponse response) {
    Progress progress = leader.progress.get(from);
    if (progress == null) {
      return;
    }
    if (progress.directory() != NO_DIRECTORY
        && progress.directory() != directory
        && !state.membership().isVoter(from)) {
      // The member now runs with another data directory, and so has another log. Restarts the
      // search for its last matching entry, which an idle group would otherwise never do.
      progress = progress.restarted(state.log.lastIndex() + 1);
      leader.progress.put(from, progress);
    }
    progress.onContact(state.now);
    progress.onLagReported(response.lagging(), state.now);
    progress.onVersionReported(response.version());
    progress.onWriteTimeReported(response.writeNanos());
    if (progress.mayCheckAppends(state.now, state.config.heartbeatIntervalNanos())) {
      checkAppends(leader, from, progress);
    }
    leader.reads.onResponse(from, response.readSequence());
    leader.lease.onResponse(from, response.readSequence());
    grantConfirmed(leader);
    quiescence.onHeartbeatResponse(leader, from, response);
  }

  /**
   * Sends an append without entries, to check whether earlier appends were lost. The follower rejects this append if
   * its log lacks earlier entries. Otherwise, the follower acknowledges it once its pending writes are durable. The
   * append announces no new commit index, because the follower might then consider a response unnecessary. If the
   * entries in flight have been compacted, the leader can't resend them. It then restarts replication after the last
   * acknowledged entry, which requires a snapshot (trap S7). Called at most once per heartbeat interval, because
   * ReadIndex rounds cause many heartbeat responses.
   */
  private void checkAppends(LeaderState leader, NodeId from, Progress progress) {
    if (progress.pendingProbeBytes() > state.config.appendBytesMax() / SMALL_PROBES_PER_APPEND
        && state.log.hasTermAt(progress.nextIndex() - 1)) {
      // Sends an empty append instead of repeating a large probe. Heartbeats overtake such a probe,
      // so repeating it for each heartbeat response could saturate the link.
      progress.onProbeChecked();
      sendEmptyAppend(leader, from, progress);
      return;
    }
    progress.resumeProbing();
    boolean hasUnacknowledged =
        progress.mode() == Progress.Mode.REPLICATE
            && progress.acknowledged() < progress.nextIndex() - 1;
    if (hasUnacknowledged && state.log.hasTermAt(progress.nextIndex() - 1)) {
      sendEmptyAppend(leader, from, progress);
    } else if (hasUnacknowledged) {
      progress.onCompactedPast();
    }
  }

  private void sendEmptyAppend(LeaderState leader, NodeId to, Progress progress) {
    EntryId prev = state.log.idAt(progress.nextIndex() - 1);
    sendAppend(leader, to, prev, prev, progress.commitSent());
  }

  void onSnapshotSent(LeaderState leader, Input.SnapshotSent input) {
    Progress progress = leader.progress.get(input.peer());
    if (progress != null) {
      progress.onSnapshotSent(input.meta().index());
    }
  }

  void onSnapshotFailed(LeaderState leader, NodeId peer) {
    Progress progress = leader.progress.get(peer);
    if (progress != null) {
      progress.onSnapshotFailed();
    }
  }

  void onPeerUnreachable(LeaderState leader, NodeId peer) {
    Progress progress = leader.progress.get(peer);
    if (progress != null) {
      progress.onUnreachable();
    }
  }

  private void sendAppend(
      LeaderState leader, NodeId to, EntryId prev, EntryId last, long commitIndex) {
    boolean toWitness = state.membership().isWitness(to) || isRemovedWitness(leader, to);
    state.outbox.send(
        new Send.Append(to, state.term(), prev, last, state.lineage, commitIndex, toWitness));
  }

  private static boolean isRemovedWitness(LeaderState leader, NodeId node) {
    Removal removal = leader.removals.get(node);
    return removal != null && removal.isWitness();
  }

  private void replicateTo(LeaderState leader, NodeId to, Progress progress) {
    while (!progress.isPaused()) {
      long prevIndex = progress.nextIndex() - 1;
      if (!mayAppendAfter(to, prevIndex)) {
        sendSnapshot(leader, to, progress);
        return;
      }
      long commitIndex = state.positions.commitIndex();
      long lastIndex = endOfAppend(prevIndex, Math.max(prevIndex, lastIndexFor(leader, to)));
      boolean hasUpdate = lastIndex > prevIndex || commitIndex > progress.commitSent();
      if (!hasUpdate && progress.mode() == Progress.Mode.REPLICATE) {
        return;
      }
      sendAppend(leader, to, state.log.idAt(prevIndex), state.log.idAt(lastIndex), commitIndex);
      progress.onAppendSent(lastIndex, state.sizes.bytesBetween(prevIndex, lastIndex), commitIndex);
    }
  }

  /**
   * Returns whether the member can receive the entries after this index. They must not be compacted, and their
   * memberships must not list a witness as a data member, or the reverse: its disk would then seem to belong to that kind (trap S14).
   */
  private boolean mayAppendAfter(NodeId member, long index) {
    return state.log.hasTermAt(index) && index >= state.memberships.removalAsOtherKind(member);
  }

  /**
   * Sends a snapshot, because the follower can't receive the entries that it needs. The follower may already be
   * receiving a snapshot, usually from the previous leader. If the leader can send all entries after that snapshot, the
   * leader sends no snapshot of its own, but probes the follower until the other transfer ends.
   */
  private void sendSnapshot(LeaderState leader, NodeId to, Progress progress) {
    if (isRemovedWitness(leader, to)) {
      return; // a witness accepts only snapshots whose membership lists it
    }
    // The snapshot's membership must show whether the receiver is a witness. The snapshot must not
    // wait for any later membership, which the group may be unable to commit without the receiver
    // (trap S13).
    long kindSince =
        Math.max(state.memberships.witnessSince(to), state.memberships.removalAsOtherKind(to));
    EntryId atLeast = state.log.idAt(Math.max(state.log.base().index(), kindSince));
    if (progress.incomingSnapshotIndex() >= atLeast.index()) {
      long commitIndex = state.positions.commitIndex();
      sendAppend(leader, to, atLeast, atLeast, commitIndex);
      progress.onAppendSent(atLeast.index(), 0, commitIndex);
    } else {
      progress.awaitSnapshot();
      boolean toWitness = state.membership().isWitness(to);
      state.outbox.send(new Send.SendSnapshot(to, state.term(), atLeast.index(), toWitness));
    }
  }

  /**
   * Returns whether all members must retain their log for a follower that is recovering from a snapshot. Under load,
   * the entries after the snapshot could otherwise be compacted before the follower has received them, and the follower
   * would need one snapshot after another (trap S7).
   */
  boolean mustRetainLog(LeaderState leader) {
    long silenceMax = SILENT_TIMEOUTS_MAX * state.config.electionTimeoutNanos();
    return leader.progress.values().stream()
        .anyMatch(p -> p.isRecovering() && state.now - p.lastContactAt() < silenceMax);
  }

  /**
   * Returns the index of the last entry that the leader may send to a member. Members that don't vote receive only
   * committed entries. Otherwise, such a member could refuse its vote to a voter because of an entry that no voter holds
   * any more, without being allowed to campaign itself. The group could then remain without a leader. Witnesses that vote
   * don't campaign either; see {@link WitnessReplication}.
   */
  private long lastIndexFor(LeaderState leader, NodeId member) {
    if (!state.membership().isVoter(member)) {
      return state.positions.commitIndex();
    }
    return state.membership().isWitness(member)
        ? witnessReplication.lastIndex(leader)
        : state.log.lastIndex();
  }

  /** Returns the last index of the next append. The first entry always fits, regardless of its size. */
  private long endOfAppend(long prevIndex, long indexMax) {
    long lastIndex = Math.min(indexMax, prevIndex + state.config.appendEntriesMax());
    long fitting = state.sizes.lastWithin(prevIndex, lastIndex, state.config.appendBytesMax());
    return Math.min(lastIndex, Math.max(fitting, prevIndex + 1));
  }

  // ---- Commit

  void onPersisted(LeaderState leader) {
    maybeCommit(leader);
  }

  /**
   * "If there exists an N such that N > commitIndex, a majority of matchIndex[i] ≥ N, and log[N].term == currentTerm:
   * set commitIndex = N" (Figure 2). An entry of an earlier term is never committed by counting replicas (Figure 8).
   * The leader counts itself only for entries that are durable on its own disk.
   */
  private void maybeCommit(LeaderState leader) {
    long reached = state.quorum().highestReached(voter -> matchIndexOf(leader, voter));
    if (reached > state.positions.commitIndex() && state.log.termAt(reached) == state.term()) {
      state.positions.commitThrough(reached);
    }
    leader.uncommitted.freeThrough(
        Math.min(state.positions.commitIndex(), state.writes.persistedIndex()));
  }

  private long matchIndexOf(LeaderState leader, NodeId voter) {
    if (voter.equals(state.self())) {
      return state.writes.persistedIndex();
    }
    Progress progress = leader.progress.get(voter);
    return progress == null ? 0 : progress.matchIndex();
  }

  // ---- Reads

  void onReadBarrier(LeaderState leader, Input.ReadBarrier input) {
    if (input.byLease() && hasLease(leader)) {
      state.outbox.grantRead(input.readId(), state.positions.commitIndex());
    } else {
      leader.reads.add(new ReadIndexRounds.PendingRead(Optional.empty(), input.readId()));
    }
  }

  /**
   * Returns whether the leader's lease permits it to grant a read immediately. The lease is checked after the read has
   * arrived, so no new leader can have committed a write that the read would miss.
   */
  private boolean hasLease(LeaderState leader) {
    return hasCommittedInTerm(leader)
        && leader.transfer.isEmpty()
        && leader.lease.isValid(state.self(), state.quorum(), state.now);
  }

  void onReadIndexRequest(LeaderState leader, NodeId from, ReadIndexRequest request) {
    if (request.isFromBlankNode()) {
      onBlankLearner(leader, from);
      if (state.membership().isVoter(from)) {
        // Ignores the admission request of a voter with an empty disk, because the acknowledgements
        // that it has lost still count. A delayed heartbeat may have told it that it is a learner.
        return;
      }
      if (!isMembershipCommitted()) {
        leader.blankLearnerReads.put(from, request.readId());
        return;
      }
    }
    ReadIndexRounds.PendingRead read =
        new ReadIndexRounds.PendingRead(Optional.of(from), request.readId());
    if (confirmsLeadership(leader, from, request)) {
      grant(read, state.positions.commitIndex());
    } else {
      leader.reads.add(read);
    }
  }

  /**
   * Returns whether this request itself proves that no newer leader existed when the read began. The sender was still
   * in this leader's term when it sent the request, so it hadn't voted for a newer leader. If the leader and the sender
   * form a quorum, no other quorum can have elected a newer leader before. A heartbeat round would prove nothing more.
   */
  private boolean confirmsLeadership(LeaderState leader, NodeId from, ReadIndexRequest request) {
    return hasCommittedInTerm(leader)
        && !request.isFromBlankNode()
        && state.quorum().isMetBy(voter -> voter.equals(state.self()) || voter.equals(from));
  }

  private void onBlankLearner(LeaderState leader, NodeId from) {
    Progress progress = leader.progress.get(from);
    if (progress != null && isProvisional(from, progress)) {
      // Acknowledgements from before the loss of the learner's disk must no longer count.
      leader.progress.put(from, progress.restarted(1));
    }
  }

  private boolean isMembershipCommitted() {
    return state.memberships.current().id().index() <= state.positions.commitIndex();
  }

  private void admitBlankLearnerReads(LeaderState leader) {
    if (!leader.blankLearnerReads.isEmpty() && isMembershipCommitted()) {
      leader.blankLearnerReads.forEach((from, readId) ->
          leader.reads.add(new ReadIndexRounds.PendingRead(Optional.of(from), readId)));
      leader.blankLearnerReads.clear();
    }
  }

  /** Returns whether an entry of this term is committed. Until then, the commit index may be outdated (trap R6). */
  boolean hasCommittedInTerm(LeaderState leader) {
    return state.positions.commitIndex() >= leader.firstIndexOfTerm;
  }

  private void grantConfirmed(LeaderState leader) {
    for (ReadIndexRounds.Confirmed confirmed :
        leader.reads.takeConfirmed(state.self(), state.quorum())) {
      for (ReadIndexRounds.PendingRead read : confirmed.reads()) {
        grant(read, confirmed.readIndex());
      }
    }
  }

  private void grant(ReadIndexRounds.PendingRead read, long readIndex) {
    if (read.follower().isPresent()) {
      state.outbox.send(
          read.follower().get(), new ReadIndexResponse(state.term(), read.readId(), readIndex));
    } else {
      state.outbox.grantRead(read.readId(), readIndex);
    }
  }

  // ---- Time

  /** Returns when this leader was last in contact with a quorum, which includes the leader itself. */
  private long quorumContactAt(LeaderState leader) {
    return state
        .quorum()
        .highestReached(voter -> {
          Progress progress = leader.progress.get(voter);
          return progress == null ? state.now : progress.lastContactAt();
        });
  }

  void onTimePassed(LeaderState leader) {
    long overdue = state.now - leader.nextHeartbeatAt;
    if (overdue >= state.config.heartbeatIntervalNanos()
        && quorumContactAt(leader) >= leader.resumedAt) {
      // This process was suspended, or got no CPU time. Restarts the check-quorum timeout, because
      // the followers had no heartbeats to respond to.
      leader.resumedAt = state.now;
    }
    if (state.now - quorumLostAt(leader) >= 0) {
      roles.becomeFollower(state.term(), Optional.empty()); // check-quorum (thesis §6.2)
      return;
    }
    if (overdue >= 0) {
      probeDisk(leader);
      witnessReplication.onHeartbeatDue();
      sendHeartbeats(leader);
    }
  }

  /**
   * Appends an empty entry while the backlog of other groups keeps this group from writing. Without a pending entry, the
   * leader wouldn't notice that its disk is stalled, and would reject proposals instead of stepping down (trap L16).
   */
  private void probeDisk(LeaderState leader) {
    if (state.isLogBacklogFull && leader.transfer.isEmpty()) {
      state.appendProbe();
    }
  }

  private long quorumLostAt(LeaderState leader) {
    return Math.max(quorumContactAt(leader), leader.resumedAt)
        + state.config.electionTimeoutNanos();
  }

  long nextDeadline(LeaderState leader) {
    return Math.min(leader.nextHeartbeatAt, quorumLostAt(leader));
  }

  private void sendHeartbeats(LeaderState leader) {
    leader.nextHeartbeatAt = state.nextHeartbeatAt();
    if (leader.lease.isEnabled()) {
      leader.reads.nextSequence();
      leader.lease.onSent(leader.reads.sequence(), state.now);
    }
    boolean quiesce = quiescence.onHeartbeatDue(leader);
    leader.progress.keySet().forEach(peer -> sendHeartbeat(leader, peer, quiesce));
  }

  /** Sends an extra heartbeat, which never asks the follower to become quiescent. */
  void sendHeartbeat(LeaderState leader, NodeId peer) {
    sendHeartbeat(leader, peer, false);
  }

  private void sendHeartbeat(LeaderState leader, NodeId peer, boolean quiesce) {
    Progress progress = Objects.requireNonNull(leader.progress.get(peer));
    state.outbox.send(
        peer,
        new HeartbeatRequest(
            state.term(),
            confirmedCommit(progress),
            leader.reads.sequence(),
            state.membership().isNonVotingLearner(peer)
                ? Optional.of(state.memberships.current().id())
                : Optional.empty(),
            quiesce,
            mustRetainLog(leader),
            state.directoryOf(peer),
            state.lineage.nonceOfTerm(state.term())));
  }

  /**
   * Returns the newest committed entry that the follower has acknowledged. If that entry has been compacted, this
   * method returns the entry that the previous heartbeat contained. A voter stops if its log no longer contains the
   * returned entry.
   */
  private EntryId confirmedCommit(Progress progress) {
    long heldIndex = Math.min(progress.matchIndex(), state.positions.commitIndex());
    if (state.log.hasTermAt(heldIndex)) {
      progress.setHeartbeatCommit(state.log.idAt(heldIndex));
    }
    return progress.heartbeatCommit();
  }

  /**
   * Creates the heartbeats and appends for all inputs since the last {@link Ready}. One message can cover several
   * inputs. If this node alone forms a quorum, this method also grants the waiting reads, because no heartbeat response
   * will confirm them (trap R12).
   */
  void prepareReady(LeaderState leader) {
    admitBlankLearnerReads(leader);
    boolean wasWoken = quiescence.takeOwedHeartbeat(leader);
    boolean newRound =
        hasCommittedInTerm(leader) && leader.reads.closeRound(state.positions.commitIndex());
    if (newRound || wasWoken) {
      sendHeartbeats(leader);
    }
    grantConfirmed(leader);
    leader.progress.forEach((to, progress) -> replicateTo(leader, to, progress));
  }
}
