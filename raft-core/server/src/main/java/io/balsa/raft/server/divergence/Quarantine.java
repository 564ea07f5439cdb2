package io.balsa.raft.server.divergence;

import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.Comparison.Entries;
import io.balsa.raft.comparison.ComparisonState;
import io.balsa.raft.comparison.ReplicaDigest;
import io.balsa.raft.comparison.Standing;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.session.SessionStateMachine;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether one replica has diverged from its group, and so must stop serving. Changed only on the lane of the {@link
 * DivergenceChecks}; any thread may read it.
 */
final class Quarantine {
  private static final Logger log = LoggerFactory.getLogger(Quarantine.class);

  /** What the comparisons since the replica's start have found. */
  private sealed interface State {
    /** Nothing yet. A divergence would be blamed on this start. */
    record Unjudged() implements State {}

    /** Nothing yet, but the replica had diverged before this start. */
    record Recalled(Finding finding) implements State {}

    /** @param isCompared false if only the replay has found it, so that the other replicas may still turn out to agree */
    record Diverged(Finding finding, boolean isCompared) implements State {}

    record Agreed() implements State {}
  }

  final Findings findings;
  private final NodeId self;
  private final Consumer<Optional<Finding>> store;

  private final ReplayCheck replay;
  private volatile State state;

  /**
   * How far this replica's state is trusted. It gains this {@link Standing} by matching the group's agreed digest, or inherits it
   * from a loaded state.
   */
  private volatile Standing earned = Standing.LOADED;

  /**
   * The index of the last disagreement between replicas ({@link Comparison#disputedAt}), as recorded in the state that this
   * replica has last loaded.
   */
  private volatile long loadedDispute;

  /** True from the loading of a state until the replica's digest next matches the one that its group agrees on. */
  private boolean isNewlyLoaded;

  private boolean wasSavedInAgreement;
  private long agreedRound;

  Quarantine(
      String group,
      NodeId self,
      SessionStateMachine<?> machine,
      ReplayCheck replay,
      Optional<Finding> finding,
      Consumer<Optional<Finding>> store) {
    this.findings = new Findings(group, machine.describeClass());
    this.self = self;
    this.replay = replay;
    this.store = store;
    this.state = finding.<State>map(State.Recalled::new).orElseGet(State.Unjudged::new);
    onLoaded(machine.comparisonState().comparison(), machine.comparisonState().loaded());
  }

  /** Returns whether the replica is quarantined, so that it must neither answer clients, nor save or send its state. */
  boolean holds(Comparison now) {
    return finding().isPresent()
        || now.contradiction().isPresent()
        || replay.contradiction().isPresent()
        || !now.loss().isEmpty()
        || now.diverged().contains(self)
        || hasReplayedDispute(now);
  }

  private boolean hasReplayedDispute(Comparison now) {
    return !earned.hasAgreed() && !now.diverged().isEmpty() && now.disputedAt() != loadedDispute;
  }

  Optional<Finding> finding() {
    return switch (state) {
      case State.Recalled recalled -> Optional.of(recalled.finding());
      case State.Diverged diverged -> Optional.of(diverged.finding());
      case State.Unjudged _, State.Agreed _ -> Optional.empty();
    };
  }

  /** Returns whether any comparison of this replica with its group has had an outcome since the replica started. */
  boolean isCompared() {
    return switch (state) {
      case State.Unjudged _, State.Recalled _ -> false;
      case State.Diverged diverged -> diverged.isCompared();
      case State.Agreed _ -> true;
    };
  }

  /** Returns whether a divergence is blamed on a start: until the replica first agrees, unless it had diverged in service. */
  boolean isOnProbation() {
    return !(state instanceof State.Agreed)
        && finding().map(found -> found.kind().isAtStart()).orElse(true);
  }

  /** Returns whether this start's replay has computed correctly what an earlier start got wrong, as after a return to the former release. */
  private boolean isRefuted() {
    return state instanceof State.Recalled(Finding finding)
        && (finding.kind().isInResults() || replay.hasReproducedState());
  }

  Standing standing(Comparison now, Membership members) {
    // Ignores the list of diverged replicas for a sole voter. A restored group begins with one
    // voter, whose host may be listed for its replica of the original group.
    boolean isListed = now.diverged().contains(self) && members.voters().size() > 1;
    if (isContradicted(now)) {
      return Standing.CONTRADICTED;
    } else if ((finding().isPresent() || isListed) && !isRefuted()) {
      return Standing.SUSPECT;
    } else if (hasReplayedDispute(now)) {
      return Standing.REPLAYED;
    } else if (earned.hasAgreed() || !now.diverged().isEmpty()) {
      return earned;
    }
    // Without a divergence, snapshots don't count their results. One that an agreeing replica took
    // after the last command still has what clients have seen, unlike a replay.
    return wasSavedInAgreement && replay.wasOnlyLoaded(now)
        ? Standing.loadedWith(1)
        : Standing.LOADED;
  }

  /**
   * Returns whether this replica's results or replayed state contradict a verdict, the leader's decision on which digest is correct. For a replica
   * that has agreed before and kept running, a provisional verdict counts only once its own report was considered.
   */
  private boolean isContradicted(Comparison now) {
    boolean mayObject = earned.hasAgreed() && !now.diverged().contains(self);
    return replay.contradiction().isPresent()
        || now.contradiction()
            .filter(since -> !mayObject || since.throughIndex() <= now.decidedRound())
            .isPresent();
  }

  /** Returns the range of entries in which the replica has diverged, if it has. */
  private Entries suspects(Comparison now) {
    return now.contradiction()
        .or(replay::contradiction)
        .orElseGet(() -> new Entries(agreedRound + 1, now.round()));
  }

  Standing earned() {
    return earned;
  }

  boolean isNewlyLoaded() {
    return isNewlyLoaded;
  }

  void onLoaded(Comparison loaded, ComparisonState.Summary summary) {
    if (!summary.standing().hasAgreed()) {
      earned = Standing.LOADED;
    } else if (earned.hasAgreed()) {
      earned = earned.afterRestoring(summary.standing());
    } else {
      earned = Standing.loadedWith(summary.resultCount());
    }
    wasSavedInAgreement = summary.standing().hasAgreed();
    isNewlyLoaded = true;
    loadedDispute = loaded.disputedAt();
    agreedRound = loaded.decidedRound();
  }

  /**
   * Imposes or lifts the quarantine according to the latest verdict, the leader's decision on which digest is correct. Only for a
   * replica that has caught up, because a replay of the log passes verdicts that are long outdated.
   */
  void judge(Comparison now, Optional<ReplicaDigest> own) {
    boolean isUnheard = now.isProvisional() && !now.reports().containsKey(self);
    Optional<Boolean> agrees =
        now.verdict()
            .filter(verdict -> !isUnheard && own.filter(verdict::isInconclusive).isEmpty())
            .flatMap(verdict -> own.map(verdict::matches));
    if (isContradicted(now) || !agrees.orElse(true)) {
      impose(now, isCompared() || agrees.isPresent());
    } else if (agrees.isPresent() && !now.diverged().contains(self)) {
      boolean isCleared = now.clears(self, own.orElseThrow());
      if (isCleared || finding().isEmpty()) {
        lift(now, isCleared ? now.standingOfVerdict() : Standing.agreedSince(now.round()));
      }
    }
  }

  private void impose(Comparison now, boolean isCompared) {
    earned = Standing.LOADED;
    if (state instanceof State.Diverged known) {
      state = new State.Diverged(known.finding(), isCompared);
      return;
    }
    Finding.Kind kind = Finding.Kind.of(now.contradiction().isPresent(), isOnProbation());
    Optional<Finding> recalled = finding().filter(earlier -> earlier.kind() == kind);
    Finding finding = recalled.orElseGet(() -> findings.diverged(kind, suspects(now)));
    state = new State.Diverged(finding, isCompared);
    if (recalled.isEmpty()) {
      store.accept(Optional.of(finding));
    }
    log.error(
        "{}: its replica of {} has diverged",
        self,
        findings.group(),
        new DivergenceException(finding.text()));
  }

  /** Ends the quarantine, because the replica agrees with its group, or there is nothing to compare. */
  void lift(Comparison now, Standing standing) {
    if (finding().isPresent()) {
      store.accept(Optional.empty());
      log.info("{}: its replica of {} serves again", self, findings.group());
    }
    if (standing.equals(Standing.CONFIRMED)) {
      agreedRound = now.decidedRound();
    }
    earned = earned.orBetter(standing);
    isNewlyLoaded = false;
    state = new State.Agreed();
  }
}
