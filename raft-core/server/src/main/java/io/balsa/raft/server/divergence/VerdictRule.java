package io.balsa.raft.server.divergence;

import io.balsa.raft.comparison.ComparisonCommand.Report;
import io.balsa.raft.comparison.ComparisonCommand.Standing;
import io.balsa.raft.model.NodeId;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides whose digest counts as the group's. A majority of restarted replicas must not overrule the history that clients have seen,
 * so replicas are counted by their {@link Standing}, the best first. The leader wins a tie, because it has answered the clients.
 *
 * @param voters the voters with data
 * @param chosen the host that an administrator has chosen; usually empty
 */
record VerdictRule(Collection<Report> reports, Set<NodeId> voters, NodeId leader, String chosen) {
  /**
   * Returns the winning report, or empty to wait for further ones.
   *
   * @param isLate whether all running replicas should have reported by now
   */
  Optional<Report> winner(boolean isLate) {
    boolean isComplete = reports.stream().map(Report::replica).toList().containsAll(voters);
    Optional<Report> best =
        reports.stream()
            .filter(report -> isChosen(report) || !hasMorePreciseTwin(report))
            .max(ranking());
    // A silent replica may be the last one that has the group's history.
    return best.filter(
        report -> isComplete || (!losesHistory(report) && (isLate || isCertain(report))));
  }

  /** Returns whether the winner has diverged like all others, and no administrator has chosen it. */
  boolean losesHistory(Report winner) {
    return !isChosen(winner) && supporters(winner).noneMatch(VerdictRule::isTrusted);
  }

  private Comparator<Report> ranking() {
    Comparator<Report> ranking = Comparator.comparing(this::isChosen);
    for (Standing standing : Standing.values()) {
      ranking = ranking.thenComparingLong(report -> count(report, standing));
    }
    return ranking.thenComparing(report -> report.replica().equals(leader));
  }

  private boolean isCertain(Report best) {
    long votes =
        supporters(best)
            .filter(report -> isTrusted(report) && voters.contains(report.replica()))
            .count();
    return chosen.isEmpty() && 2 * votes > voters.size() && count(best, Standing.CONFIRMED) > 0;
  }

  /** A digest without a state matches all states, so its victory would hide their differences. */
  private boolean hasMorePreciseTwin(Report report) {
    return report.digest().state().isEmpty()
        && supporters(report)
            .anyMatch(other -> isTrusted(other) && other.digest().state().isPresent());
  }

  private long count(Report candidate, Standing standing) {
    return supporters(candidate).filter(report -> report.standing() == standing).count();
  }

  private Stream<Report> supporters(Report candidate) {
    return reports.stream().filter(report -> report.digest().matches(candidate.digest()));
  }

  private boolean isChosen(Report report) {
    return report.replica().value().equals(chosen);
  }

  private static boolean isTrusted(Report report) {
    return report.standing() == Standing.CONFIRMED || report.standing() == Standing.LOADED;
  }
}
