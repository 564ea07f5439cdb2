package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.replication.Progress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses the voter that replaces a leader, with one method for each reason (decision 83). A leader that could stay
 * gets a successor only if that voter is clearly better: where all disks are slow, an election only adds an outage.
 */
final class Successors {
  /** The maximum lag of the next leader, in entries. While it receives these entries, the group accepts no proposals. */
  private static final int LAG_MAX = 1_000;

  /** How long a JVM under load needs to reach its full speed. A voter that has restarted within this time is a worse successor. */
  private static final long WARM_UP_NANOS = Duration.ofMinutes(1).toNanos();

  private final CoreState state;
  private final LeaderState leader;
  private final CommitTimes times;

  Successors(CoreState state, LeaderState leader) {
    this.state = state;
    this.leader = leader;
    this.times = new CommitTimes(state, this::isActive, this::writeNanos);
  }

  // ---- Reasons

  /**
   * Returns the candidate that can take over soonest, if possible one that is near a quorum and hasn't just restarted. Voters that are
   * unreachable or receive a snapshot aren't considered.
   */
  Optional<NodeId> onRequest(Predicate<NodeId> isCandidate) {
    Predicate<NodeId> isReady =
        isCandidate.and(
            voter -> isActive(voter) && progress(voter).mode() == Progress.Mode.REPLICATE);
    List<NodeId> ready = withoutFar(shortlist(isReady));
    Optional<NodeId> soonest = ready.stream().max(byLogAndPriority());
    int priority = soonest.map(this::priority).orElse(0);
    return ready.stream()
        .filter(this::isWarm)
        .max(byLogAndPriority())
        .filter(warm -> priority(warm) >= priority)
        .or(() -> soonest);
  }

  /** Returns the successor of a removed leader: a voter that has stored the removal, and has been told that it is committed. */
  Optional<NodeId> afterRemoval(long removalIndex) {
    return best(voter ->
        progress(voter).commitSent() >= removalIndex
            && progress(voter).matchIndex() >= removalIndex);
  }

  /** Returns the successor of a leader that is still restoring a snapshot: a voter that can answer requests at once. */
  Optional<NodeId> ofRestoringLeader() {
    return onRequest(this::canServe);
  }

  /**
   * Returns the successor of a leader that can't write or read its log: a voter that would commit clearly faster, and can win
   * without the leader's vote.
   */
  Optional<NodeId> ofStalledLog() {
    if (!state.quorum().isMetBy(this::isActive)) {
      return Optional.empty();
    }
    // Counts only half of the stall's duration, because a write that starts a new log file takes
    // several flushes even on a healthy disk.
    long stalledNanos = state.health.stalledNanos(state.now) / 2;
    boolean cannotWrite = state.isStalledIn(Stall.Kind.LOG_WRITE);
    return best(voter ->
        commitsClearlyFaster(voter, stalledNanos)
            && (!cannotWrite || progress(voter).matchIndex() > state.writes.persistedIndex())
            && (!progress(voter).isLagging() || state.health.isLogHung(state.now)));
  }

  /**
   * Returns the successor of a leader whose state machine or snapshots are stalled: a voter that can answer requests at once, and
   * would commit in clearly less time than the stall has lasted.
   */
  Optional<NodeId> ofStalledStateMachine() {
    if (leader.progress.keySet().stream().noneMatch(this::isSteady)) {
      return Optional.empty();
    }
    return onRequest(voter ->
        canServe(voter) && commitsClearlyFaster(voter, state.health.stalledNanos(state.now)));
  }

  /**
   * Returns the successor of a leader with a slow disk: a voter that would commit clearly faster than the leader writes its own
   * log, unless its longer round trips outweigh the gain.
   */
  Optional<NodeId> ofSlowLeader() {
    long ownNanos = state.writes.times().fastestNanos();
    return isClearlyFaster(0, ownNanos)
        ? onRequest(voter ->
            isMeasured(voter)
                && canServe(voter)
                && commitsClearlyFaster(voter, ownNanos)
                && !times.commitsSooner(state.self(), voter))
        : Optional.empty();
  }

  /** Returns the voter with the highest election priority among those that could lead now and outrank the leader. */
  Optional<NodeId> byPriority(Predicate<NodeId> isCandidate) {
    if (!state.prefersOtherLeader()) {
      return Optional.empty();
    }
    return state.membership().voters().stream()
        .filter(voter -> priority(voter) > priority(state.self()) && canServe(voter))
        .filter(isCandidate)
        .max(Comparator.comparingInt(this::priority));
  }

  /**
   * Returns whether a voter has a clearly shorter round trip to a quorum than the leader, and neither the election priorities nor
   * the application's choice of a leader keep it from leading.
   */
  boolean hasNearerVoter() {
    return !state.isPinned()
        && leader.progress.keySet().stream()
            .anyMatch(voter -> priority(voter) >= priority(state.self()))
        && times.isFar(state.self())
        && leader.progress.keySet().stream().anyMatch(this::isNearer);
  }

  /**
   * Returns the successor of a distant leader: a voter that is {@linkplain #hasNearerVoter nearer to a quorum} and can answer
   * requests at once, unless its slower flushes outweigh the gain.
   */
  Optional<NodeId> ofFarLeader() {
    return hasNearerVoter()
        ? onRequest(voter ->
            isNearer(voter)
                && canServe(voter)
                && times.commitsSooner(voter, state.self())
                && !isSlowerThanLeader(voter))
        : Optional.empty();
  }

  // ---- Ranking

  /**
   * Returns the candidate with the longest log, and then the highest priority. Excludes lagging candidates while another voter
   * could serve at once, because that voter may soon be a candidate too.
   */
  private Optional<NodeId> best(Predicate<NodeId> isCandidate) {
    boolean hasChoice = leader.progress.keySet().stream().anyMatch(this::canServe);
    return shortlist(isCandidate.and(voter -> !(hasChoice && progress(voter).isLagging()))).stream()
        .max(byLogAndPriority());
  }

  /**
   * Returns the eligible candidates. Omits a lagging or slow candidate only if a better one is ready, because any leader is
   * better than none.
   */
  private List<NodeId> shortlist(Predicate<NodeId> isCandidate) {
    List<NodeId> candidates =
        leader.progress.keySet().stream().filter(this::isEligible).filter(isCandidate).toList();
    return candidates.stream()
        .filter(voter -> candidates.stream().noneMatch(rival -> outdoes(rival, voter)))
        .toList();
  }

  private boolean outdoes(NodeId rival, NodeId voter) {
    boolean hasBetterDisk =
        isMeasured(rival)
            && isClearlyFaster(writeNanos(rival), writeNanos(voter))
            && progress(rival).matchIndex() >= progress(voter).matchIndex();
    return canServe(rival) && (progress(voter).isLagging() || hasBetterDisk);
  }

  /**
   * Removes the candidates that are clearly farther from a quorum than another ready candidate. A leader that is stopping still
   * counts towards these quorums, because it usually returns.
   */
  private List<NodeId> withoutFar(List<NodeId> candidates) {
    return candidates.stream()
        .filter(voter ->
            candidates.stream().noneMatch(rival -> canServe(rival) && isBetterPlaced(rival, voter)))
        .toList();
  }

  private boolean isNearer(NodeId follower) {
    return isEligible(follower) && isActive(follower) && isBetterPlaced(follower, state.self());
  }

  /**
   * Returns whether the voter is clearly nearer to a quorum than its rival, and has at least its priority. With a lower priority,
   * it would hand the leadership back.
   */
  private boolean isBetterPlaced(NodeId voter, NodeId rival) {
    return priority(voter) >= priority(rival) && times.isClearlyNearer(voter, rival);
  }

  private Comparator<NodeId> byLogAndPriority() {
    return Comparator.<NodeId>comparingLong(voter -> progress(voter).matchIndex())
        .thenComparingInt(this::priority);
  }

  // ---- Speed

  /** Returns whether the voter's disk is so slow that it might hand the leadership back. */
  boolean isSlowerThanLeader(NodeId voter) {
    return isClearlyFaster(state.writes.times().fastestNanos(), writeNanos(voter));
  }

  /**
   * Returns whether the disks of the candidate and of a quorum write clearly faster than {@code thanNanos}. One fast disk alone
   * doesn't make commits faster.
   */
  private boolean commitsClearlyFaster(NodeId candidate, long thanNanos) {
    Predicate<NodeId> isFast =
        voter ->
            (voter.equals(state.self()) || isActive(voter))
                && isClearlyFaster(writeNanos(voter), thanNanos);
    return isFast.test(candidate) && state.quorum().isMetBy(isFast);
  }

  /**
   * Returns whether all writes of a leadership transfer, at {@code writeNanos} each, take less time than {@code thanNanos}. A
   * margin of half a heartbeat interval hides the differences between fast disks.
   */
  private boolean isClearlyFaster(long writeNanos, long thanNanos) {
    long margin = state.config.heartbeatIntervalNanos() / 2;
    return writeNanos < (thanNanos - margin) / LeadershipTransfer.WRITES;
  }

  /** Returns whether the speed of the follower's disk is known. It isn't if the follower hasn't written since its start. */
  private boolean isMeasured(NodeId follower) {
    return writeNanos(follower) > 0;
  }

  private long writeNanos(NodeId member) {
    return member.equals(state.self())
        ? state.health.writeNanos(state.now)
        : progress(member).writeNanos();
  }

  // ---- Readiness

  /** Returns whether the node is another voter that stores data and isn't being demoted. */
  boolean isEligible(NodeId node) {
    return state.membership().voters().contains(node)
        && !state.membership().isWitness(node)
        && leader.progress.containsKey(node);
  }

  /** Returns whether the node could lead and answer requests at once: it has the log, and has applied it (trap T9). */
  private boolean canServe(NodeId node) {
    return isEligible(node) && isActive(node) && keepsUp(progress(node));
  }

  /**
   * Returns whether the node can serve, and has kept up with applying entries for an election timeout. A node that has only just
   * caught up has probably stalled on the same slow step as the leader. A node that has only just started may not know yet that
   * it lags.
   */
  private boolean isSteady(NodeId node) {
    return canServe(node)
        && state.now - progress(node).caughtUpAt() >= state.config.electionTimeoutNanos();
  }

  /** Returns whether the follower has just responded and keeps up, and hasn't restarted recently as far as this leader knows. */
  private boolean isWarm(NodeId follower) {
    Progress progress = progress(follower);
    return (leader.quiescence.isQuiescent
            || state.now - progress.lastContactAt() <= 2 * state.config.heartbeatIntervalNanos())
        && keepsUp(progress)
        && !progress.wasUnreachableAfter(state.now - WARM_UP_NANOS);
  }

  private boolean keepsUp(Progress progress) {
    return progress.mode() == Progress.Mode.REPLICATE
        && progress.matchIndex() + LAG_MAX >= state.log.lastIndex()
        && !progress.isLagging();
  }

  /** Returns whether the node is a follower that has been in contact within an election timeout, or the group is quiescent. */
  private boolean isActive(NodeId node) {
    Progress progress = leader.progress.get(node);
    return progress != null
        && (leader.quiescence.isQuiescent
            || state.now - progress.lastContactAt() < state.config.electionTimeoutNanos());
  }

  private Progress progress(NodeId follower) {
    return Objects.requireNonNull(leader.progress.get(follower));
  }

  private int priority(NodeId voter) {
    return state.membership().priority(voter);
  }
}
