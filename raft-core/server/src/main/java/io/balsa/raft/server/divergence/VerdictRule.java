package io.balsa.raft.server.divergence;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.ComparisonCommand.Report;
import io.balsa.raft.comparison.ReplicaDigest;
import io.balsa.raft.comparison.Standing;
import io.balsa.raft.model.NodeId;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Decides whose digest counts as the group's. A majority of restarted replicas must not overrule the history that clients have seen,
 * so replicas are counted by their {@link Standing}, the best first. A tie goes to the side that has answered the clients:
 * that of a reopened verdict, or else the leader.
 *
 * @param voters the voters with data
 */
record VerdictRule(Comparison round, Set<NodeId> voters, NodeId leader) {
  static VerdictRule of(Comparison round, NodeStatus status) {
    return new VerdictRule(round, dataVoters(status), status.leader().orElse(status.self()));
  }

  static Set<NodeId> dataVoters(NodeStatus status) {
    Set<NodeId> voters = new TreeSet<>(status.membership().voters());
    voters.removeAll(status.membership().witnesses());
    return voters;
  }

  /** Returns whether a replica has reported the digest that the round has declared correct. */
  static boolean hasAgreed(Comparison round, NodeId replica) {
    Report report = round.reports().get(replica);
    return report != null
        && round.loss().isEmpty()
        && round.verdict().filter(report.digest()::matches).isPresent()
        && !round.diverged().contains(replica);
  }

  /**
   * Returns the report whose digest counts as the group's correct one, or empty if there is none yet. A diverged replica wins only if
   * an administrator has chosen it. Until then, the round stays open, so that the log's last verdict still describes the history.
   *
   * @param isLate whether all running replicas should have reported by now
   */
  Optional<Report> winner(boolean isLate) {
    return best()
        .filter(report ->
            !losesHistory(report) && (missing().isEmpty() || isLate || isCertain(report)));
  }

  /** Returns whether all voters have reported, and none has the state that clients have seen. */
  boolean isLost() {
    return round.awaitsVerdict()
        && missing().isEmpty()
        && best().filter(this::losesHistory).isPresent();
  }

  boolean isUnanimous() {
    return reports()
        .allMatch(one -> reports().allMatch(other -> one.digest().matches(other.digest())));
  }

  /** Returns whether a majority of the voters has reported, and no report casts doubt on this digest. */
  boolean seconds(ReplicaDigest own) {
    return 2 * missing().size() < voters.size()
        && reports()
            .allMatch(report ->
                report.standing().isAtLeast(Standing.LOADED)
                    && (own.matches(report.digest()) || own.isInconclusive(report.digest())));
  }

  private Optional<Report> best() {
    return reports()
        .filter(report -> isChosen(report) || !hasMorePreciseTwin(report))
        .max(ranking());
  }

  /** Returns the voters that haven't reported yet, if their reports could still overturn this winner. */
  SortedSet<NodeId> unheard(Report winner) {
    return isCertain(winner) ? new TreeSet<>() : missing();
  }

  private SortedSet<NodeId> missing() {
    SortedSet<NodeId> missing = new TreeSet<>(voters);
    missing.removeAll(round.reports().keySet());
    return missing;
  }

  /**
   * Returns whether choosing this report gives up the state that clients have seen: no replica with its digest can be trusted to
   * have that state, and no administrator has chosen it.
   */
  private boolean losesHistory(Report winner) {
    // If a diverged replica has the same digest, a replica that has replayed the disputed commands
    // doesn't count as sound, because it may have repeated the same mistake.
    Standing needed =
        supporters(winner).allMatch(report -> report.standing().isAtLeast(Standing.REPLAYED))
            ? Standing.REPLAYED
            : Standing.LOADED;
    return !isChosen(winner)
        && supporters(winner).noneMatch(report -> report.standing().isAtLeast(needed));
  }

  private Comparator<Report> ranking() {
    return Comparator.comparing(this::isChosen)
        .thenComparing(report -> votes(supporters(report), 0), Arrays::compare)
        .thenComparing(
            report -> round.reopenedVerdict().filter(report.digest()::matches).isPresent())
        .thenComparing(report -> report.replica().equals(leader));
  }

  /**
   * Returns whether this report's digest wins even if all missing voters report another one, with the most trusted {@link
   * Standing}.
   */
  private boolean isCertain(Report best) {
    if (!round.chosen().isEmpty()) {
      return isChosen(best);
    }
    Stream<Report> opponents = reports().filter(report -> !report.digest().matches(best.digest()));
    return Arrays.compare(votes(supporters(best), 0), votes(opponents, missing().size())) > 0;
  }

  /**
   * Returns whether this report has no digest of the state, while a matching report of at least the same standing has one. Such a
   * report must not win: it matches all states, and would hide their differences.
   */
  private boolean hasMorePreciseTwin(Report report) {
    return report.digest().state().isEmpty()
        && supporters(report)
            .anyMatch(other ->
                other.standing().isAtLeast(report.standing())
                    && other.digest().state().isPresent());
  }

  /**
   * Returns the weights of these reports, and of {@code furtherConfirmed} votes with the best standing, the greatest first. The
   * arrays are compared lexicographically, so one vote outweighs any number of lesser ones.
   */
  private static long[] votes(Stream<Report> side, int furtherConfirmed) {
    return Stream.concat(
            side.map(Report::standing),
            Collections.nCopies(furtherConfirmed, Standing.CONFIRMED).stream())
        .sorted()
        .mapToLong(standing -> -standing.rank())
        .toArray();
  }

  private Stream<Report> reports() {
    return round.reports().values().stream();
  }

  /**
   * Returns the reports whose digests match the candidate's. A report without a digest of the state doesn't support the state of
   * a candidate with a lower standing.
   */
  private Stream<Report> supporters(Report candidate) {
    return reports()
        .filter(report -> report.digest().matches(candidate.digest()))
        .filter(report ->
            report.digest().state().isPresent()
                || candidate.digest().state().isEmpty()
                || candidate.standing().isAtLeast(report.standing()));
  }

  private boolean isChosen(Report report) {
    return report.replica().value().equals(round.chosen());
  }
}
