package io.balsa.raft.server.divergence;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.ComparisonCommand;
import io.balsa.raft.comparison.ComparisonCommand.Begin;
import io.balsa.raft.comparison.ComparisonCommand.Report;
import io.balsa.raft.comparison.ComparisonCommand.Switch;
import io.balsa.raft.comparison.ComparisonCommand.Verdict;
import io.balsa.raft.comparison.ComparisonState;
import io.balsa.raft.comparison.ReplicaDigest;
import io.balsa.raft.comparison.Standing;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica's part in detecting divergence, for which the replicas of a group compare digests. It keeps no plan: each step
 * follows from the replicated {@link Comparison}, so a new leader continues a round. Runs on the lane of the {@link
 * DivergenceChecks}; public methods are thread-safe, and don't block.
 */
public final class DivergenceCheck implements ComparisonState.Observer {
  private static final Logger log = LoggerFactory.getLogger(DivergenceCheck.class);

  /** How long the leader waits for missing digests, as a multiple of one election timeout plus the time that its own digest takes. */
  private static final int PATIENCE = 3;

  /** Replaces {@link #PATIENCE} if a missing replica has received the entry that begins the round, and so is only slow. */
  private static final int PATIENCE_WITH_SLOW = 30;

  /**
   * How many times the leader's timeout for a slow replica's digest may double, once the comparison's outcome doesn't depend on
   * this digest. Without a limit, a replica that hangs would make the comparisons ever rarer.
   */
  private static final int DOUBLINGS_MAX = 5;

  /** Taking a snapshot before each answer to a client counts as cheap if this many snapshots fit into an election timeout. */
  private static final int CHEAP_SAVES_PER_ELECTION = 50;

  private static final long NEVER = Long.MAX_VALUE;

  private final DivergenceChecks host;
  private final RaftNode<?> node;
  private final SessionStateMachine<?> machine;
  private final Quarantine quarantine;
  private final BiConsumer<SnapshotMeta, Supplier<Snapshot>> setAside;
  private final Attempt request;
  private final Attempt handover;
  private final Attempt snapshot;

  private volatile boolean hasCaughtUp;
  private volatile boolean isClosing;

  /**
   * The first comparison round that covers all results that this closing replica has sent to clients. {@link #lastComparison}
   * completes when the wait for its verdict ends.
   */
  private volatile long closingRound = NEVER;

  private final CompletableFuture<Void> lastComparison = new CompletableFuture<>();

  /** The number of states that the state machine has loaded, and that the lane has yet to report to the {@link #quarantine}. */
  private final AtomicInteger pendingLoads = new AtomicInteger();

  /** The callback that retries the membership change which {@link #allows} has last refused, or null. */
  private final AtomicReference<@Nullable Runnable> refusedMove = new AtomicReference<>();

  /**
   * This replica's digest for the latest round. Null until a round begins after the replica has caught up and loaded its state.
   * Set by the apply thread.
   */
  private volatile @Nullable OwnDigest own;

  /** The index of the last round or dispute for which {@link #saveHistory} has taken a snapshot, and how long that snapshot took. */
  private volatile long savedIndex;

  private volatile long saveNanos;

  /** The digest of the command results that the last snapshot of {@link #saveBeforeAnswer} covers. */
  private volatile long savedResults;

  /** The other replicas whose digests matched the winning digest of the last comparison. */
  private volatile List<NodeId> agreeingPeers = List.of();

  /**
   * When this replica first saw command results that haven't been compared. Followers record it too, so that a new leader doesn't
   * restart the pause before the next round.
   */
  private long newResultsAt = NEVER;

  /**
   * The number of consecutive rounds that this leader has ended without the report of a slow replica. Each doubles the wait in
   * the next round.
   */
  private int missedRounds;

  DivergenceCheck(
      DivergenceChecks host,
      RaftNode<?> node,
      SessionStateMachine<?> machine,
      Quarantine quarantine,
      BiConsumer<SnapshotMeta, Supplier<Snapshot>> setAside) {
    this.host = host;
    this.node = node;
    this.machine = machine;
    this.quarantine = quarantine;
    this.setAside = setAside;
    request = new Attempt(host.lane, this::advance);
    handover = new Attempt(host.lane, () -> {});
    snapshot = new Attempt(host.lane, this::advance);
  }

  /** Returns whether the replica must neither answer clients nor pass its state on. It still stores the log, and votes. */
  @Override
  public boolean isQuarantined() {
    return isClosing || (isEnabled() && quarantine.holds(comparison()));
  }

  /** Returns whether the replica's digest has yet to be compared with its group's for the first time since its start. */
  public boolean isPending() {
    return isEnabled() && (!quarantine.isCompared() || (isQuarantined() && finding().isEmpty()));
  }

  /**
   * Returns whether the host's latest start, for example with new code, may have made the replica diverge. The host then isn't
   * ready.
   */
  public boolean mayBeBrokenByStart() {
    return isEnabled() && quarantine.mayBeBrokenByStart(comparison());
  }

  /** Returns how the replica has diverged, and what to do; empty if it hasn't. */
  public Optional<Finding> finding() {
    return isEnabled() ? quarantine.finding() : Optional.empty();
  }

  /**
   * Returns a message for operators if no replica still has the state that the group had agreed on; usually empty. See {@link
   * Comparison#loss}.
   */
  public String loss() {
    return comparison().loss();
  }

  /**
   * Returns the index of the last entry that may have invalidated a state that clients have seen, or 0. See {@link
   * Comparison#disputedAt}.
   */
  public long disputedAt() {
    return comparison().disputedAt();
  }

  /**
   * Returns whether an empty replica would receive the agreed state from this replica as a snapshot, instead of computing it
   * again from the log.
   */
  public boolean canRefill() {
    return savedIndex > 0 && !isQuarantined();
  }

  /**
   * Returns false for a membership change that would leave no voter with the agreed state, or would make the quorum depend on a
   * replica under repair.
   *
   * @param retry runs after a refusal, once the comparison has changed. Must not block
   */
  public boolean allows(MembershipChange change, Runnable retry) {
    refusedMove.set(retry);
    boolean isAllowed = keepsHistory(change) && sparesRepairs(change);
    if (isAllowed) {
      refusedMove.set(null);
    }
    return isAllowed;
  }

  /**
   * Returns whether a voter with the agreed state remains after the change. A new replica counts only after its comparison,
   * because it may have replayed the log with other code.
   */
  private boolean keepsHistory(MembershipChange change) {
    NodeStatus status = node.status();
    Comparison now = comparison();
    if (change.voters().containsAll(dataVoters(status))
        || !isEnabled()
        || (hasCaughtUp && isUnused(now))) {
      return true;
    } else if (change.voters().contains(status.self()) && !isPending() && !isQuarantined()) {
      return true;
    }
    return (now.isConfirmed() || now.reports().containsKey(status.self()))
        && change.voters().stream().anyMatch(this::hasAgreed);
  }

  private boolean sparesRepairs(MembershipChange change) {
    Set<NodeId> diverged = comparison().diverged();
    Membership members = node.status().membership();
    if (!change.voters().containsAll(members.voters())
        && !Collections.disjoint(change.voters(), diverged)) {
      return change.voters().size() > 2;
    }
    // Refuses to promote a diverged learner. In a group of two voters, a diverged replica becomes a
    // learner on purpose, for its repair.
    return diverged.stream()
        .filter(change.promotable()::contains)
        .noneMatch(id -> members.isNonVotingLearner(id) && !members.promotable().contains(id));
  }

  private boolean hasAgreed(NodeId replica) {
    Comparison now = comparison();
    Report report = now.reports().get(replica);
    return report != null
        && now.verdict().filter(report.digest()::matches).isPresent()
        && !now.diverged().contains(replica);
  }

  /** Begins a comparison round that declares this replica's state to be the correct one, unless such a round is already open. */
  public void choose() {
    host.lane.execute(() -> {
      NodeStatus status = node.status();
      Comparison now = comparison();
      boolean isOpen = now.awaitsVerdict() || !now.reports().containsKey(status.self());
      if (hasCaughtUp && !(isOpen && now.chosen().equals(status.self().value()))) {
        begin(status, status.self().value());
      }
    });
  }

  @Override
  public void onRound(Comparison begun, Begin begin) {
    if (hasCaughtUp) { // A replay would capture the state once for each past round.
      forgetDigest();
      OwnDigest digest = new OwnDigest(begun, begin, machine.inner(), node.runtime());
      own = digest;
      if (digest.value().isEmpty()) {
        RaftRuntime.Pool pool = begin.needsContent() ? host.scanPool : host.pool;
        pool.execute(() -> {
          digest.compute();
          onChange();
        });
      }
      onChange();
    }
  }

  @Override
  public void onLoaded(Comparison loaded, ComparisonState.Summary summary) {
    forgetDigest();
    own = null;
    pendingLoads.incrementAndGet();
    host.lane.execute(() -> {
      quarantine.onLoaded(loaded, summary);
      pendingLoads.decrementAndGet();
    });
    onChange();
  }

  @Override
  public void onSuperseded(SnapshotMeta meta, Supplier<Snapshot> state) {
    setAside.accept(meta, state);
  }

  @Override
  public Standing standing() {
    return pendingLoads.get() > 0 ? Standing.LOADED : quarantine.earned();
  }

  private void forgetDigest() {
    Optional.ofNullable(own).ifPresent(OwnDigest::abandon);
  }

  @Override
  public void onChange() {
    host.lane.execute(this::advance);
    Optional.ofNullable(refusedMove.getAndSet(null)).ifPresent(Runnable::run);
  }

  /** Returns whether this replica has applied commands whose results have yet to be compared. */
  boolean isBusy() {
    return hasNewResults() && !hasNothingToCompare(comparison(), node.status());
  }

  /** Returns the time that this replica has spent on the digest and the snapshot of the last comparison round. */
  long costNanos() {
    OwnDigest last = own;
    return saveNanos + (last == null ? 0 : last.costNanos());
  }

  private boolean isUnused(Comparison now) {
    return now.round() == 0 && !hasNewResults();
  }

  private boolean hasNewResults() {
    return machine.comparisonState().results() != comparison().ownResults();
  }

  void onTick() {
    request.onTick();
    handover.onTick();
    snapshot.onTick();
    advance();
  }

  private void advance() {
    NodeStatus status = node.status();
    if (isClosing && (status.leader().isEmpty() || hasComparedAnswers())) {
      lastComparison.complete(null);
    }
    if (node.stopped().isDone() || status.participation() != Participation.MEMBER) {
      return;
    } else if (!hasCaughtUp) {
      if (status.leader().isPresent()) {
        request.maybeStart(() -> node.readBarrier().thenApply(index -> hasCaughtUp = true));
      }
      return;
    }
    Comparison now = comparison();
    if (status.isLeader() && now.isOn() != isEnabled()) {
      propose(new Switch(isEnabled()));
    } else if (!now.isOn() || hasNothingToCompare(now, status)) {
      quarantine.lift(now, Standing.CONFIRMED);
    } else {
      takePart(now, status);
    }
  }

  private boolean hasNothingToCompare(Comparison now, NodeStatus status) {
    Membership members = status.membership();
    boolean isAlone =
        status.isLeader() && members.members().size() - members.witnesses().size() == 1;
    return (isAlone || isUnused(now)) && !quarantine.holds(now) && !now.awaitsVerdict();
  }

  private void takePart(Comparison now, NodeStatus status) {
    OwnDigest latest = own;
    Optional<ReplicaDigest> digest =
        latest != null && latest.round == now.round() ? latest.value() : Optional.empty();
    boolean isWaiting = hasNewResults() && !now.awaitsVerdict();
    newResultsAt = isWaiting ? Math.min(newResultsAt, node.runtime().nanoTime()) : NEVER;
    quarantine.judge(now, digest);
    if (!now.awaitsVerdict()) {
      agreeingPeers =
          now.reports().keySet().stream()
              .filter(id -> !id.equals(status.self()) && hasAgreed(id))
              .toList();
    }
    Standing standing = quarantine.standing(now, status.membership());
    saveHistory(now, standing);
    if (status.leader().isEmpty()) {
      return;
    } else if (latest == null && (quarantine.isNewlyLoaded() || !standing.hasAgreed())) {
      begin(status, "");
    } else if (digest.isPresent() && !now.reports().containsKey(status.self())) {
      propose(new Report(now.round(), status.self(), digest.get(), standing));
    } else if (status.isLeader() && now.isInconclusive()) {
      propose(new Begin(status.committedMembership().version(), now.chosen(), true));
    } else if (closingRound == now.round() + 1 && !now.awaitsVerdict()) {
      begin(status, "");
    } else if (status.isLeader() && !now.awaitsVerdict()) {
      beginIfDue(now, status, latest);
    } else if (status.isLeader()
        && latest != null
        && latest.round == now.round()
        && !now.reports().isEmpty()) {
      latest.onReportSeen();
      decide(now, status, latest);
    }
    if (status.isLeader() && now.diverged().contains(status.self())) {
      Set<NodeId> successors = dataVoters(status);
      successors.removeAll(now.diverged());
      handover.maybeStart(() -> node.transferLeadership(successors).thenApply(done -> true));
    }
  }

  private void beginIfDue(Comparison now, NodeStatus status, @Nullable OwnDigest last) {
    long nanos = node.runtime().nanoTime();
    int doublings = now.isConfirmed() ? Math.min(missedRounds, DOUBLINGS_MAX) : missedRounds;
    if (newResultsAt != NEVER
        && nanos - newResultsAt >= host.pauseNanos(costNanos())
        && (last == null || isLate(now, status, last, doublings))) {
      request.maybeStart(() -> {
        missedRounds = last != null && isAnySlow(now, status) ? doublings + 1 : 0;
        return commit(new Begin(status.committedMembership().version(), "", false));
      });
    }
  }

  /** Returns whether the time has passed in which all running replicas should have reported their digests for this comparison. */
  private boolean isLate(Comparison now, NodeStatus leader, OwnDigest digest, int doublings) {
    long patience = isAnySlow(now, leader) ? (long) PATIENCE_WITH_SLOW << doublings : PATIENCE;
    return node.runtime().nanoTime() - digest.capturedAt
        >= patience * (host.electionNanos() + digest.expectedNanos());
  }

  private static boolean isAnySlow(Comparison now, NodeStatus leader) {
    return !now.reports().containsKey(leader.self())
        || leader.matchIndex().entrySet().stream()
            .anyMatch(peer ->
                peer.getValue() >= now.round()
                    && !leader.membership().isWitness(peer.getKey())
                    && !now.reports().containsKey(peer.getKey()));
  }

  private void begin(NodeStatus status, String chosen) {
    propose(new Begin(status.committedMembership().version(), chosen, false));
  }

  private void decide(Comparison now, NodeStatus status, OwnDigest digest) {
    VerdictRule rule = new VerdictRule(now, dataVoters(status), status.self());
    Report winner = rule.winner(isLate(now, status, digest, 0)).orElse(null);
    if (winner == null) {
      return;
    }
    String loss =
        rule.losesHistory(winner)
            ? quarantine.findings.lostHistory(winner.replica(), quarantine.suspects(now))
            : "";
    request.maybeStart(() -> {
      if (!loss.isEmpty()) {
        log.error(
            "{}: all replicas of {} have diverged",
            status.self(),
            quarantine.findings.group(),
            new DivergenceException(loss));
      }
      return commit(
          new Verdict(
              now.round(),
              winner.digest(),
              rule.unheard(winner),
              status.membership().members(),
              loss));
    });
  }

  /**
   * Takes a snapshot of the agreed state while another replica has diverged, because a replay of the log can't be trusted then.
   * The snapshot preserves the state across a restart or an upgrade. The log's first entry is compacted, so that new replicas
   * receive the snapshot too. Does nothing if all replicas have diverged, because only the log can then bring the agreed state
   * back.
   */
  private void saveHistory(Comparison now, Standing standing) {
    long index = Math.max(now.round(), now.disputedAt());
    if (now.diverged().isEmpty() || !now.loss().isEmpty() || !standing.hasAgreed()) {
      savedIndex = 0;
      saveNanos = 0;
    } else if (savedIndex < index && hasAgreed(host.settings.self())) {
      long start = node.runtime().nanoTime();
      snapshot.maybeStart(() ->
          node.compactLog(1)
              .thenApply(done -> {
                savedIndex = index;
                saveNanos = node.runtime().nanoTime() - start;
                return true;
              }));
    }
  }

  /**
   * Returns whether an answer to a client must wait for a snapshot ({@link #saveBeforeAnswer}), because a replay in a diverged
   * group may compute another result. While other replicas agree with this one, answers wait only if snapshots are cheap, because
   * all these replicas would have to crash to lose the result.
   */
  public boolean hasUnsavedHistory() {
    Comparison now = comparison();
    return !now.diverged().isEmpty()
        && (agreesAlone()
            || (savedIndex > 0 && saveNanos * CHEAP_SAVES_PER_ELECTION <= host.electionNanos()))
        && now.loss().isEmpty()
        && isEnabled()
        && !isQuarantined()
        && machine.comparisonState().results() != savedResults;
  }

  private boolean agreesAlone() {
    return comparison().diverged().containsAll(agreeingPeers);
  }

  /**
   * Takes a snapshot with all applied commands. The future tells whether the answer may be sent to the client. Concurrent calls
   * share a snapshot.
   */
  public CompletableFuture<Boolean> saveBeforeAnswer() {
    return node.queryApplied(applied -> machine.comparisonState().results())
        .thenCompose(results -> node.takeSnapshot().thenRun(() -> savedResults = results))
        .handle((saved, failure) -> failure == null || !agreesAlone());
  }

  /**
   * Stops serving clients, and lets the group compare the latest results, so that a replay after the restart can check itself
   * against the agreed digest in the log.
   */
  CompletableFuture<?> compareBeforeClose() {
    if (!isEnabled()
        || isPending()
        || isQuarantined()
        || hasNothingToCompare(comparison(), node.status())) {
      return CompletableFuture.completedFuture(null);
    }
    isClosing = true;
    Comparison now = comparison();
    closingRound = now.round() + (machine.comparisonState().results() == now.ownResults() ? 0 : 1);
    onChange();
    return lastComparison;
  }

  private boolean hasComparedAnswers() {
    Comparison now = comparison();
    return (now.awaitsVerdict() ? now.decidedRound() : now.round()) >= closingRound;
  }

  /**
   * Takes a snapshot before closing if the latest results haven't been compared with the other replicas', or if another replica
   * has diverged. Otherwise, the next start should replay the log, because that reveals a changed command on the first upgraded
   * host.
   */
  CompletableFuture<?> saveBeforeClose() {
    boolean hasHistory = isClosing && loss().isEmpty() && !quarantine.holds(comparison());
    return hasHistory && (isDisputed() || !hasComparedAnswers())
        ? node.takeSnapshot()
        : CompletableFuture.completedFuture(null);
  }

  boolean isDisputed() {
    return !comparison().diverged().isEmpty();
  }

  private void propose(ComparisonCommand command) {
    request.maybeStart(() -> commit(command));
  }

  private CompletableFuture<Boolean> commit(ComparisonCommand command) {
    return node.proposeUrgent(command.encode()).thenApply(Outcome.Committed.class::isInstance);
  }

  private static Set<NodeId> dataVoters(NodeStatus status) {
    Set<NodeId> voters = new TreeSet<>(status.membership().voters());
    voters.removeAll(status.membership().witnesses());
    return voters;
  }

  private Comparison comparison() {
    return machine.comparisonState().comparison();
  }

  private boolean isEnabled() {
    return host.settings.comparesReplicas();
  }
}
