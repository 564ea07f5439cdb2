package io.balsa.raft.protocol;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.HeartbeatResponse;
import io.balsa.raft.message.Message.PreVoteRequest;
import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.message.Message.ReadIndexRequest;
import io.balsa.raft.message.Message.ReadIndexResponse;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Keeps a node with a blank disk from contradicting the votes and acknowledgements that it may have lost. */
final class BlankDiskGuard {
  /*
   * A node that lost its disk has lost the record of its votes and the entries that it acknowledged. If the node
   * participated again under the same id, it could vote twice in a term, or help to elect a leader that lacks a
   * committed entry (traps M13, D10). A node with a blank disk can't tell whether it lost its data or starts for the
   * first time, but the other members can.
   *
   * Initial voters. A blank initial voter sends a pre-vote request to all other initial voters. The request contains a
   * random term, so that the node can ignore responses to requests from before its restart. Once all others have
   * responded and are in term 0, the node votes for itself in term 0, and its disk is no longer blank. The first
   * election requires the pre-votes of all voters, and a blank node grants none. The group therefore can't leave term 0
   * before every initial voter has recorded its vote. If a response has a term above 0, the blank voter must have lost
   * its disk, and is refused.
   *
   * With BootstrapQuorum.MAJORITY, a blank initial voter doesn't wait for all others. It participates once a majority
   * of the initial voters has reported term 0 within one election timeout, and the others have been silent for some
   * election timeouts. Once fewer than a majority are in term 0, a voter that has lost its disk can't participate in
   * this way. A response with a higher term shows that the group exists. A blank node reports the group's term to other
   * blank nodes, so that they also learn of a group that they can't reach themselves. Once a blank voter knows that the
   * group exists, it asks the leader to demote it to a learner, instead of being refused. The leader needn't know
   * whether the voter is new or has lost its disk. See docs/internals/divergence.md for the combination of failures that this
   * rule doesn't cover.
   *
   * Members that are added later start as learners, and become voters only after they have acknowledged an entry. If a
   * leader considers a blank node a voter, the node must therefore have lost its disk, and is refused. A blank learner
   * asks its leader for a read index, with a request id that is unique to this start. The response proves that its
   * sender was still the leader after this start, so the node can't have followed a leader of a higher term before this
   * start. The node is admitted if the membership that makes it a learner is committed at the read index. If an earlier
   * incarnation was a voter, all committed entries that depend on its acknowledgements precede the entry of that
   * membership. The node records a vote for this leader in the leader's term. Until the node's log reaches the read
   * index, the node compares the logs of candidates with the entry at the read index instead of its own last entry.
   * During this time, the node also doesn't start elections, because an old membership in its incomplete log may still
   * list the node as a voter.
   *
   * A replica that returns after its deletion is blank too. It has kept its term and its vote, and is no initial voter.
   *
   * A refused voter sends the same request. The leader doesn't respond to a voter, but tells its operator of the loss.
   *
   * The leader may not notice that a learner has lost its disk. For commits, the leader therefore ignores the
   * acknowledgements of learners. After it has promoted a learner, the leader ignores acknowledgements below the entry
   * that made the node a voter (Progress#trustFrom). If the node loses its disk after it has stored this entry, the
   * rules for blank voters apply.
   *
   * A blank node refuses pre-votes, ignores vote requests, acknowledges no entries and adopts no term. One risk
   * remains: a group's only initial voter can't detect the loss of its disk, because it has no other member to ask.
   */
  private final CoreState state;

  private Participation participation;

  /** The id of this node's read index request. This id is negative, unlike the ids of the driver's reads. */
  private final long readId;

  /** A leader that considers this node a learner, and the entry id of the leader's membership. */
  private record Sponsor(NodeId leader, long term, EntryId learnerSince) {}

  /** The last leader that contacted this node, if that leader considers this node a learner. */
  private Optional<Sponsor> sponsor = Optional.empty();

  private long requestedAt;

  /** The random term in the pre-vote requests of a blank initial voter. No node adopts this term. */
  private long probeTerm;

  private long probeTermSince;

  private final SplittableRandom random;

  /** The initial voters that have responded to requests with {@link #probeTerm} and are in term 0. */
  private final Set<NodeId> confirmedVoters = new TreeSet<>();

  /** Whether {@link BootstrapQuorum#MAJORITY} is configured. */
  private final boolean isMajorityEnough;

  /** The highest known term of the group, or 0 if the group may be new. Updated only if {@link #isMajorityEnough}. */
  private long groupTerm;

  BlankDiskGuard(CoreState state, boolean isBlank, long seed) {
    this.state = state;
    this.random = new SplittableRandom(seed);
    this.readId = random.nextLong() | Long.MIN_VALUE;
    this.probeTerm = random.nextLong(1, Long.MAX_VALUE);
    this.probeTermSince = state.now;
    this.groupTerm = state.term();
    this.requestedAt = state.now - state.config.heartbeatIntervalNanos();
    this.isMajorityEnough = state.config.bootstrapQuorum() == BootstrapQuorum.MAJORITY;
    this.participation = isBlank ? Participation.BLANK : Participation.MEMBER;
    if (isBlank) {
      state.electionTimer.expire(state.now);
    }
  }

  Participation participation() {
    return participation;
  }

  boolean isPending() {
    return participation != Participation.MEMBER;
  }

  /** Returns the initial voters that this node hasn't reached; empty once it knows that the group has started. */
  SortedSet<NodeId> missingVoters() {
    boolean mayBeNew =
        state.term() == 0 && groupTerm == 0 && participation != Participation.REFUSED;
    if (!mayBeNew || !state.isVoter()) {
      return Collections.emptySortedSet();
    }
    SortedSet<NodeId> missing = state.initialContacts.missingOf(state.membership().voters());
    missing.remove(state.self());
    return missing;
  }

  /** Handles the expiry of the election timer while this node doesn't participate. */
  void onTimeout() {
    if (state.isVoter() && participation == Participation.BLANK && groupTerm == 0) {
      discardOldConfirmations();
      PreVoteRequest request = new PreVoteRequest(probeTerm, state.log.last());
      state.membership().voters().stream()
          .filter(voter -> !voter.equals(state.self()))
          .forEach(voter -> state.outbox.send(voter, request));
      state.electionTimer.restartSoon(state.now);
    } else {
      state.electionTimer.restart(state.now); // only a leader can admit this node
    }
  }

  /** Returns whether the message admits this node to the group. If so, the core must also process it as usual. */
  boolean admits(NodeId from, Message message) {
    if (isMajorityEnough) {
      groupTerm = Math.max(groupTerm, termShownBy(message));
    }
    if (message instanceof PreVoteRequest request) {
      state.outbox.send(from, new PreVoteResponse(groupTerm, request.term(), false));
    } else if (message instanceof PreVoteResponse response) {
      onPreVoteResponse(from, response);
    } else if (message instanceof HeartbeatRequest heartbeat) {
      onHeartbeat(from, heartbeat);
    } else if (message instanceof ReadIndexResponse response && response.readId() == readId) {
      onReadIndex(from, response);
    }
    return !isPending();
  }

  /** Returns a term that the group has reached. A pre-vote request proves only the term of the sender's last entry. */
  private static long termShownBy(Message message) {
    return message instanceof PreVoteRequest request ? request.last().term() : message.term();
  }

  private void onHeartbeat(NodeId leader, HeartbeatRequest heartbeat) {
    Optional<Sponsor> newSponsor =
        heartbeat.learnerSince().map(since -> new Sponsor(leader, heartbeat.term(), since));
    boolean isDue = state.now - requestedAt >= state.config.heartbeatIntervalNanos();
    boolean mustRequest = isDue || !newSponsor.equals(sponsor);
    sponsor = newSponsor;
    participation =
        newSponsor.isPresent() || isMajorityEnough ? Participation.BLANK : Participation.REFUSED;
    if (mustRequest) {
      requestedAt = state.now;
      state.outbox.send(leader, new ReadIndexRequest(heartbeat.term(), readId));
    }
  }

  /** A leader responds only after a commit in its term, so the entry at the read index has the leader's term. */
  private void onReadIndex(NodeId leader, ReadIndexResponse response) {
    EntryId committed = new EntryId(response.term(), response.readIndex());
    boolean fromSponsor =
        sponsor.isPresent()
            && sponsor.get().leader().equals(leader)
            && sponsor.get().term() == response.term();
    if (fromSponsor && sponsor.get().learnerSince().compareTo(committed) <= 0) {
      becomeMember(leader, response.term(), committed);
    }
  }

  /**
   * Admits this node to the group as a learner. An earlier incarnation may already have voted in this term. The node
   * therefore records a vote for the leader, and can't vote for any other node in this term.
   */
  private void becomeMember(NodeId leader, long term, EntryId lostThrough) {
    participation = Participation.MEMBER;
    if (term > state.term()) {
      state.enterTerm(term);
    }
    if (term == state.term() && state.votedFor().isEmpty()) {
      state.voteFor(leader);
    }
    state.recordLostThrough(lostThrough);
    state.outbox.sendAfterPersist(
        leader, new HeartbeatResponse(state.term(), 0, false)); // starts the replication
  }

  /** Handles a pre-vote response, which may refer to a request that this node sent before it restarted. */
  private void onPreVoteResponse(NodeId from, PreVoteResponse response) {
    if (response.term() > 0) {
      participation = isMajorityEnough ? Participation.BLANK : Participation.REFUSED;
      return;
    }
    discardOldConfirmations();
    if (!state.isVoter() || response.proposedTerm() != probeTerm) {
      return;
    }
    confirmedVoters.add(from);
    if (participation == Participation.BLANK && groupTerm == 0 && isGroupNew()) {
      participation = Participation.MEMBER;
      state.voteFor(state.self());
      state.electionTimer.restartAfterStart(state.now);
    }
  }

  /**
   * With {@link BootstrapQuorum#MAJORITY}, starts a new count of confirmations after each election timeout, so that
   * only voters that are in term 0 at about the same time form a majority.
   */
  private void discardOldConfirmations() {
    boolean isOld = state.now - probeTermSince >= state.config.electionTimeoutNanos();
    if (isMajorityEnough && isOld) {
      probeTerm = random.nextLong(1, Long.MAX_VALUE);
      probeTermSince = state.now;
      confirmedVoters.clear();
    }
  }

  /** Returns whether enough initial voters have confirmed that they are in term 0. */
  private boolean isGroupNew() {
    Predicate<NodeId> isInTermZero =
        voter -> voter.equals(state.self()) || confirmedVoters.contains(voter);
    return state.membership().voters().stream().allMatch(isInTermZero)
        || (state.initialContacts.mayStartWithoutOthers(state.now)
            && state.quorum().isMetBy(isInTermZero));
  }
}
