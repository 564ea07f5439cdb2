package io.balsa.raft.protocol;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.AppendAccepted;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.message.Message.Contradiction;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.Outvoted;
import io.balsa.raft.message.Message.ProposeAccepted;
import io.balsa.raft.message.Message.ReadIndexRequest;
import io.balsa.raft.message.Message.ReadIndexResponse;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.RoleState.Dissent;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Keeps two histories of one group apart, and stops the member that disagrees with the majority (decision 85). */
final class ContradictionGuard {
  /*
   * Raft assumes that no disk returns to an earlier state. If one does, its voter can help to elect a leader that lacks
   * committed entries, or a second leader of a term.
   *
   *   follower                                          leader
   *   a term in a message contradicts its commits
   *   refuses this leader           ── Contradiction ─► ignores this member; also after an acknowledgement beyond its log
   *                                 ◄─── Outvoted ───── still leads an election timeout later, and names its supporters
   *   stops, if these are a quorum of its own voters
   *
   * A leader's word alone isn't enough, because it may have returned to a membership in which it was the only voter.
   */

  private final CoreState state;
  private final RoleTransitions roles;

  /** The latest term whose leader this node refuses; negative if there is none. */
  private long refusedTerm = -1;

  ContradictionGuard(CoreState state, RoleTransitions roles) {
    this.state = state;
    this.roles = roles;
  }

  /**
   * Returns whether the other rules may handle the message. This node has already adopted any higher term.
   *
   * @throws DataCorruptionException if a majority continues with another history than this node's
   */
  boolean admits(NodeId from, long directory, Message message) {
    boolean isForOtherRules = !(message instanceof Contradiction || message instanceof Outvoted);
    if (message.term() != state.term()) {
      return isForOtherRules;
    }
    if (isFromSecondLeader(from, message)) {
      // The new term deposes both.
      roles.becomeFollower(state.term() + 1, Optional.empty());
      return true;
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
    if (!contradictsCommits(message)) {
      return true;
    }
    refuseLeader();
    state.outbox.sendAfterPersist(from, new Contradiction(state.term()));
    return false;
  }

  /** Compares each entry that a leader's message names. A leader grants reads only at entries of its own term. */
  private boolean contradictsCommits(Message message) {
    if (message instanceof AppendRequest append) {
      return contradictsCommits(append.prev()) || contradictsCommits(append.entries());
    } else if (message instanceof HeartbeatRequest heartbeat) {
      return contradictsCommits(heartbeat.leaderCommit());
    } else if (message instanceof ReadIndexResponse read) {
      return contradictsCommits(new EntryId(read.term(), read.readIndex()));
    }
    return message instanceof ProposeAccepted accepted && contradictsCommits(accepted.first());
  }

  private boolean contradictsCommits(List<Entry> entries) {
    for (int i = 0;
        i < entries.size() && entries.get(i).index() <= state.positions.commitIndex();
        i++) {
      if (contradictsCommits(entries.get(i).id())) {
        return true;
      }
    }
    return false;
  }

  private boolean contradictsCommits(EntryId id) {
    return refusedTerm == state.term()
        || (id.term() > 0 && state.log.contradicts(id, state.positions.commitIndex()));
  }

  private void refuseLeader() {
    refusedTerm = state.term();
    roles.clearLeader(roles.becomeFollower(state.term(), Optional.empty()));
  }

  private void onOutvoted(NodeId leader, Outvoted verdict) {
    long commitIndex = state.positions.commitIndex();
    Membership own = state.memberships.at(commitIndex).membership();
    String finding =
        "the entries that %s has committed through %s contradict the log of %s, because a disk was restored from an older copy"
            .formatted(state.self(), state.log.idAt(commitIndex), leader);
    if (new JointQuorum(own).isMetBy(verdict.supporters()::contains)) {
      throw new DataCorruptionException(
          finding
              + ". The majority "
              + verdict.supporters()
              + " continues without them, so acknowledged writes may be lost");
    }
    refuseLeader();
    state.problem =
        "%s. %s follow that log, but are no majority of the voters %s. Decide which history to keep, and start the members of the other one with empty directories"
            .formatted(finding, verdict.supporters(), own.voters());
  }

  // ---- At the leader

  private boolean admitsMember(LeaderState leader, NodeId from, long directory, Message message) {
    Dissent dissent = leader.dissents.get(from);
    if (dissent != null && dissent.directory() == directory && !isFromBlankNode(message)) {
      // By then, check-quorum has deposed a leader that needs this member.
      if (state.now - dissent.since() >= state.config.electionTimeoutNanos()) {
        state.outbox.send(from, new Outvoted(state.term(), directory, supporters(leader)));
      }
      return false;
    }
    if (message instanceof Contradiction
        || (message instanceof AppendAccepted accepted
            && accepted.matchIndex() > state.log.lastIndex())) {
      leader.dissents.put(from, new Dissent(directory, state.now));
      return false;
    }
    leader.dissents.remove(from);
    return true;
  }

  private static boolean isFromBlankNode(Message message) {
    return message instanceof ReadIndexRequest request && request.isFromBlankNode();
  }

  private List<NodeId> supporters(LeaderState leader) {
    List<NodeId> supporters = new ArrayList<>(List.of(state.self()));
    leader.progress.forEach(
        (member, progress) -> {
          if (progress.matchIndex() >= leader.firstIndexOfTerm
              && state.now - progress.lastContactAt() < state.config.electionTimeoutNanos()
              && !leader.dissents.containsKey(member)) {
            supporters.add(member);
          }
        });
    return supporters;
  }
}
