package io.balsa.raft.protocol;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.message.Message.TimeoutNow;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.RoleState.Removal;
import io.balsa.raft.protocol.membership.MemberVersions;
import io.balsa.raft.protocol.membership.MembershipRules;
import io.balsa.raft.protocol.quorum.JointQuorum;
import io.balsa.raft.protocol.replication.Progress;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Changes the membership by joint consensus (paper §6).
 *
 * <pre>
 *   C_old ── change ──► C_old,new ── committed: the leader continues ──► C_new
 *            accepted   both majorities                                  committed: complete
 * </pre>
 *
 * <p>As soon as a joint configuration is committed, the current leader appends the C_new entry, even if a previous
 * leader started the change. As soon as a promotable learner has caught up, the leader starts its promotion.
 */
final class MembershipChanger {
  /** The maximum lag of a new voter, in entries. Even healthy followers sometimes lag this much. */
  private static final long CAUGHT_UP_ENTRIES_MAX = 1_000;

  private final CoreState state;
  private final RoleTransitions roles;
  private final LeaderRules leaderRules;

  MembershipChanger(CoreState state, RoleTransitions roles, LeaderRules leaderRules) {
    this.state = state;
    this.roles = roles;
    this.leaderRules = leaderRules;
  }

  void onChangeMembership(LeaderState leader, Input.ChangeMembership input) {
    Optional<RejectReason> rejectReason = rejectReason(leader, input.change());
    if (rejectReason.isPresent()) {
      state.outbox.reject(input.proposalId(), 1, rejectReason.get(), leader.leader());
      return;
    }
    Membership next = MembershipRules.firstStep(state.membership(), input.change());
    state.outbox.accept(input.proposalId(), 1, append(leader, next));
  }

  private Optional<RejectReason> rejectReason(LeaderState leader, MembershipChange change) {
    MembershipEntry current = state.memberships.current();
    Membership membership = current.membership();
    if (leader.transfer.isPresent()) {
      return Optional.of(RejectReason.LEADERSHIP_TRANSFER);
    }
    if (change.expected().isPresent() && !change.expected().get().equals(current.id())) {
      return Optional.of(RejectReason.MEMBERSHIP_MISMATCH);
    }
    // Reject changes until an entry of this term and the previous change are committed. Otherwise,
    // two leaders could commit two changes of the same membership with majorities that don't
    // overlap (raft-dev, July 2015; traps M1, M2).
    boolean isSettled =
        state.positions.commitIndex() >= leader.firstIndexOfTerm
            && current.id().index() <= state.positions.commitIndex();
    if (!isSettled || membership.isJoint()) {
      return Optional.of(RejectReason.CHANGE_IN_PROGRESS);
    }
    if (MembershipRules.isNoOp(membership, change)) {
      return Optional.of(RejectReason.NOTHING_TO_CHANGE);
    }
    Optional<RejectReason> witnessProblem = MembershipRules.witnessProblem(membership, change);
    if (witnessProblem.isPresent()) {
      return witnessProblem;
    }
    if (change.version() > membership.version()
        && !membership.olderThan(change.version()).isEmpty()) {
      return Optional.of(RejectReason.MEMBER_TOO_OLD);
    }
    if (addsLaggingVoter(leader, change)) {
      return Optional.of(RejectReason.NOT_CAUGHT_UP);
    }
    return mayNeedBlankVoter(leader, change)
        ? Optional.of(RejectReason.CHANGE_IN_PROGRESS)
        : Optional.empty();
  }

  /**
   * Returns whether the new majority may depend on a voter with a blank disk. Admitting such a voter takes another membership
   * change, so the two changes would wait for each other forever.
   */
  private boolean mayNeedBlankVoter(LeaderState leader, MembershipChange change) {
    return !new JointQuorum(Membership.ofVoters(change.voters()))
        .isMetBy(voter -> {
          Progress progress = leader.progress.get(voter);
          return voter.equals(state.self())
              || (progress != null && hasAcknowledgedAnything(progress));
        });
  }

  private boolean addsLaggingVoter(LeaderState leader, MembershipChange change) {
    for (NodeId voter : change.voters()) {
      if (!state.membership().voters().contains(voter)) {
        Progress progress = leader.progress.get(voter);
        // The leader also keeps the progress of removed members. Their disks may have been replaced
        // since their removal, so a new voter must also be a current member.
        boolean mayVote =
            progress != null
                && state.membership().contains(voter)
                && knowsItsKind(voter, progress)
                && MemberVersions.isRecentEnough(state.membership(), voter, progress)
                && (change.requiresCaughtUpVoters()
                    ? isCaughtUp(leader, voter, progress)
                    : hasAcknowledgedAnything(progress));
        if (!mayVote) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Returns whether the learner lacks only a few committed entries and has acknowledged an entry of this term. Without
   * this acknowledgement, a learner that has received no entries would count as caught up while the log is short. It must
   * also have stored its addition: until then, a former member considers itself removed, and may delete its data (trap M20).
   */
  private boolean isCaughtUp(LeaderState leader, NodeId learner, Progress progress) {
    long lagMax = Math.min(state.config.appendEntriesMax(), CAUGHT_UP_ENTRIES_MAX);
    return progress.matchIndex() + lagMax >= state.positions.commitIndex()
        && progress.matchIndex() >= leader.firstIndexOfTerm
        && progress.matchIndex() >= state.memberships.memberSince(learner);
  }

  /**
   * Returns false for a witness that hasn't stored the entry that added it. As a voter, it could need a snapshot with
   * this entry from a new leader that can't apply the entry without the witness (trap S13).
   */
  private boolean knowsItsKind(NodeId learner, Progress progress) {
    return progress.matchIndex() >= state.memberships.witnessSince(learner);
  }

  /**
   * Handles the request of a node with an empty disk to be admitted to the group. The request may arrive late, after the node has
   * been admitted, so it counts only while the node has acknowledged no entry that is newer than its first request.
   */
  void onBlankNode(LeaderState leader, NodeId node, long requestId) {
    long since = leader.blankSince.computeIfAbsent(requestId, id -> state.log.last().index());
    Progress progress = leader.progress.get(node);
    if (progress == null || progress.matchIndex() <= since) {
      demoteLostVoter(leader, node);
    }
  }

  /**
   * Makes a voter that runs without its data a promotable learner, so that it can be admitted and refilled. The voter must not
   * have responded from its recorded directory for an election timeout. The remaining voters in contact must form a quorum, so
   * that the demotion can't block the group.
   */
  void demoteLostVoter(LeaderState leader, NodeId node) {
    Membership current = state.membership();
    SortedSet<NodeId> voters = new TreeSet<>(current.voters());
    boolean isSilentVoter = voters.remove(node) && !isInContact(leader, node);
    boolean staysAvailable =
        new JointQuorum(Membership.ofVoters(voters))
            .isMetBy(voter -> isInContact(leader, voter) && hasOutlasted(leader, voter, node));
    if (!isSilentVoter || !staysAvailable) {
      return;
    }
    SortedSet<NodeId> learners = new TreeSet<>(current.learners());
    SortedSet<NodeId> promotable = new TreeSet<>(current.promotable());
    learners.add(node);
    promotable.add(node);
    MembershipChange change =
        new MembershipChange(Optional.empty(), voters, learners, promotable, true);
    if (rejectReason(leader, change).isEmpty()) {
      append(leader, MembershipRules.firstStep(current, change));
    }
  }

  /**
   * Returns whether {@code voter} has responded at least half an election timeout later than {@code lost}. Otherwise, both may
   * have failed together.
   */
  private boolean hasOutlasted(LeaderState leader, NodeId voter, NodeId lost) {
    Progress own = leader.progress.get(voter);
    Progress other = leader.progress.get(lost);
    return own == null
        || other == null
        || own.lastContactAt() - other.lastContactAt() >= state.config.electionTimeoutNanos() / 2;
  }

  /** Returns whether the node has responded to this leader within an election timeout. */
  private boolean isInContact(LeaderState leader, NodeId node) {
    Progress progress = leader.progress.get(node);
    return node.equals(state.self())
        || (progress != null
            && state.now - progress.lastContactAt() < state.config.electionTimeoutNanos());
  }

  /** Returns the promotable learners that have caught up and have been in contact within an election timeout. */
  private SortedSet<NodeId> readyLearners(LeaderState leader) {
    SortedSet<NodeId> ready = new TreeSet<>();
    for (NodeId learner : state.membership().promotable()) {
      Progress progress = leader.progress.get(learner);
      boolean isReady =
          progress != null
              && isCaughtUp(leader, learner, progress)
              && MemberVersions.isRecentEnough(state.membership(), learner, progress)
              && isInContact(leader, learner);
      if (isReady) {
        ready.add(learner);
      }
    }
    return ready;
  }

  /**
   * Returns whether the follower has acknowledged an entry. Only such a follower can become a voter, so a voter with a
   * blank disk must have lost its data.
   */
  private static boolean hasAcknowledgedAnything(Progress progress) {
    return progress.matchIndex() > 0;
  }

  private EntryId append(LeaderState leader, Membership membership) {
    EntryId id = new EntryId(state.term(), state.log.lastIndex() + 1);
    Membership before = state.membership();
    state.appendNew(Entry.membership(id, membership.withDirectories(directories(leader))));
    leader.lease.reset();
    SortedSet<NodeId> peers = state.peers();
    for (NodeId peer : peers) {
      leader.removals.remove(peer);
      boolean becomesLearner =
          membership.isNonVotingLearner(peer) && !before.isNonVotingLearner(peer);
      if (becomesLearner || !leader.progress.containsKey(peer)) {
        // Reset the progress even of a former voter, because its disk may have been replaced.
        leader.progress.put(peer, new Progress(id.index(), state.inflightWindow(), state.now));
        leaderRules.sendHeartbeat(leader, peer); // lets a blank learner request admission
      }
    }
    long deadline = state.now + 2 * state.config.electionTimeoutNanos();
    leader.progress.forEach((member, progress) -> {
      if (before.isNonVotingLearner(member) && !membership.isNonVotingLearner(member)) {
        progress.trustFrom(id.index());
      }
      if (!peers.contains(member)) {
        Removal removal = new Removal(id.index(), deadline, before.isWitness(member));
        leader.removals.putIfAbsent(member, removal);
      }
    });
    return id;
  }

  /**
   * Returns the ids of the members' data directories, of which a membership keeps those of its voters. A promotion thus names the
   * directory that has caught up. A later entry would be too late: a voter that lacks it would count any directory's vote.
   */
  private Map<NodeId, Long> directories(LeaderState leader) {
    Map<NodeId, Long> directories = new TreeMap<>();
    directories.put(state.self(), state.host.directory());
    leader.progress.forEach((node, progress) -> {
      long recorded = state.directoryOf(node);
      directories.put(node, recorded == NO_DIRECTORY ? progress.directory() : recorded);
    });
    directories.values().removeIf(id -> id == NO_DIRECTORY);
    return directories;
  }

  /** Returns whether a voter without a recorded directory has responded, such as an initial voter of a restored group. */
  private boolean knowsNewDirectory(LeaderState leader) {
    for (NodeId voter : state.membership().voters()) {
      Progress progress = leader.progress.get(voter);
      long peer = progress == null ? 0 : progress.directory();
      long known = voter.equals(state.self()) ? state.host.directory() : peer;
      if (known != NO_DIRECTORY && state.directoryOf(voter) == NO_DIRECTORY) {
        return true;
      }
    }
    return false;
  }

  /** Takes the next step of a membership change, if a step is due. Called after each input. */
  void advance(LeaderState leader) {
    completeRemovals(leader);
    MembershipEntry current = state.memberships.current();
    boolean isSettled =
        current.id().index() <= state.positions.commitIndex()
            && state.positions.commitIndex() >= leader.firstIndexOfTerm;
    if (isSettled && current.membership().isJoint()) {
      append(leader, MembershipRules.leave(current.membership()));
    } else if (isSettled && !state.isVoter()) {
      new Successors(state, leader).afterRemoval(current.id().index()).ifPresent(this::transferTo);
    } else if (isSettled && leader.transfer.isEmpty()) {
      Optional<Membership> upgraded =
          MemberVersions.updated(state.membership(), state.self(), state.version, leader.progress);
      if (upgraded.isPresent() || knowsNewDirectory(leader)) {
        append(leader, upgraded.orElse(state.membership()));
      } else {
        promoteReadyLearners(leader);
      }
    }
  }

  /** Promotes all promotable learners that have caught up, in a single change. Witnesses wait for enough data voters. */
  private void promoteReadyLearners(LeaderState leader) {
    SortedSet<NodeId> ready = readyLearners(leader);
    boolean hasEnoughDataVoters =
        ready.isEmpty() || MembershipRules.promote(state.membership(), ready).hasEnoughDataVoters();
    if (!hasEnoughDataVoters) {
      ready.removeAll(state.membership().witnesses());
    }
    if (!ready.isEmpty()) {
      append(leader, MembershipRules.promote(state.membership(), ready));
    }
  }

  /**
   * "The leader steps down (returns to follower state) once it has committed the C_new log entry" (paper §6). Before it
   * steps down, the leader asks {@code successor} to start an election, so that the group soon has a new leader.
   */
  private void transferTo(NodeId successor) {
    state.outbox.sendAfterPersist(successor, new TimeoutNow(state.term(), state.log.lastIndex()));
    roles.becomeFollower(state.term(), Optional.empty());
    state.removal.onExcluded(state.memberships.current().id(), false);
  }

  private void completeRemovals(LeaderState leader) {
    Iterator<Map.Entry<NodeId, Removal>> removals = leader.removals.entrySet().iterator();
    while (removals.hasNext()) {
      Map.Entry<NodeId, Removal> entry = removals.next();
      Removal removal = entry.getValue();
      Progress progress = leader.progress.get(entry.getKey());
      boolean isNotified =
          progress == null
              || (progress.matchIndex() >= removal.throughIndex()
                  && progress.commitSent() >= removal.throughIndex());
      if (isNotified || state.now - removal.deadline() >= 0) {
        notifyRemoved(entry.getKey());
        leader.progress.remove(entry.getKey());
        removals.remove();
      }
    }
  }

  /** Tells the member that it was removed, unless the removal is still uncommitted. The member may have to ask later. */
  private void notifyRemoved(NodeId member) {
    Optional<EntryId> exclusion = state.removal.exclusionOf(member, state.positions.commitIndex());
    exclusion.ifPresent(by ->
        state.outbox.send(
            member, PreVoteResponse.excluded(state.term(), by, state.committedLineage().encode())));
  }
}
