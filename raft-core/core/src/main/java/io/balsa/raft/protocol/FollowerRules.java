package io.balsa.raft.protocol;

import io.balsa.raft.message.Message.AppendAccepted;
import io.balsa.raft.message.Message.AppendRejected;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.HeartbeatResponse;
import io.balsa.raft.message.Message.ProposeAccepted;
import io.balsa.raft.message.Message.ProposeRejected;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.message.Message.ReadIndexRequest;
import io.balsa.raft.message.Message.ReadIndexResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.RoleState.FollowerState;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.proposal.ForwardedProposals.Range;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The rules for followers: replicating the log (paper §5.3), and forwarding proposals and reads to the leader. */
final class FollowerRules {
  /** The maximum size of the proposals in one message to the leader. */
  private static final long FORWARD_BYTES_MAX = 1 << 20;

  private final CoreState state;
  private final RoleTransitions roles;
  private final Quiescence quiescence;

  FollowerRules(CoreState state, RoleTransitions roles, Quiescence quiescence) {
    this.state = state;
    this.roles = roles;
    this.quiescence = quiescence;
  }

  private FollowerState onLeaderContact(NodeId leader) {
    FollowerState follower = roles.becomeFollower(state.term(), Optional.of(leader));
    follower.lastLeaderContactAt = state.now;
    state.stickiness.onLeaderContact(leader, state.now);
    state.electionTimer.restart(state.now);
    return follower;
  }

  /**
   * Handles an append. An append that only announces a new commit index gets no response if the leader already knows
   * everything that the response would contain. If the earlier response was lost, the leader asks again, and that
   * request announces nothing new.
   */
  void onAppendRequest(NodeId from, AppendRequest request) {
    FollowerState follower = onLeaderContact(from);
    EntryId prev = request.prev();
    List<Entry> entries = request.entries();
    if (state.storesNoCommands && entries.stream().anyMatch(FollowerRules::isCommand)) {
      return; // the leader must not count this witness as a copy of the data
    }
    long commitIndex = state.positions.commitIndex();
    if (prev.index() < commitIndex) {
      // Skips the entries that are already committed here. The ContradictionGuard has compared them
      // with this log, as far as possible (trap L21).
      long committedCount = Math.min(commitIndex - prev.index(), entries.size());
      entries = entries.subList((int) committedCount, entries.size());
      prev = state.log.idAt(commitIndex);
    }
    if (!state.log.matches(prev)) {
      reject(from, request.prev().index(), state.log.lastAtMost(prev));
      return;
    }
    appendNew(entries);
    long verifiedIndex = prev.index() + entries.size();
    state.positions.commitThrough(Math.min(request.leaderCommit(), verifiedIndex));
    boolean isCommitNew = state.positions.commitIndex() > commitIndex;
    if (!isCommitNew || verifiedIndex > follower.acknowledgedIndex) {
      follower.acknowledgedIndex = verifiedIndex;
      state.outbox.sendAfterPersist(from, new AppendAccepted(state.term(), verifiedIndex));
    }
  }

  private void reject(NodeId leader, long prevIndex, EntryId hint) {
    state.outbox.sendAfterPersist(
        leader, new AppendRejected(state.term(), prevIndex, hint, state.incomingSnapshotIndex));
  }

  private static boolean isCommand(Entry entry) {
    return entry.kind() == Entry.Kind.COMMAND;
  }

  /**
   * "If an existing entry conflicts with a new one (same index but different terms), delete the existing entry and all
   * that follow it. Append any new entries not already in the log." Without a conflict, nothing is deleted: a late,
   * shorter request must not truncate the log (trap L2).
   */
  private void appendNew(List<Entry> entries) {
    boolean diverged = false;
    for (Entry entry : entries) {
      diverged = diverged || !state.log.matches(entry.id());
      if (diverged) {
        state.append(entry);
      }
    }
  }

  /**
   * Handles a heartbeat, which contains the id of a committed entry that this node has acknowledged to the leader.
   *
   * @throws DataCorruptionException if this node is a voter and its log no longer contains that entry. A quorum may
   *     have counted this node's acknowledgement of the entry. Without the entry, this node could help to elect a
   *     leader that lacks it. The heartbeat tells this node whether it is a voter, because the membership in its own
   *     log may be outdated. A node that was admitted with a blank disk may lack what its former disk has acknowledged
   */
  void onHeartbeatRequest(NodeId from, HeartbeatRequest request) {
    FollowerState follower = onLeaderContact(from);
    if (holdsCommitted(request.leaderCommit())) {
      state.positions.commitThrough(request.leaderCommit().index());
    } else if (request.learnerSince().isEmpty() && !state.mayHaveLost(request.leaderCommit())) {
      throw new DataCorruptionException.RolledBack(
          String.format(
              "this node (%s) acknowledged to %s all entries through %s, but this node's log now"
                  + " ends with %s: its disk was lost or restored from an older copy",
              state.self(), from, request.leaderCommit(), state.log.last()));
    } else if (request.learnerSince().isPresent()) {
      // This learner lacks entries that it has acknowledged, so it requests them with a rejection.
      // In an idle group, the leader would otherwise see nothing left to send.
      reject(from, request.leaderCommit().index(), state.log.lastAtMost(request.leaderCommit()));
    }
    state.mustRetainLog = request.retainLog();
    quiescence.onHeartbeat(follower, request);
    boolean isLagging =
        state.applyLag.update(state.positions, state.now)
            || state.isRestoring()
            || state.health.isSuspect(state.now);
    state.outbox.send(
        from,
        new HeartbeatResponse(
            state.term(),
            request.readSequence(),
            follower.isQuiescent,
            isLagging,
            state.version,
            state.health.writeNanos(state.now)));
  }

  /** Returns whether the log contains the committed entry. All logs are identical through the commit index. */
  private boolean holdsCommitted(EntryId id) {
    if (id.index() <= state.positions.commitIndex()) {
      return true;
    }
    return id.term() == 0 ? id.index() <= state.log.lastIndex() : state.log.matches(id);
  }

  /** Notifies a stale leader of the current term. */
  void notifyStaleLeader(NodeId staleLeader) {
    state.outbox.sendAfterPersist(staleLeader, new HeartbeatResponse(state.term(), 0, false));
  }

  /**
   * Installs a complete snapshot from the snapshot store. All entries that the snapshot covers were committed in this
   * node's current term or earlier, so the current leader's log also contains them (Leader Completeness, paper §5.4).
   * This node therefore acknowledges the snapshot to the current leader, even if another node sent it.
   */
  void onSnapshotReceived(NodeId from, SnapshotMeta meta) {
    if (meta.index() > state.positions.commitIndex()) {
      if (state.log.matches(meta.last())) {
        state.positions.commitThrough(meta.index()); // the log already contains these entries
      } else {
        install(meta);
      }
    }
    long matchIndex = Math.max(meta.index(), state.positions.commitIndex());
    if (!(state.role instanceof LeaderState)) {
      NodeId recipient = state.role.leader().orElse(from);
      state.outbox.sendAfterPersist(recipient, new AppendAccepted(state.term(), matchIndex));
    }
  }

  /** Replaces the log. A candidate abandons its election, because its vote requests describe the old log. */
  private void install(SnapshotMeta meta) {
    if (!(state.role instanceof LeaderState)) {
      roles.becomeFollower(state.term(), Optional.empty()); // A follower keeps its leader.
    }
    state.install(meta);
  }

  void onPropose(Input.Propose input) {
    Optional<NodeId> leader = state.role.leader();
    if (leader.isEmpty() || !(state.role instanceof FollowerState)) {
      state.outbox.reject(
          input.firstProposalId(), input.commands().size(), state.leaderlessReason(), leader);
      return;
    }
    forward(leader.get(), input);
  }

  private void forward(NodeId leader, Input.Propose input) {
    List<Bytes> commands = input.commands();
    int from = 0;
    while (from < commands.size()) {
      int to = from + 1;
      long bytes = commands.get(from).size();
      while (to < commands.size() && bytes + commands.get(to).size() <= FORWARD_BYTES_MAX) {
        bytes += commands.get(to).size();
        to++;
      }
      long firstId = input.firstProposalId() + from;
      state.forwardedProposals.add(
          new Range(firstId, to - from), commands.get(from), state.term(), state.now);
      state.outbox.send(
          leader, new ProposeRequest(state.term(), firstId, commands.subList(from, to)));
      from = to;
    }
  }

  /** Also accepts the response of a former leader, because the new leader may still commit the appended proposals. */
  void onProposeAccepted(ProposeAccepted response) {
    if (state.forwardedProposals.complete(response.firstProposalId(), response.term())) {
      state.outbox.accept(response.firstProposalId(), response.count(), response.first());
    }
  }

  void onProposeRejected(ProposeRejected response) {
    if (state.forwardedProposals.complete(response.firstProposalId(), response.term())) {
      state.outbox.reject(
          response.firstProposalId(), response.count(), response.reason(), state.role.leader());
    }
  }

  /** Rejects the forwarded proposals that a former leader has lost. Applies to every role. */
  void rejectLostProposals() {
    if (state.forwardedProposals.isEmpty()) {
      return;
    }
    long committedTerm = state.log.termAt(state.positions.commitIndex());
    long deadlineMax = state.now + state.config.electionTimeoutNanos();
    for (Range lost : state.forwardedProposals.takeLost(committedTerm, deadlineMax)) {
      state.outbox.reject(
          lost.firstProposalId(), lost.count(), RejectReason.LEADER_CHANGED, state.role.leader());
    }
  }

  /** Reports an unknown outcome for forwarded proposals without a response. Applies to every role. */
  void expireProposals() {
    state
        .forwardedProposals
        .takeOverdue(state.now)
        .forEach(range -> state.outbox.reportUnknown(range.firstProposalId(), range.count()));
  }

  void onReadBarrier(long readId) {
    if (state.role instanceof FollowerState follower && follower.leader().isPresent()) {
      follower.reads.add(readId);
    } else {
      state.outbox.rejectRead(readId, state.leaderlessReason(), Optional.empty());
    }
  }

  void onReadIndexResponse(ReadIndexResponse response) {
    if (state.role instanceof FollowerState follower) {
      for (long readId : follower.reads.complete(response.readId())) {
        state.outbox.grantRead(readId, response.readIndex());
      }
    }
  }

  void onTimePassed(FollowerState follower) {
    follower
        .leader()
        .ifPresent(leader ->
            follower.reads.takeOverdue(state.now).forEach(readId -> askReadIndex(leader, readId)));
  }

  /** Sends one read index request for all reads that have arrived since the last {@link Ready}. */
  void prepareReady(FollowerState follower) {
    if (follower.leader().isPresent()) {
      OptionalLong readId = follower.reads.openRequest(state.now);
      readId.ifPresent(id -> askReadIndex(follower.leader().get(), id));
    }
  }

  private void askReadIndex(NodeId leader, long readId) {
    state.outbox.send(leader, new ReadIndexRequest(state.term(), readId));
  }
}
