package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.problem.AdminException;
import io.balsa.raft.testkit.world.World;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Records what the operator has done to a cluster's data directories, to decide whether the cluster may legitimately need a
 * recovery.
 */
final class Damage {
  /** All hosts whose directories were ever replaced. */
  final SortedSet<String> replaced = new TreeSet<>();

  /** All hosts that a recovery has named as lost. */
  final SortedSet<String> named = new TreeSet<>();

  boolean mayHaveLostMajority;
  boolean hasRemovedHosts;

  /** Whether a host that was named as lost has kept its data, so that the former majority may continue. */
  boolean maySplit;

  int recoveries;

  /** The time of the last replacement of a directory, or of the last recovery. */
  long lastAt;

  private final World world;
  private final Map<String, Long> directories = new HashMap<>();

  /** The hosts whose directories were replaced since the cluster was last ready. */
  private final Set<String> refilling = new HashSet<>();

  /** Whether a group may have fewer than three copies. */
  private boolean isFragile = true;

  private int riskyCalls;
  private long changedAt;

  Damage(World world) {
    this.world = world;
  }

  /** Returns whether each group survives the loss of one more directory. */
  boolean toleratesLoss() {
    return !isFragile && refilling.isEmpty();
  }

  boolean explains(Operator.Need need) {
    return switch (need) {
      case RECOVERY, GIVING_UP_A_GROUP -> mayHaveLostMajority;
      case GIVING_UP_A_DIRECTORY, REOPENING_A_REPLICA -> true;
      case ADDING_A_FORGOTTEN_HOST -> recoveries > 0;
      case RESTART_DESPITE_LEADERS -> false;
    };
  }

  /** Records that a host of this cluster runs with this directory, at any site. */
  void onDirectory(String host, long directory) {
    Long before = directories.put(host, directory);
    if (before != null && before != directory) {
      onLoss(host);
    }
  }

  /** Forgets the directory of a host that isn't in the cluster, so that its next directory doesn't count as a loss. */
  void forgetDirectory(String host) {
    directories.remove(host);
  }

  void onLoss(String host) {
    replaced.add(host);
    refilling.add(host);
    lastAt = world.now();
    changedAt = world.now();
    mayHaveLostMajority |= isFragile || refilling.size() > 1;
  }

  /**
   * Runs an administrative call that can reduce a group's number of replicas, and records that the group may then not survive a
   * lost disk. If the call's outcome is unknown, it may take effect at any later time.
   */
  void risk(Supplier<Optional<AdminException>> call) {
    riskForever();
    if (!Client.isUnknown(call.get())) {
      riskyCalls--;
    }
    changedAt = world.now();
  }

  /** Like {@link #risk}, for a call that never ends. */
  void riskForever() {
    isFragile = true;
    mayHaveLostMajority |= !refilling.isEmpty();
    riskyCalls++;
  }

  /**
   * Counts all replicas as having their data again once the status says "ready". If it says so too early, the next lost directory
   * can cost a majority unexpectedly, which fails the run.
   */
  void onStatus(ClusterStatus status, long askedAt) {
    if (status.isReady() && askedAt > changedAt && riskyCalls == 0) {
      refilling.clear();
      isFragile =
          status.hosts().stream().anyMatch(ClusterStatus.Host::isWitness)
              || status.groups().stream()
                  .anyMatch(group -> !group.isDeleted() && group.places().size() < 3);
    }
  }
}
