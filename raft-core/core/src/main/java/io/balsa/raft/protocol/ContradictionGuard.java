package io.balsa.raft.protocol;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.AppendAccepted;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.message.Message.Contradiction;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.Outvoted;
import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.message.Message.ProposeAccepted;
import io.balsa.raft.message.Message.ReadIndexRequest;
import io.balsa.raft.message.Message.ReadIndexResponse;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.RoleState.FollowerState;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.protocol.membership.Epochs;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Detects members whose committed entries contradict each other, which happens after a disk was rolled back. Prevents replication
 * between the two histories, and stops the member that disagrees with the majority (decision 85).
 */
final class ContradictionGuard {
  /*
   * Raft assumes that no disk returns to an earlier state. If one does, its voter can help to elect a leader that lacks
   * committed entries, or a second leader of a term.
   *
   *   follower                                          leader
   *   a term or a nonce (see Lineage) contradicts its log
   *   refuses this leader           ── Contradiction ─► ignores this member; also after an acknowledgement beyond its log
   *                                 ◄─── Outvoted ───── has a quorum without it, and names its supporters
   *   stops, if these are a quorum of its own voters
   *
   * The follower checks the supporters itself, because the leader may have been rolled back to a membership in which it was the
   * only voter. If the follower was rolled back instead, it may not know the supporters. It then keeps its data, but no longer
   * campaigns.
   *
   * The follower's other voters may be a quorum without it, and then both histories continue. Only this follower hears both
   * leaders. If its own history has committed an entry since an earlier Outvoted message, it therefore tells all members of the
   * smaller quorum to stop campaigning.
   *
   * A history without a quorum has no leader that could notice the other one. Its nodes notice it in the responses to their
   * pre-votes, and send a Contradiction too, unless they have yielded. A leader that hears from more of these outsiders than it has
   * members gives way.
   */

  /**
   * For this many election timeouts after another history has claimed a quorum ({@link Outvoted}), a commit in a later term shows
   * that this node's history has a quorum too. An outsider's {@link Contradiction} counts equally long.
   */
  private static final int RECENT_TIMEOUTS = 10;

  private final CoreState state;
  private final RoleTransitions roles;

  /** The latest term whose leader this node refuses to follow because their logs contradict each other, if any. */
  private long refusedTerm = CoreState.NO_TERM;

  /**
   * The term and the time of the first recent claim that another history has a quorum ({@link Outvoted}), which this node
   * survived.
   */
  private long outvotedInTerm = Long.MAX_VALUE;

  private long outvotedAt;

  /** The peers whose pre-vote responses have shown a contradicting history since this node's last election timeout. */
  private final Set<NodeId> contradictingPeers = new TreeSet<>();

  ContradictionGuard(CoreState state, RoleTransitions roles) {
    this.state = state;
    this.roles = roles;
  }

  /**
   * Returns whether the usual Raft rules may handle the message: false if it comes from a contradicting history, or is meant only
   * for this class. This node has already adopted any higher term.
   *
   * @throws DataCorruptionException if a majority continues with another history than this node's
   */
  boolean admits(NodeId from, long directory, Message message) {
    boolean isForOtherRules =
        !(message instanceof Contradiction
            || message instanceof Outvoted
            || message instanceof InstallSnapshotRequest);
    if (message.term() != state.term()) {
      return isForOtherRules;
    }
    if (isFromSecondLeader(from, message)) {
      // This term has two leaders. Moving to the next term makes both step down.
      roles.becomeFollower(state.term() + 1, Optional.empty());
      return true;
    }
    if (message instanceof Outvoted verdict && verdict.directory() == Outvoted.WHOLE_QUORUM) {
      onQuorumOutvoted(from, verdict);
      return false;
    }
    boolean isSameHistory =
        state.role instanceof LeaderState leader
            ? admitsMember(leader, from, directory, message)
            : admitsLeader(from, message);
    return isSameHistory && isForOtherRules;
  }

  private boolean isFromSecondLeader(NodeId from, Message message) {
    return (message instanceof AppendRequest || message instanceof HeartbeatRequest)
        && !state.role.leader().orElse(from).equals(from);
  }

  // ---- At a follower

  private boolean admitsLeader(NodeId from, Message message) {
    if (message instanceof Outvoted verdict && verdict.directory() == state.host.directory()) {
      onOutvoted(from, verdict);
      return false;
    }
    if (!contradicts(message)) {
      return true;
    }
    if (refusedTerm != state.term() && state.problem().isEmpty()) {
      reportUndecided(from);
    }
    refuseLeader();
    state.outbox.sendAfterPersist(from, new Contradiction(state.term()));
    return false;
  }

  /**
   * Returns whether any entry that a leader's message refers to contradicts this node's log. A read index also identifies an
   * entry, because a leader grants reads only at entries of its own term.
   */
  private boolean contradicts(Message message) {
    boolean isRefused = refusedTerm == state.term();
    return switch (message) {
      case AppendRequest append ->
          isRefused
              || contradicts(append.prev(), append.prevNonce())
              || contradicts(append.entries());
      case HeartbeatRequest heartbeat ->
          isRefused
              || isUsedTwice(heartbeat.term(), heartbeat.nonce())
              || contradicts(heartbeat.leaderCommit(), Lineage.UNKNOWN);
      case ReadIndexResponse read ->
          isRefused || contradicts(new EntryId(read.term(), read.readIndex()), Lineage.UNKNOWN);
      case ProposeAccepted accepted -> isRefused || contradicts(accepted.first(), Lineage.UNKNOWN);
      case InstallSnapshotRequest request -> contradicts(request.meta());
      default -> false;
    };
  }

  private boolean contradicts(List<Entry> entries) {
    for (int i = 0; i < entries.size() && entries.get(i).index() <= state.log.lastIndex(); i++) {
      if (contradicts(entries.get(i).id(), Lineage.nonceIn(entries.get(i)))) {
        return true;
      }
    }
    return false;
  }

  boolean contradicts(SnapshotMeta snapshot) {
    return contradicts(snapshot.last(), Lineage.decode(snapshot.lineage()));
  }

  /**
   * Returns whether another history, which is committed through {@code last}, contradicts this node's. Also works if {@code last}
   * is far beyond this node's log. If the other lineage begins only after the commit index, its oldest term must at least be newer
   * than this node's committed entries.
   */
  private boolean contradicts(EntryId last, Lineage other) {
    long common = Math.min(last.index(), state.positions.commitIndex());
    EntryId oldest = other.earliestStart();
    return contradicts(last, other.nonceAt(last.index()))
        || Lineage.differ(state.lineage.nonceAt(common), other.nonceAt(common))
        || (isBeyondComparison(other) && contradicts(oldest, other.nonceAt(oldest.index())));
  }

  /** Returns whether the other lineage has dropped its terms through this node's commit index. */
  boolean isBeyondComparison(Lineage other) {
    long commitIndex = state.positions.commitIndex();
    return commitIndex > 0 && other.isFull() && other.earliestStart().index() > commitIndex;
  }

  private boolean contradicts(EntryId id, long nonce) {
    long commitIndex = state.positions.commitIndex();
    return isUsedTwice(id.term(), nonce)
        || (id.index() <= commitIndex && Lineage.differ(state.lineage.nonceAt(id.index()), nonce))
        || (id.term() > 0 && state.log.contradicts(id, commitIndex));
  }

  /**
   * Returns whether this node's log has this term with another nonce, so that two leaders have used the term. Uncommitted entries
   * count too, because they would be mistaken for the leader's (Log Matching).
   */
  private boolean isUsedTwice(long term, long nonce) {
    return Lineage.differ(state.lineage.nonceOfTerm(term), nonce);
  }

  /**
   * Checks a received snapshot again, after it has replaced this node's own. As far as the lineages reach, the replaced one had
   * no command that the new one lacks: both were compared when the last chunk arrived, and no local snapshot is taken during a transfer.
   *
   * @throws DataCorruptionException if this node has committed another history while the snapshot's last chunk was written
   */
  void checkStored(SnapshotMeta snapshot) {
    if (contradicts(snapshot)) {
      throw new DataCorruptionException.Outvoted(finding("the snapshot that it has stored"));
    }
  }

  /**
   * Returns whether the sender has committed a term that contradicts this node's history. Such a response neither removes this node nor counts as
   * a pre-vote, because its sender may have forgotten committed entries. Real votes need no comparison: the pre-vote has already
   * found a quorum without the sender. After a recovery, which begins a new epoch, the histories may differ.
   */
  boolean isFromOtherHistory(PreVoteResponse response) {
    Lineage other = Lineage.decode(response.lineage());
    return Epochs.of(response.term()) == Epochs.of(state.term())
        && contradicts(other.latestStart(), other);
  }

  /**
   * Handles a response {@linkplain #isFromOtherHistory from another history}. This node yields if a quorum of its own voters has
   * that history. Until it has yielded, it tells the sender about the contradiction.
   */
  void onOtherHistory(NodeId from, PreVoteResponse response) {
    boolean isExcluded = response.excludedBy().isPresent();
    if (!isExcluded && state.role.leader().isPresent()) {
      return; // The election is over, and its winner deals with the sender.
    }
    contradictingPeers.add(from);
    if (state.quorum().isMetBy(contradictingPeers::contains)) {
      stopCampaigning();
    }
    if (state.hasRecoveredLog()) {
      // The message has the sender's term, because this node's could depose a healthy leader.
      state.outbox.send(from, new Contradiction(response.term()));
    }
    if (isExcluded) {
      reportExclusion(from);
    } else if (state.problem().isEmpty()) {
      reportUndecided(from);
    }
  }

  /** Forgets the responses to the previous pre-vote, because their senders may have been repaired since then. */
  void onElectionTimeout() {
    contradictingPeers.clear();
  }

  /**
   * Stops following the leader of the current term. Doesn't abort a running pre-vote: on a link with high latency, that leader's
   * heartbeats would otherwise abort every pre-vote.
   */
  private void refuseLeader() {
    refusedTerm = state.term();
    roles.abandonOverdueElection();
    if (state.role instanceof FollowerState follower) {
      roles.clearLeader(follower);
    }
  }

  private void onOutvoted(NodeId leader, Outvoted verdict) {
    Membership own = state.memberships.at(state.positions.commitIndex()).membership();
    List<NodeId> supporters = verdict.supporters();
    if (new JointQuorum(own).isMetBy(supporters::contains)) {
      throw new DataCorruptionException.Outvoted(
          "%s. The majority %s continues without them, so acknowledged writes may be lost"
              .formatted(finding(leader), supporters));
    }
    refuseLeader();
    if (outvotedInTerm > state.term() || !isRecent(outvotedAt)) {
      outvotedInTerm = state.term();
      outvotedAt = state.now;
    }
    if (state.log.termAt(state.positions.commitIndex()) > outvotedInTerm
        && state.hasRecoveredLog()) {
      arbitrate(leader, supporters, own);
    } else if (2 * supporters.size() > own.voters().size()) {
      stopCampaigning();
    }
    reportSplit(leader, supporters, own);
  }

  /**
   * Handles two contradicting histories that both have a quorum: tells the side with fewer voters to stop electing leaders. This
   * node's side wins a tie.
   */
  private void arbitrate(NodeId otherLeader, List<NodeId> supporters, Membership own) {
    if (supporters.size() > own.voters().size()) {
      tellMembers(new Outvoted(state.term(), Outvoted.WHOLE_QUORUM, supporters));
      stopCampaigning();
    } else {
      state.outbox.send(
          otherLeader,
          new Outvoted(state.term(), Outvoted.WHOLE_QUORUM, List.copyOf(own.voters())));
    }
  }

  private void tellMembers(Outvoted verdict) {
    state.membership().members().stream()
        .filter(member -> !member.equals(state.self()))
        .forEach(member -> state.outbox.send(member, verdict));
  }

  private void onQuorumOutvoted(NodeId from, Outvoted verdict) {
    if (state.membership().contains(from) && refusedTerm != state.term()) {
      giveWay(verdict);
    }
  }

  private boolean isRecent(long time) {
    return state.now - time <= RECENT_TIMEOUTS * state.config.electionTimeoutNanos();
  }

  /**
   * Gives way to another history: steps down, and starts no more elections. A leader also tells its followers. If a follower misses
   * the message and is elected, it gives way only when it has received the same evidence itself.
   */
  private void giveWay(Outvoted verdict) {
    if (state.role instanceof LeaderState) {
      tellMembers(verdict);
    }
    roles.clearLeader(roles.becomeFollower(state.term(), Optional.empty()));
    stopCampaigning();
    reportSplit("other nodes", verdict.supporters(), state.membership());
  }

  /**
   * Durably prevents this node from starting elections, by recording its log as incomplete. Its quorum then can't continue to
   * serve a second history, even after a restart.
   */
  private void stopCampaigning() {
    if (state.hasRecoveredLog()) {
      state.recordLostThrough(new EntryId(state.term(), state.log.lastIndex() + 1));
    }
  }

  private void reportUndecided(NodeId other) {
    state.reportProblem(
        finding(other)
            + ". Start all members: if a majority agrees, the others set their data aside and are refilled. If this lasts, no history has a majority: recover the cluster from the member whose data you want to keep");
  }

  private void reportExclusion(NodeId other) {
    state.reportProblem(
        "%1$s. This node is no member in that history. To keep that history, stop this node. If %2$s then has no leader, recover the cluster from %2$s. Then add this node there, and start it with an empty directory and %3$s. To keep this history, recover the cluster from this node"
            .formatted(finding(other), other, RefillAdvice.SETTING));
  }

  private void reportSplit(Object other, List<NodeId> supporters, Membership own) {
    state.reportProblem(
        "%s. %s follow that history, but are no majority of this node's voters %s. To keep that history, start this node with an empty directory and %s. To keep this one, stop those members; if no leader appears, recover the cluster from this node"
            .formatted(finding(other), supporters, own.voters(), RefillAdvice.SETTING));
  }

  private String finding(Object other) {
    return "the entries of %s, committed through %s, contradict those of %s, because some member's disk was restored from an older copy"
        .formatted(state.self(), state.log.idAt(state.positions.commitIndex()), other);
  }

  // ---- At the leader

  private boolean admitsMember(LeaderState leader, NodeId from, long directory, Message message) {
    if (message instanceof Contradiction && !state.membership().contains(from)) {
      onOutsiderContradicts(leader, from);
      return false;
    }
    Long dissenting = leader.dissents.get(from);
    if (dissenting != null && dissenting == directory && !isFromBlankNode(message)) {
      List<NodeId> supporters = supporters(leader);
      if (state.quorum().isMetBy(supporters::contains)) {
        state.outbox.send(from, new Outvoted(state.term(), directory, supporters));
      }
      return false;
    }
    if (message instanceof Contradiction
        || (message instanceof AppendAccepted accepted
            && accepted.matchIndex() > state.log.lastIndex())) {
      leader.dissents.put(from, directory);
      return false;
    }
    leader.dissents.remove(from);
    return true;
  }

  /**
   * Gives way if more nodes of another history are running than this one has members, learners included. A single node with an
   * abandoned history therefore stops nothing.
   */
  private void onOutsiderContradicts(LeaderState leader, NodeId from) {
    Map<NodeId, Long> outsiders = leader.contradictingOutsiders;
    outsiders.put(from, state.now);
    outsiders.keySet().removeIf(state.membership()::contains);
    outsiders.values().removeIf(reportedAt -> !isRecent(reportedAt));
    if (outsiders.size() > state.membership().members().size()) {
      giveWay(new Outvoted(state.term(), Outvoted.WHOLE_QUORUM, List.copyOf(outsiders.keySet())));
    }
  }

  private static boolean isFromBlankNode(Message message) {
    return message instanceof ReadIndexRequest request && request.isFromBlankNode();
  }

  private List<NodeId> supporters(LeaderState leader) {
    List<NodeId> supporters = new ArrayList<>(List.of(state.self()));
    leader.progress.forEach((member, progress) -> {
      if (state.membership().isVoter(member)
          && progress.matchIndex() >= leader.firstIndexOfTerm
          && state.now - progress.lastContactAt() < state.config.electionTimeoutNanos()
          && !leader.dissents.containsKey(member)) {
        supporters.add(member);
      }
    });
    return supporters;
  }
}
