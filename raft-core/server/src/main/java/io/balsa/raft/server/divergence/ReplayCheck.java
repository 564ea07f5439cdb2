package io.balsa.raft.server.divergence;

import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.Comparison.Entries;
import io.balsa.raft.comparison.ComparisonCommand.Begin;
import io.balsa.raft.comparison.ReplicaDigest;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Checks a replay of the log against the verdicts in it, and so needs no other replica. The {@link Comparison} does that for the
 * results; this class adds the state. Only the last verdict counts, because an administrator may have overruled the earlier ones.
 * The apply thread reports the events; any thread may ask.
 */
final class ReplayCheck {
  /** The time for the digests of rounds that later ones probably follow, and for all digests, in election timeouts. */
  private static final double EARLY_BUDGET = 0.5;

  private static final double BUDGET = 5;

  /** The number of entries that a round takes in a large group. */
  private static final int ROUND_ENTRIES = 10;

  /** What the last verdict says about this replica's state. */
  private sealed interface Evidence {
    record None() implements Evidence {}

    /** The state wasn't digested in the verdict's round. A later digest can stand in, if no command has come in between. */
    record Unchecked(ReplicaDigest verdict, int version, Entries entries) implements Evidence {}

    record Reproduced(boolean coversState) implements Evidence {}

    record Contradicted(Entries entries) implements Evidence {}
  }

  /** A round that the replay has passed, after at least one command. */
  private record Round(long number, int version, Optional<ReplicaDigest> digest) {}

  private final SessionStateMachine<?> machine;
  private final RaftRuntime runtime;
  private final long electionNanos;
  private final LongSupplier lastIndex;

  private volatile Evidence evidence = new Evidence.None();
  private volatile long loadedResults;

  /** The digest of the results at the last point at which the state was loaded, or matched a verdict. */
  private volatile long verifiedResults;

  private Optional<Round> round = Optional.empty();
  private long previousRound;
  private long verifiedRound;
  private long spentNanos;

  /** @param lastIndex the entry at which the replay is expected to end */
  ReplayCheck(
      SessionStateMachine<?> machine,
      RaftRuntime runtime,
      long electionNanos,
      LongSupplier lastIndex) {
    this.machine = machine;
    this.runtime = runtime;
    this.electionNanos = electionNanos;
    this.lastIndex = lastIndex;
    onLoaded(machine.comparisonState().comparison());
  }

  synchronized void onLoaded(Comparison loaded) {
    loadedResults = machine.comparisonState().results();
    verifiedResults = loadedResults;
    evidence = new Evidence.None();
    round = Optional.empty();
    previousRound = loaded.round();
    verifiedRound = loaded.decidedRound();
  }

  /** Digests the state at once, because no answer and no snapshot may come between the verdict and its check. */
  void onRound(Comparison begun, Begin begin) {
    Optional<ReplicaDigest> digest = Optional.empty();
    boolean hasReplayed = begun.ownResults() != loadedResults;
    if (hasReplayed && isAffordable(begun.round())) {
      OwnDigest own = new OwnDigest(begun, begin, machine.inner(), runtime);
      own.compute();
      spentNanos += own.costNanos();
      digest = own.value();
    }
    previousRound = begun.round();
    round = Optional.of(new Round(begun.round(), begin.version(), digest)).filter(_ -> hasReplayed);
  }

  /** A state on disk may take hours to scan, and the digest of its writes proves no difference. */
  private boolean isAffordable(long number) {
    boolean mayBeLast =
        lastIndex.getAsLong() - number <= 2 * (number - previousRound) + ROUND_ENTRIES;
    return !(machine instanceof DurableStateMachine)
        && spentNanos < (mayBeLast ? BUDGET : EARLY_BUDGET) * electionNanos;
  }

  synchronized void onChange(Comparison now) {
    if (now.verdict().isEmpty()) {
      evidence = now.isOn() ? evidence : new Evidence.None();
      return;
    }
    ReplicaDigest verdict = now.verdict().get();
    Round passed = round.filter(last -> last.number() == now.round()).orElse(null);
    Entries entries = new Entries(Math.min(verifiedRound + 1, now.round()), now.round());
    if (passed == null) {
      evidence = new Evidence.None();
    } else if (passed.digest().isEmpty()) {
      evidence = new Evidence.Unchecked(verdict, passed.version(), entries);
    } else {
      check(verdict, passed.digest().get(), entries);
    }
  }

  /**
   * Offers the digest of a round after the replay.
   *
   * @param version the group's present version. A finalization may change the state and its digest
   */
  synchronized void onLaterDigest(ReplicaDigest own, int version) {
    if (evidence instanceof Evidence.Unchecked open
        && open.version() == version
        && open.verdict().results() == own.results()) {
      check(open.verdict(), own, open.entries());
    }
  }

  private void check(ReplicaDigest verdict, ReplicaDigest own, Entries entries) {
    if (verdict.matches(own)) {
      evidence = new Evidence.Reproduced(verdict.state().isPresent() && own.state().isPresent());
      verifiedResults = own.results();
      verifiedRound = entries.throughIndex();
    } else {
      evidence =
          verdict.isInconclusive(own) ? new Evidence.None() : new Evidence.Contradicted(entries);
    }
  }

  /** Returns the entries in which the replay has computed something else than the last verdict records, if it has. */
  Optional<Entries> contradiction() {
    return evidence instanceof Evidence.Contradicted(Entries entries)
        ? Optional.of(entries)
        : Optional.empty();
  }

  boolean hasReproducedState() {
    return evidence instanceof Evidence.Reproduced(boolean coversState) && coversState;
  }

  /** Returns whether each command in the present state was loaded with it, or is covered by a verdict that the replay has matched. */
  boolean isVerified() {
    return machine.comparisonState().results() == verifiedResults;
  }

  /** Returns whether no command was applied between the loading of the state and a round. */
  boolean wasOnlyLoaded(Comparison round) {
    return round.ownResults() == loadedResults;
  }
}
