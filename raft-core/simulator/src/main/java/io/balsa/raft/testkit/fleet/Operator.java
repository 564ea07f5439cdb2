package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Repairs a cluster after the faults, and does only what its status and its errors {@linkplain Advice advise}.
 *
 * @param patience the number of statuses after each remedy for which the cluster may solve its problems by itself
 * @param isExplained whether the operator's earlier mistakes explain the need for a harmful remedy
 */
record Operator(Client client, int patience, Predicate<Need> isExplained) {
  private static final int REMEDIES_MAX = 15;

  /** What a correct cluster asks for only after mistakes. */
  enum Need {
    RECOVERY,
    GIVING_UP_A_DIRECTORY,
    GIVING_UP_A_GROUP,
    ADDING_A_FORGOTTEN_HOST,
    REOPENING_A_REPLICA,
    /** A rolled-back host must catch up by itself in a group that has a leader. */
    RESTART_DESPITE_LEADERS
  }

  /**
   * Follows the advice until the cluster has no problem, and passes the trial. Returns its status, or empty if no copy of its
   * metadata is left. Blocks.
   *
   * @param trial returns what is still wrong with a cluster that reports no problem
   */
  Optional<ClusterStatus> settle(Function<ClusterStatus, List<String>> trial) {
    Site site = client.site;
    Advice advice = new Advice(client, isExplained);
    List<Problem> before = List.of();
    String finding = "";
    for (int step = 0, waited = 1; step < REMEDIES_MAX * patience; step++, waited++) {
      site.running().forEach(host -> host.error.ifPresent(e -> advice.followError(host, e)));
      pause(step);
      ClusterStatus status = client.status();
      List<Problem> problems = status.diagnosis().stream().filter(this::needsRemedy).toList();
      checkDeclaredGroups(status);
      List<String> failures = problems.isEmpty() ? trial.apply(status) : status.problems();
      if (failures.isEmpty()) {
        site.fleet.note(client.process, "all is well");
        return Optional.of(status);
      }
      site.fleet.note(client.process, String.join("\n", failures));
      finding = failures + " " + advice + "\n" + status;
      if (waited >= patience && advice.followStatus(status, lasting(before, problems))) {
        waited = 0;
      }
      if (advice.isClusterGone()) {
        return Optional.empty();
      }
      before = problems;
    }
    throw site.fleet.world.fail(new PropertyViolation("AdviceHelps", site + ": " + finding));
  }

  /** If both sides of a recovery have run, the archive stays with the former one. This operator doesn't order a take-over. */
  private boolean needsRemedy(Problem problem) {
    return Remedy.of(problem.cause()) != Remedy.ACCEPT
        && !(problem.cause() == Cause.ARCHIVE_FAILING && client.site.damage.maySplit);
  }

  /** Checks that a ready cluster lacks a declared group only if an administrator has deleted it, and the status says so. */
  private void checkDeclaredGroups(ClusterStatus status) {
    Site site = client.site;
    for (String name : site.fleet.declared) {
      boolean isNamed =
          status.diagnosis().stream()
              .anyMatch(problem -> problem.group().equals(Optional.of(name)));
      site.fleet.check(
          !status.isReady()
              || status.group(name).isPresent()
              || (isNamed && site.groups.deletions(name) > 0),
          "DeclaredGroupServes",
          () -> site + " is ready without " + name + ":\n" + status);
    }
  }

  private static List<Problem> lasting(List<Problem> before, List<Problem> now) {
    return now.stream()
        .filter(problem ->
            before.stream()
                .anyMatch(earlier ->
                    earlier.cause() == problem.cause()
                        && earlier.hosts().equals(problem.hosts())
                        && earlier.group().equals(problem.group())))
        .toList();
  }

  private void pause(int step) {
    Fleet fleet = client.site.fleet;
    List<Host> hosts = client.site.running();
    long election = fleet.config.electionTimeout().toNanos();
    // The status doesn't miss a host that isn't in the metadata, so its problem would seem to be
    // solved while it starts.
    var _ =
        fleet.world.await(
            () -> hosts.stream().noneMatch(host -> host.isStarting() && host.error.isEmpty()),
            fleet.timeout.toNanos());
    var _ =
        fleet.world.await(
            () -> hosts.stream().allMatch(host -> host.whyNotReady().isEmpty()),
            (step == 0 ? 2 : 1) * election);
    fleet.world.sleep(Math.min(step + 1, 5) * election / 5);
  }
}
