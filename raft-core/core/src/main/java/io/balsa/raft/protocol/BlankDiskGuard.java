package io.balsa.raft.protocol;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.HeartbeatResponse;
import io.balsa.raft.message.Message.PreVoteRequest;
import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.message.Message.ReadIndexRequest;
import io.balsa.raft.message.Message.ReadIndexResponse;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import java.util.Optional;
import java.util.SplittableRandom;

/** Keeps a node with a blank disk from contradicting the votes and acknowledgements that it may have lost. */
final class BlankDiskGuard {
  /*
   * A node that lost its disk has lost the record of its votes and the entries that it acknowledged. If the node
   * participated again under the same id, it could vote twice in a term, or help to elect a leader that lacks a
   * committed entry (traps M13, D10). A node with a blank disk can't tell whether it lost its data or starts for the
   * first time, but the other members can.
   *
   * Initial voters. The first membership names the directory of each voter, or refers to the founders of the cluster. A blank
   * node with this directory has lost nothing, and participates at once (see KIP-853).
   *
   * Every other blank voter has lost its disk, or has missed the bootstrap. It asks its leader for admission, and the leader
   * makes it a promotable learner (MembershipChanger#demoteLostVoter). A voter that had another directory asks only if a setting
   * allows it, because its volume may merely be unmounted.
   *
   * Members that are added later start as learners, and become voters only after they have acknowledged an entry. A blank learner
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
   * The leader may not notice that a learner has lost its disk. For commits, the leader therefore ignores the
   * acknowledgements of learners. After it has promoted a learner, the leader ignores acknowledgements below the entry
   * that made the node a voter (Progress#trustFrom). If the node loses its disk after it has stored this entry, the
   * rules for blank voters apply.
   *
   * A blank node refuses pre-votes, ignores vote requests, acknowledges no entries and adopts no term.
   */
  private final CoreState state;

  private boolean isPending;

  /** The id of this node's read index request. This id is negative, unlike the ids of the driver's reads. */
  private final long readId;

  /** A leader that considers this node a learner, and the entry id of the leader's membership. */
  private record Sponsor(NodeId leader, long term, EntryId learnerSince) {}

  /** The last leader that contacted this node, if that leader considers this node a learner. */
  private Optional<Sponsor> sponsor = Optional.empty();

  private long requestedAt;

  BlankDiskGuard(CoreState state, long seed) {
    this.state = state;
    this.readId = ReadIndexRequest.idOfBlankNode(new SplittableRandom(seed).nextLong());
    this.requestedAt = state.now - state.config.heartbeatIntervalNanos();
    this.isPending = state.isBlank();
  }

  boolean isPending() {
    return isPending;
  }

  /**
   * Lets this node participate at once, despite its empty log, if the initial membership names the id of its data directory. That
   * proves that the node is new, and has lost no data.
   */
  void onIdentified() {
    boolean isOwnDirectory =
        state.directories().getOrDefault(state.self(), NO_DIRECTORY) == state.host.directory();
    if (isPending
        && isOwnDirectory
        && !state.host.founders().isEmpty()
        && state.membership().contains(state.self())) {
      isPending = false;
      if (state.quorum().isMetBy(state.self()::equals)) {
        state.electionTimer.expire(state.now);
      } else {
        state.electionTimer.restartAfterStart(state.now);
      }
    }
  }

  /** Returns whether the message admits this node to the group. If so, the core must also process it as usual. */
  boolean admits(NodeId from, Message message) {
    switch (message) {
      case PreVoteRequest request ->
          state.outbox.send(from, new PreVoteResponse(state.term(), request.term(), false));
      case HeartbeatRequest heartbeat -> onHeartbeat(from, heartbeat);
      case ReadIndexResponse response when response.readId() == readId ->
          onReadIndex(from, response);
      default -> {}
    }
    return !isPending();
  }

  private void onHeartbeat(NodeId leader, HeartbeatRequest heartbeat) {
    boolean hadOtherDirectory =
        heartbeat.directory() != NO_DIRECTORY && heartbeat.directory() != state.host.directory();
    if (hadOtherDirectory && !state.config.refillEmptyDirectory()) {
      state.reportProblem(
          "this voter has run with directory %s, but its present directory is empty. If its volume isn't mounted, mount it. If the data is lost, restart with %s to copy it from the other members"
              .formatted(HostIdentity.format(heartbeat.directory()), RefillAdvice.SETTING));
      return;
    }
    Optional<Sponsor> newSponsor =
        heartbeat.learnerSince().map(since -> new Sponsor(leader, heartbeat.term(), since));
    boolean isDue = state.now - requestedAt >= state.config.heartbeatIntervalNanos();
    boolean mustRequest = isDue || !newSponsor.equals(sponsor);
    sponsor = newSponsor;

    if (mustRequest) {
      requestedAt = state.now;
      state.outbox.send(leader, new ReadIndexRequest(heartbeat.term(), readId));
    }
  }

  /**
   * Admits this node if the leader's response shows that the membership that makes it a learner is committed. A leader responds
   * only after a commit in its term, so the entry at the read index has the leader's term.
   */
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
    isPending = false;
    state.clearProblem(); // The node may have waited for its former directory.
    if (term > state.term()) {
      state.enterTerm(term);
    }
    if (term == state.term() && state.votedFor().isEmpty()) {
      state.voteFor(leader);
    }
    state.recordLostThrough(lostThrough);
    // Sends a heartbeat response, which makes the leader start to replicate. It also reports the
    // state machine's version, which the leader needs to promote this node.
    state.outbox.sendAfterPersist(
        leader, new HeartbeatResponse(state.term(), 0, false, false, state.version, 0));
  }
}
