package io.balsa.raft.server.divergence;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.ComparisonCommand;
import io.balsa.raft.comparison.ComparisonCommand.Begin;
import io.balsa.raft.comparison.ComparisonCommand.Report;
import io.balsa.raft.comparison.ComparisonCommand.Switch;
import io.balsa.raft.comparison.ComparisonCommand.Verdict;
import io.balsa.raft.comparison.ComparisonState;
import io.balsa.raft.comparison.ReplicaDigest;
import io.balsa.raft.comparison.Standing;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateGuard;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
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
public final class DivergenceCheck implements ComparisonState.Observer, StateGuard {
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

  /** How long an answer waits for the replica's first comparison, in election timeouts. */
  private static final int ANSWER_PATIENCE = 5;

  private static final long NEVER = Long.MAX_VALUE;

  /** What is known about the replica's state. */
  private enum Trust {
    /** Nothing speaks against it. */
    SOUND,
    /** It has commands that this process has computed before its first comparison, and that no verdict covers. */
    UNVERIFIED,
    QUARANTINED
  }

  /** How far the replica has come since its start. */
  private enum Phase {
    REPLAYING,
    CAUGHT_UP,
    /** A verdict, or the reports of a majority, have confirmed the replay. Only a comparison can now doubt the state. */
    VERIFIED
  }

  private final DivergenceChecks host;
  private final RaftNode<?> node;
  private final SessionStateMachine<?> machine;
  private final RaftNode<?> guardedNode;
  private final ReplayCheck replay;
  private final Quarantine quarantine;
  private final HistorySaver history;
  private final BiConsumer<SnapshotMeta, Supplier<Snapshot>> setAside;
  private final Attempt request;
  private final Attempt handover;

  private volatile Phase phase = Phase.REPLAYING;

  /** Completes, and is replaced, whenever {@link #whenTrusted} may have another answer. */
  private final AtomicReference<CompletableFuture<Void>> news =
      new AtomicReference<>(new CompletableFuture<>());

  /**
   * The first comparison round that covers all results that this closing replica has sent to clients; NEVER until it closes.
   * {@link #lastComparison} completes when the wait for its verdict ends.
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

  private long loggedLossRound;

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
      ReplayCheck replay,
      Quarantine quarantine,
      BiConsumer<SnapshotMeta, Supplier<Snapshot>> setAside) {
    this.host = host;
    this.node = node;
    this.machine = machine;
    this.replay = replay;
    this.quarantine = quarantine;
    this.setAside = setAside;
    request = new Attempt(host.lane, this::advance);
    handover = new Attempt(host.lane, () -> {});
    history = new HistorySaver(host, node, machine.comparisonState(), this::advance);
    guardedNode = node.guard(this);
  }

  /** Returns the node for the application, whose commands and reads fail while the state isn't trusted. */
  public RaftNode<?> guardedNode() {
    return guardedNode;
  }

  private Trust trust() {
    if (!isEnabled()) {
      return Trust.SOUND;
    } else if (quarantine.holds(comparison())) {
      return Trust.QUARANTINED;
    }
    return phase == Phase.VERIFIED || replay.isVerified() ? Trust.SOUND : Trust.UNVERIFIED;
  }

  /** Without a leader, no comparison can come, so a local read needn't wait for one. */
  @Override
  public boolean isTrusted() {
    return switch (trust()) {
      case SOUND -> true;
      case UNVERIFIED -> node.status().leader().isEmpty();
      case QUARANTINED -> false;
    };
  }

  @Override
  public CompletableFuture<Boolean> whenTrusted() {
    return isTrusted()
        ? CompletableFuture.completedFuture(true)
        : awaitTrust(node.runtime().nanoTime());
  }

  private CompletableFuture<Boolean> awaitTrust(long sinceNanos) {
    CompletableFuture<Void> next = Objects.requireNonNull(news.get());
    boolean isTrusted = isTrusted();
    return isTrusted
            || trust() == Trust.QUARANTINED
            || node.stopped().isDone()
            || node.runtime().nanoTime() - sinceNanos >= ANSWER_PATIENCE * host.electionNanos()
        ? CompletableFuture.completedFuture(isTrusted)
        : next.thenCompose(_ -> awaitTrust(sinceNanos));
  }

  void wakeWaiting() {
    news.getAndSet(new CompletableFuture<>()).complete(null);
  }

  /**
   * A snapshot would end the way back to the state that the former release computes from the log. A full log forces one only if
   * the group continues with another replica's state, because it would otherwise fill the disk of all groups.
   */
  @Override
  public boolean maySave(boolean isLogFull) {
    Comparison now = comparison();
    return switch (trust()) {
      case SOUND -> true;
      case UNVERIFIED -> isLogFull && hasCaughtUp();
      case QUARANTINED ->
          isLogFull
              && hasCaughtUp()
              && now.diverged().contains(host.settings.self())
              && !now.awaitsVerdict()
              && now.loss().isEmpty();
    };
  }

  /** Returns whether the replica must neither answer clients nor write to the archive. It still stores the log, and votes. */
  @Override
  public boolean isQuarantined() {
    return isClosing() || !isTrusted();
  }

  /** An unverified replica sends its snapshot, because the comparison may need the receiver's vote. */
  boolean withholdsSnapshots() {
    return isClosing() || trust() == Trust.QUARANTINED;
  }

  /** Returns whether an answer that was just computed may be sent to its client. Waits for a comparison or a snapshot if it must. */
  public CompletableFuture<Boolean> mayAnswer() {
    return whenTrusted()
        .thenCompose(isTrusted ->
            isTrusted && isEnabled() && history.hasUnsavedHistory()
                ? history.saveBeforeAnswer()
                : CompletableFuture.completedFuture(isTrusted))
        .thenApply(isSaved -> isSaved && !isQuarantined());
  }

  /** Returns whether {@link #mayAnswer} would permit an answer at once. */
  public boolean mayAnswerNow() {
    return !isQuarantined() && !(isEnabled() && history.hasUnsavedHistory());
  }

  /** Returns whether the replica's digest has yet to be compared with its group's for the first time since its start. */
  public boolean isPending() {
    return isEnabled()
        && (!quarantine.isCompared() || (isQuarantined() && finding().isEmpty()))
        && loss().isEmpty();
  }

  /**
   * Returns whether the host's latest start, for example with new code, may have made the replica diverge. The host then isn't
   * ready.
   */
  public boolean mayBeBrokenByStart() {
    return isEnabled() && quarantine.isOnProbation();
  }

  /** Returns how the replica has diverged, and what to do; empty if it hasn't. */
  public Optional<Finding> finding() {
    return isEnabled() ? quarantine.finding() : Optional.empty();
  }

  /** Returns whether no replica has the state that the group's clients have seen, and what to do; usually empty. */
  public Optional<Loss> loss() {
    Comparison now = comparison();
    OwnDigest latest = own;
    if (trust() != Trust.QUARANTINED || latest == null || latest.round != now.round()) {
      return Optional.empty();
    }
    VerdictRule rule = VerdictRule.of(now, node.status());
    return rule.isLost() || (!now.loss().isEmpty() && !now.awaitsVerdict())
        ? Optional.of(new Loss(quarantine.findings.lostHistory(), !rule.isUnanimous()))
        : Optional.empty();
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
    return history.hasSaved() && !isQuarantined();
  }

  /**
   * Returns false for a membership change that would leave no voter with the agreed state, or would make the quorum depend on a
   * replica under repair.
   *
   * @param retry runs after a refusal, once the comparison has changed. Must not block
   */
  public boolean allows(MembershipChange change, Runnable retry) {
    refusedMove.set(retry);
    Comparison now = comparison();
    MoveRule rule = new MoveRule(now, node.status(), change);
    boolean hasHistory = isEnabled() && !(hasCaughtUp() && isUnused(now));
    boolean isAllowed =
        (!hasHistory || rule.keepsHistory(!isPending() && !isQuarantined()))
            && rule.sparesRepairs();
    if (isAllowed) {
      refusedMove.set(null);
    }
    return isAllowed;
  }

  /** Begins a comparison round that declares this replica's state to be the correct one, unless such a round is already open. */
  public void choose() {
    host.lane.execute(() -> {
      NodeStatus status = node.status();
      Comparison now = comparison();
      boolean isOpen = now.awaitsVerdict() || !now.reports().containsKey(status.self());
      if (hasCaughtUp() && !(isOpen && now.chosen().equals(status.self().value()))) {
        begin(status, status.self().value());
      }
    });
  }

  @Override
  public void onRound(Comparison begun, Begin begin) {
    if (!hasCaughtUp()) {
      replay.onRound(begun, begin);
    } else {
      forgetDigest();
      OwnDigest digest = new OwnDigest(begun, begin, machine.inner(), node.runtime());
      own = digest;
      if (digest.value().isEmpty()) {
        RaftRuntime.Pool pool = begin.needsContent() ? host.scanPool : host.pool;
        pool.execute(() -> {
          digest.compute();
          wake();
        });
      }
      wake();
    }
  }

  @Override
  public void onLoaded(Comparison loaded, ComparisonState.Summary summary) {
    forgetDigest();
    own = null;
    replay.onLoaded(loaded);
    pendingLoads.incrementAndGet();
    host.lane.execute(() -> {
      quarantine.onLoaded(loaded, summary);
      pendingLoads.decrementAndGet();
    });
    wake();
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
    replay.onChange(comparison());
    wake();
  }

  void wake() {
    host.lane.execute(this::advance);
    Optional.ofNullable(refusedMove.getAndSet(null)).ifPresent(Runnable::run);
  }

  /** Returns whether this replica has applied commands whose results have yet to be compared. */
  boolean isBusy() {
    return hasNewResults();
  }

  /** Returns the time that this replica has spent on the digest and the snapshot of the last comparison round. */
  long costNanos() {
    OwnDigest last = own;
    return history.costNanos() + (last == null ? 0 : last.costNanos());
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
    history.onTick();
    advance();
  }

  private boolean hasCaughtUp() {
    return phase != Phase.REPLAYING;
  }

  private boolean isClosing() {
    return closingRound != NEVER;
  }

  private void advance() {
    takeNextStep();
    wakeWaiting();
  }

  private void takeNextStep() {
    NodeStatus status = node.status();
    if (isClosing() && (status.leader().isEmpty() || hasComparedAnswers())) {
      lastComparison.complete(null);
    }
    if (node.stopped().isDone() || status.participation() != Participation.MEMBER) {
      return;
    } else if (!hasCaughtUp()) {
      if (status.leader().isPresent()) {
        request.maybeStart(() -> node.query(ReadMode.LINEARIZABLE, this::onCaughtUp));
      }
      return;
    }
    Comparison now = comparison();
    if (status.isLeader() && now.isOn() != isEnabled()) {
      propose(new Switch(isEnabled()));
    } else if (!now.isOn() || hasNothingToCompare(now)) {
      quarantine.lift(now, Standing.CONFIRMED);
      phase = Phase.VERIFIED;
    } else {
      takePart(now, status);
    }
  }

  /** Runs on the apply thread, so that no command comes between the test and the change. */
  private boolean onCaughtUp() {
    phase = replay.isVerified() ? Phase.VERIFIED : Phase.CAUGHT_UP;
    return true;
  }

  private boolean hasNothingToCompare(Comparison now) {
    return isUnused(now) && !quarantine.holds(now);
  }

  private void judge(Comparison now, NodeStatus status, Optional<ReplicaDigest> digest) {
    digest.ifPresent(value -> replay.onLaterDigest(value, status.committedMembership().version()));
    quarantine.judge(now, digest);
    if (phase == Phase.CAUGHT_UP
        && (quarantine.isCompared()
            || digest.filter(VerdictRule.of(now, status)::seconds).isPresent())) {
      phase = Phase.VERIFIED;
    }
  }

  private void takePart(Comparison now, NodeStatus status) {
    OwnDigest latest = own;
    Optional<ReplicaDigest> digest =
        latest != null && latest.round == now.round() ? latest.value() : Optional.empty();
    boolean isWaiting = hasNewResults() && !now.awaitsVerdict();
    newResultsAt = isWaiting ? Math.min(newResultsAt, node.runtime().nanoTime()) : NEVER;
    judge(now, status, digest);
    Standing standing = quarantine.standing(now, status.membership());
    history.advance(now, standing);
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
      Set<NodeId> successors = VerdictRule.dataVoters(status);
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
    VerdictRule rule = VerdictRule.of(now, status);
    Report winner = rule.winner(isLate(now, status, digest, 0)).orElse(null);
    if (winner != null) {
      propose(
          new Verdict(
              now.round(),
              winner.digest(),
              rule.unheard(winner),
              status.membership().members(),
              ""));
    } else if (rule.isLost() && loggedLossRound != now.round()) {
      loggedLossRound = now.round();
      log.error(
          "{}: all replicas of {} have diverged",
          status.self(),
          quarantine.findings.group(),
          new DivergenceException(quarantine.findings.lostHistory()));
    }
  }

  /**
   * Stops serving clients, and lets the group compare the latest results, so that a replay after the restart can check itself
   * against the agreed digest in the log.
   */
  CompletableFuture<?> compareBeforeClose() {
    if (!isEnabled() || isPending() || isQuarantined() || hasNothingToCompare(comparison())) {
      return CompletableFuture.completedFuture(null);
    }
    Comparison now = comparison();
    closingRound = now.round() + (machine.comparisonState().results() == now.ownResults() ? 0 : 1);
    wake();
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
    boolean hasHistory = isClosing() && trust() == Trust.SOUND;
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

  private Comparison comparison() {
    return machine.comparisonState().comparison();
  }

  private boolean isEnabled() {
    return host.settings.comparesReplicas();
  }
}
