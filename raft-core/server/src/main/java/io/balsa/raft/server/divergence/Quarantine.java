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

  final Findings findings;
  private final NodeId self;
  private final Consumer<Optional<Finding>> store;

  private volatile Optional<Finding> finding;

  /** Whether any comparison of this replica with its group has had an outcome since the replica started. */
  private volatile boolean isCompared;

  /**
   * Whether a divergence would be blamed on this start: true until the replica first agrees, unless it had already diverged in
   * service before the start.
   */
  private volatile boolean isOnProbation;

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

  private long agreedRound;
  private boolean isLogged;

  Quarantine(
      String group,
      NodeId self,
      SessionStateMachine<?> machine,
      Optional<Finding> finding,
      Consumer<Optional<Finding>> store) {
    this.findings = new Findings(group, machine.describeClass());
    this.self = self;
    this.finding = finding;
    this.store = store;
    this.isOnProbation = finding.isEmpty() || finding.get().kind().isAtStart();
    onLoaded(machine.comparisonState().comparison(), machine.comparisonState().loaded());
  }

  /** Returns whether the replica is quarantined, so that it must neither answer clients nor send snapshots. */
  boolean holds(Comparison now) {
    return finding.isPresent()
        || now.contradiction().isPresent()
        || now.diverged().contains(self)
        || hasReplayedDispute(now);
  }

  private boolean hasReplayedDispute(Comparison now) {
    return !earned.hasAgreed() && !now.diverged().isEmpty() && now.disputedAt() != loadedDispute;
  }

  Optional<Finding> finding() {
    return finding;
  }

  boolean isCompared() {
    return isCompared;
  }

  /**
   * Returns whether this start may have made the replica diverge. Not if other replicas have diverged too, because a rolling
   * upgrade halts at its first host.
   */
  boolean mayBeBrokenByStart(Comparison now) {
    return isOnProbation
        && (finding.isEmpty()
            || (now.loss().isEmpty() && now.diverged().stream().allMatch(self::equals)));
  }

  Standing standing(Comparison now, Membership members) {
    // Ignores the list of diverged replicas for a sole voter. A restored group begins with one
    // voter, whose host may be listed for its replica of the original group.
    boolean isListed = now.diverged().contains(self) && members.voters().size() > 1;
    if (isContradicted(now)) {
      return Standing.CONTRADICTED;
    } else if (finding.isPresent() || isListed) {
      return Standing.SUSPECT;
    } else if (hasReplayedDispute(now)) {
      return Standing.REPLAYED;
    }
    // The trust (standing) that a replica inherits from a loaded snapshot counts only in a diverged
    // group, because only such a group takes snapshots of the results that clients have seen.
    return earned.hasAgreed() || !now.diverged().isEmpty() ? earned : Standing.LOADED;
  }

  /**
   * Returns whether this replica's results contradict a verdict, the leader's decision on which digest is correct. For a replica
   * that has agreed before and kept running, a provisional verdict counts only once its own report was considered.
   */
  private boolean isContradicted(Comparison now) {
    boolean mayObject = earned.hasAgreed() && !now.diverged().contains(self);
    return now.contradiction()
        .filter(since -> !mayObject || since.throughIndex() <= now.decidedRound())
        .isPresent();
  }

  /** Returns the range of entries in which the replica has diverged, if it has. */
  Entries suspects(Comparison now) {
    return now.contradiction().orElseGet(() -> new Entries(agreedRound + 1, now.round()));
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
      impose(now);
      isCompared = isCompared || agrees.isPresent();
    } else if (agrees.isPresent() && !now.diverged().contains(self)) {
      boolean isCleared = now.clears(self, own.orElseThrow());
      if (isCleared || finding.isEmpty()) {
        lift(now, isCleared ? now.standingOfVerdict() : Standing.agreedSince(now.round()));
      }
    }
  }

  private void impose(Comparison now) {
    earned = Standing.LOADED;
    if (finding.isEmpty()) {
      Finding.Kind kind = Finding.Kind.of(now.contradiction().isPresent(), isOnProbation);
      finding = Optional.of(findings.diverged(kind, suspects(now)));
      store.accept(finding);
    }
    if (!isLogged) {
      isLogged = true;
      log.error(
          "{}: its replica of {} has diverged",
          self,
          findings.group(),
          new DivergenceException(finding.orElseThrow().text()));
    }
  }

  /** Ends the quarantine, because the replica agrees with its group, or there is nothing to compare. */
  void lift(Comparison now, Standing standing) {
    if (finding.isPresent()) {
      finding = Optional.empty();
      store.accept(finding);
      log.info("{}: its replica of {} serves again", self, findings.group());
    }
    if (standing.equals(Standing.CONFIRMED)) {
      agreedRound = now.decidedRound();
    }
    earned = earned.orBetter(standing);
    isNewlyLoaded = false;
    isOnProbation = false;
    isCompared = true;
    isLogged = false;
  }
}
