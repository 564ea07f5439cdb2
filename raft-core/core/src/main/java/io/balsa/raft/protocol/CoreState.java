package io.balsa.raft.protocol;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.distance.Distances;
import io.balsa.raft.protocol.election.ElectionTimer;
import io.balsa.raft.protocol.election.LeaderStickiness;
import io.balsa.raft.protocol.log.ApplyLag;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.protocol.log.LogPositions;
import io.balsa.raft.protocol.log.LogSizes;
import io.balsa.raft.protocol.log.LogTerms;
import io.balsa.raft.protocol.log.PendingWrites;
import io.balsa.raft.protocol.membership.MembershipHistory;
import io.balsa.raft.protocol.membership.RemovalDetector;
import io.balsa.raft.protocol.proposal.ForwardedProposals;
import io.balsa.raft.protocol.proposal.ProposalDeduplicator;
import io.balsa.raft.protocol.quorum.JointQuorum;
import io.balsa.raft.protocol.replication.InflightWindow;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The part of a node's state that is independent of its role. Persistent changes are also added to the outbox, so that
 * the driver writes them to disk.
 */
final class CoreState {
  /** The value of a field that holds a term, while it refers to none. No real term equals it. */
  static final long NO_TERM = -1;

  private final NodeId self;

  /** Whether this node stores no commands. The membership in its log may not show this yet. */
  final boolean storesNoCommands;

  /** The version of this node's state machine. */
  final int version;

  final GroupId group;
  final RaftConfig config;
  final LogTerms log;
  final LogSizes sizes;
  final PendingWrites writes;
  final LogPositions positions;
  final ApplyLag applyLag;
  final LocalHealth health;
  final MembershipHistory memberships;
  final RemovalDetector removal;
  final ElectionTimer electionTimer;
  final LeaderStickiness stickiness;

  /** The driver's latest report of this host's directory id and of the progress of the cluster's bootstrap. */
  Input.Identified host = new Input.Identified(0, new TreeMap<>(), new TreeSet<>());

  final ReadyBuilder outbox = new ReadyBuilder();

  /** Forwarded proposals that await a response, possibly from a former leader. */
  final ForwardedProposals forwardedProposals;

  /** Detects duplicates among the proposals that followers forwarded to this node in its latest term as leader. */
  ProposalDeduplicator deduplicator = new ProposalDeduplicator(0);

  /** The latest term that this node has seen (Figure 2). Persistent. Invariant: never decreases. */
  private long term;

  /** This node's vote in the current term (Figure 2). Persistent. Invariant: set at most once per term. */
  private Optional<NodeId> votedFor;

  /** The number of the log write that stores this node's latest vote; 0 if it hasn't voted since its start. */
  private long votePersistId;

  /** The last entry that this node may have acknowledged before it lost its disk. Persistent; see {@link HardState#lostThrough}. */
  private EntryId lostThrough;

  /**
   * A committed entry through which a restarted node can apply its log without a leader. Persistent; see {@link
   * HardState#commitHint}.
   */
  private EntryId commitHint;

  private JointQuorum quorum;

  RoleState role;

  /** Identifies the history of the whole log, including its uncommitted entries, by a random nonce for each term. */
  Lineage lineage;

  private final SplittableRandom nonces;

  /**
   * The text that tells an operator why this node can't follow a leader. The problem counts as solved when the commit index
   * passes {@link #problemIndex}.
   */
  private Optional<String> problem = Optional.empty();

  private long problemIndex;

  /** Whether the leader has forbidden log compaction, because a member is recovering from a snapshot. */
  boolean mustRetainLog;

  /** The round trips between the hosts, which influence the choice of the next leader; see {@link RaftCore#setDistances}. */
  Distances distances = Distances.NONE;

  /** The term for which the application has chosen this node as the leader, or {@link #NO_TERM}. */
  private long pinnedTerm = NO_TERM;

  /** Whether so many entries wait for the host's disk or for the state machine that a leader must reject proposals. */
  boolean isLogBacklogFull;

  /** The last entry that this node itself no longer needs, because a snapshot or the durable state includes it. */
  long compactableThrough;

  /** The last index of the snapshot that this node is receiving; 0 if there is none. */
  long incomingSnapshotIndex;

  /** The monotonic time that the driver passed with the current input. Invariant: never decreases. */
  long now;

  /** The wall clock in milliseconds since 1970, for the timestamps of new entries; see {@link RaftCore#setWallClock}. */
  long wallClockMillis;

  /** The time of the log's last entry, or of its base. A truncation is always followed by an append, which sets it. */
  long lastTimeMillis;

  CoreState(
      CoreConfig replica, RestoredState restored, long appliedIndex, long seed, long nowNanos) {
    Invariant.check(
        restored.base().index() <= appliedIndex && appliedIndex <= restored.lastIndex(),
        "the state machine has applied entries through %d, but the log contains %d to %d",
        appliedIndex,
        restored.base().index() + 1,
        restored.lastIndex());
    this.self = replica.self();
    this.storesNoCommands = replica.witness();
    this.version = replica.version();
    this.group = replica.group();
    this.config = replica.settings();
    this.log = new LogTerms(restored.base().last(), restored.termStarts(), restored.lastIndex());
    this.lineage = Lineage.decode(restored.base().lineage());
    this.nonces = new SplittableRandom(seed).split();
    this.sizes = new LogSizes(restored.base().index(), restored.lastIndex());
    this.writes = new PendingWrites(restored.lastIndex());
    this.positions = new LogPositions(appliedIndex);
    this.health = new LocalHealth(writes, config.electionTimeoutNanos(), nowNanos);
    this.applyLag = new ApplyLag(config.heartbeatIntervalNanos());
    this.memberships = new MembershipHistory(restored.base().membership(), restored.memberships());
    this.removal = new RemovalDetector(self, memberships);
    this.electionTimer =
        new ElectionTimer(
            config.electionTimeoutNanos(), config.heartbeatIntervalNanos(), seed, nowNanos);
    this.stickiness =
        new LeaderStickiness(
            config.hasLeases(),
            config.electionTimeoutNanos(),
            restored.hardState().term() > 0,
            nowNanos);

    this.forwardedProposals = new ForwardedProposals(config.proposalTimeoutNanos());
    this.term = restored.hardState().term();
    this.votedFor = restored.hardState().votedFor();
    this.lostThrough = restored.hardState().lostThrough();
    this.commitHint = restored.hardState().commitHint();
    // If the log contains a committed entry, all earlier entries are committed too (Log Matching).
    if (log.matches(commitHint)) {
      positions.commitThrough(commitHint.index());
    }
    this.quorum = new JointQuorum(memberships.current().membership());
    this.now = nowNanos;
    this.role = new RoleState.FollowerState(Optional.empty(), config, nowNanos);
    if (quorum.isMetBy(self()::equals)) {
      electionTimer.expire(nowNanos);
    }
    Invariant.check(
        term >= log.last().term(),
        "the log ends with %s, but the current term is %d",
        log.last(),
        term);
  }

  Lineage committedLineage() {
    return lineage.through(positions.commitIndex());
  }

  void reportProblem(String description) {
    problem = Optional.of(description);
    problemIndex = positions.commitIndex();
  }

  void clearProblem() {
    problem = Optional.empty();
  }

  Optional<String> problem() {
    return problemIndex == positions.commitIndex() ? problem : Optional.empty();
  }

  InflightWindow inflightWindow() {
    return new InflightWindow(config.inflightAppendsMax(), config.inflightBytesMax());
  }

  NodeId self() {
    return self;
  }

  long term() {
    return term;
  }

  Optional<NodeId> votedFor() {
    return votedFor;
  }

  Membership membership() {
    return memberships.current().membership();
  }

  JointQuorum quorum() {
    return quorum;
  }

  /** Returns whether the replica has no stored votes or entries, so that it is either new or has lost its disk. */
  boolean isBlank() {
    // A replica that was deleted and opened again has kept its term, but counts as empty until a
    // leader has admitted it.
    boolean awaitsAdmission = membership().voters().isEmpty() && lostThrough.equals(EntryId.ZERO);
    return (awaitsAdmission || term == 0) && log.last().equals(EntryId.ZERO);
  }

  /**
   * Returns the id of the data directory from which a voter's votes count; 0 if none is recorded yet, or if the node isn't a
   * voter.
   */
  long directoryOf(NodeId node) {
    return membership().isVoter(node)
        ? directories().getOrDefault(node, NO_DIRECTORY)
        : NO_DIRECTORY;
  }

  /** Returns false if a voter runs with another directory than its recorded one, which may lack its votes and entries. */
  boolean isVotersDirectory(NodeId node, long directory) {
    long recorded = directoryOf(node);
    return recorded == NO_DIRECTORY || recorded == directory;
  }

  Map<NodeId, Long> directories() {
    return membership().directories().isEmpty() ? host.founders() : membership().directories();
  }

  boolean isVoter() {
    return membership().isVoter(self());
  }

  /**
   * Returns whether this node was removed from the group, as far as it knows. A removed leader still leads until it has
   * transferred its leadership.
   */
  boolean isRemoved() {
    return !(role instanceof RoleState.LeaderState) && removal.isRemoved();
  }

  /** Returns the reason for rejecting a request while no leader is known. */
  RejectReason leaderlessReason() {
    return isRemoved() ? RejectReason.NOT_A_MEMBER : RejectReason.NO_LEADER;
  }

  /** Returns whether this node can't lead, because it lacks the commands. */
  boolean isWitness() {
    return storesNoCommands || membership().isWitness(self());
  }

  /** Lets this node lead regardless of priorities and distances, until the term ends or new priorities prefer other voters. */
  void pin() {
    pinnedTerm = term;
  }

  boolean isPinned() {
    return pinnedTerm == term;
  }

  /** Returns the present voters to which the given membership assigns the highest priority. */
  private List<NodeId> votersPreferredBy(Membership priorities) {
    int highest = membership().voters().stream().mapToInt(priorities::priority).max().orElse(0);
    return membership().voters().stream()
        .filter(voter -> priorities.priority(voter) == highest)
        .toList();
  }

  /**
   * Returns whether a voter that can lead has a higher election priority than this node. Always false while the application has
   * pinned the leadership to this node.
   */
  boolean prefersOtherLeader() {
    Membership membership = membership();
    if (membership.priorities().isEmpty() || isPinned()) {
      return false;
    }
    int ownPriority = membership.priority(self());
    return membership.voters().stream()
        .anyMatch(
            voter -> membership.priority(voter) > ownPriority && !membership.isWitness(voter));
  }

  /**
   * Returns whether this node may start an election. A voter may do so unless it is still recovering a lost log, or runs with
   * another directory than the recorded one. A removed voter may start elections until it knows that its removal is committed. Its log may be more up to date than
   * the logs of all remaining voters, and then none of them could win an election. "A server that is not in its own
   * latest configuration should still start new elections" (thesis §4.2.2). The removed voter doesn't count its own
   * vote.
   */
  boolean mayCampaign() {
    MembershipEntry current = memberships.current();
    return hasRecoveredLog()
        && (isVotersDirectory(self(), host.directory()) || quorum.isMetBy(self()::equals))
        && !isWitness()
        && !isRemoved()
        && (isVoter()
            || (current.id().index() > positions.commitIndex()
                && memberships.at(current.id().index() - 1).membership().isVoter(self())));
  }

  /**
   * Returns the last entry for comparisons in elections. While this node is recovering a lost log, this is the last
   * entry that it may have acknowledged before the loss.
   */
  EntryId lastForVoting() {
    return hasRecoveredLog() ? log.last() : lostThrough;
  }

  /** Returns whether the log contains all entries that this node may have acknowledged before it lost its disk. */
  boolean hasRecoveredLog() {
    return log.last().compareTo(lostThrough) >= 0;
  }

  /**
   * Returns whether this node may lack a committed entry because it has lost its disk, and hasn't yet received its former log
   * again.
   */
  boolean mayHaveLost(EntryId committed) {
    return !hasRecoveredLog() && committed.index() <= lostThrough.index();
  }

  /** Returns whether any work that a leader needs makes no progress. */
  boolean isStalled() {
    return health.stall(now).isPresent();
  }

  boolean isStalledIn(Stall.Kind work) {
    return health.stall(now).orElse(null) == work;
  }

  /** Returns whether the state machine has yet to restore the snapshot that has replaced the log. */
  boolean isRestoring() {
    return positions.appliedIndex() < log.base().index();
  }

  /** Returns the next multiple of the heartbeat interval, so that heartbeats of all groups can share packets. */
  long nextHeartbeatAt() {
    long interval = config.heartbeatIntervalNanos();
    return (Math.floorDiv(now, interval) + 1) * interval;
  }

  SortedSet<NodeId> peers() {
    SortedSet<NodeId> peers = membership().members();
    peers.remove(self());
    return peers;
  }

  /** "If RPC request or response contains term T > currentTerm: set currentTerm = T" (Figure 2). */
  void enterTerm(long newTerm) {
    Invariant.check(newTerm > term, "term %d can't follow %d", newTerm, term);
    term = newTerm;
    votedFor = Optional.empty();
    persistHardState();
  }

  void voteFor(NodeId candidate) {
    if (votedFor.isEmpty()) {
      votedFor = Optional.of(candidate);
      persistHardState();
      votePersistId = writes.latestId() + 1;
    }
    Invariant.check(
        votedFor.get().equals(candidate),
        "can't vote in term %d for a second candidate, %s",
        term,
        candidate);
  }

  /** Returns whether this node has cast a vote that isn't durable yet, and so hasn't been sent or counted. */
  boolean isWritingVote() {
    return !writes.isDurable(votePersistId);
  }

  /** Records that this node lost its disk and may have acknowledged entries up to {@code through}. */
  void recordLostThrough(EntryId through) {
    lostThrough = through;
    persistHardState();
  }

  /**
   * Stores the last committed entry for the next start, if the stored one is at least {@code lagMin} entries behind, or in an
   * earlier term. After a restart, the {@link ContradictionGuard} then still detects logs that contradict the latest term's
   * commits.
   */
  void persistCommitHint(long lagMin) {
    long lag = positions.commitIndex() - commitHint.index();
    if (lag >= lagMin || (lag > 0 && log.termAt(positions.commitIndex()) > commitHint.term())) {
      commitHint = log.idAt(positions.commitIndex());
      persistHardState();
    }
  }

  /** Writes the unchanged hard state again, to learn how long a write takes now. Does nothing while another write is in flight. */
  void measureDisk() {
    if (writes.isEmpty()) {
      persistHardState();
    }
  }

  private void persistHardState() {
    outbox.persist(new HardState(term, votedFor, lostThrough, commitHint));
  }

  /** Appends the no-op with which a new leader begins its term. */
  void appendFirstOfTerm(EntryId id) {
    appendNew(Lineage.firstEntry(id, nonces.nextLong(1, Long.MAX_VALUE)));
    // Copies the initial membership into the log, which changes no quorum. A member that joins
    // later replays the log without the initial membership, and must learn the group's version
    // before the first command.
    if (memberships.current().id().index() == 0 && membership().version() > 0) {
      appendNew(Entry.membership(new EntryId(term, id.index() + 1), membership()));
    }
  }

  /** Appends a leader's new entry with a timestamp from the wall clock; see {@link Entry#timeMillis}. */
  void appendNew(Entry entry) {
    boolean isCorrection = lastTimeMillis - wallClockMillis > Entry.SKEW_MILLIS;
    append(
        entry.withTime(isCorrection ? wallClockMillis : Math.max(lastTimeMillis, wallClockMillis)));
  }

  /**
   * Appends a no-op as the leader, to test whether the disks complete writes. Does nothing until the previous entry is applied,
   * or such no-ops would exceed the log's size limit during a long stall.
   */
  void appendProbe() {
    long lastIndex = log.lastIndex();
    if (writes.persistedIndex() == lastIndex && positions.appliedIndex() == lastIndex) {
      appendNew(Entry.noop(new EntryId(term, lastIndex + 1)));
    }
  }

  /** Appends an entry. If the log already contains entries from this index on, they are replaced. */
  void append(Entry entry) {
    if (entry.index() <= log.lastIndex()) {
      truncateFrom(entry.index());
    }
    log.append(entry.id());
    lineage = lineage.with(entry);
    lastTimeMillis = entry.timeMillis();
    sizes.append(entry.sizeBytes());
    outbox.persist(entry);
    forwardedProposals.onAppended(entry);
    if (entry.kind() == Entry.Kind.MEMBERSHIP) {
      Membership before = membership();
      memberships.append(new MembershipEntry(entry.id(), Membership.decode(entry.payload())));
      if (!votersPreferredBy(before).equals(votersPreferredBy(membership()))) {
        pinnedTerm = NO_TERM;
      }
      quorum = new JointQuorum(membership());
    }
  }

  private void truncateFrom(long fromIndex) {
    Invariant.check(
        fromIndex > positions.commitIndex(),
        "can't replace committed entry %d: the commit index is %d",
        fromIndex,
        positions.commitIndex());
    log.truncateFrom(fromIndex);
    lineage = lineage.through(fromIndex - 1);
    sizes.truncateFrom(fromIndex);
    writes.truncateFrom(fromIndex);
    if (memberships.truncateFrom(fromIndex)) {
      quorum = new JointQuorum(membership());
    }
  }

  /** Replaces the whole log with a snapshot. */
  void install(SnapshotMeta meta) {
    writes.truncateFrom(meta.index() + 1);
    log.reset(meta.last());
    lineage = Lineage.decode(meta.lineage());
    lastTimeMillis = meta.timeMillis();
    sizes.reset(meta.index());
    memberships.reset(meta.membership());
    quorum = new JointQuorum(membership());
    positions.installThrough(meta.index());
    outbox.install(meta);
    forwardedProposals.onUnknownEntries();
  }

  /** Removes the entries through {@code throughIndex}, which must already be applied. */
  void compactThrough(long throughIndex) {
    if (throughIndex <= log.base().index()) {
      return;
    }
    Invariant.check(
        throughIndex <= positions.appliedIndex(),
        "can't compact the log through %d: entries are applied only through %d",
        throughIndex,
        positions.appliedIndex());
    MembershipEntry membership = memberships.at(throughIndex);
    log.compactThrough(throughIndex);
    sizes.compactThrough(throughIndex);
    memberships.compactThrough(throughIndex);
    outbox.compact(
        new SnapshotMeta(log.base(), membership, 0, lineage.through(throughIndex).encode()));
  }
}
