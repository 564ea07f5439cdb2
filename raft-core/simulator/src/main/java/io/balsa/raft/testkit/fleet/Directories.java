package io.balsa.raft.testkit.fleet;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.testkit.world.World;
import java.util.HashSet;
import java.util.Set;

/**
 * Checks that a server runs only with its own directory, fails only if a mistake explains it, and never founds a second cluster by
 * accident.
 */
final class Directories implements Checker {
  private final Fleet fleet;

  /** The ids of all clusters so far. A new id is first seen at the site that has bootstrapped it. */
  private final Set<Long> clusters = new HashSet<>();

  Directories(Fleet fleet) {
    this.fleet = fleet;
  }

  @Override
  public void onStart(Host host) {
    String owner = host.directory.owner;
    fleet.check(
        owner.isEmpty() || owner.equals(host.name),
        "OwnDirectory",
        () -> host + " has started with the directory of " + owner);
    host.directory.owner = host.name;
  }

  @Override
  public void onFailure(Host host, Throwable failure) {
    Problem problem = Problem.findIn(failure).orElse(Problem.of(Cause.OTHER));
    // The server may refuse a directory that belongs to another host, even if no owner is
    // recorded here: a crash can hide that a host has claimed a new directory.
    // A damaged log can't name its owner, but the directory may still belong to another kind of
    // host.
    boolean isRefused =
        problem.cause() == Cause.DIRECTORY_OF_OTHER_HOST
            || (problem.cause() == Cause.OTHER
                && failure instanceof InvalidConfigException
                && host.directory.wasDamaged);
    if (isRefused && !host.directory.owner.equals(host.name)) {
      fleet.world.reached("DIRECTORY_OF_OTHER_HOST_REFUSED");
      host.stop(3 * World.SECOND);
    } else if (problem.cause() == Cause.DIRECTORY_MOVED && host.hasLeftHome) {
      // The operator declares a move at once, even for a directory of the other site.
      fleet.world.reached("MOVE_DECLARED");
      String former = problem.endpoints().getFirst();
      host.declaration = builder -> builder.movedFrom(former);
      host.restart();
    } else if (!Set.of(Cause.REPAIR_NEEDS_QUORUM, Cause.REPAIR_REFUSED).contains(problem.cause())
        || !host.directory.wasDamaged) {
      fleet.world.fail(failure);
    }
  }

  @Override
  public void onIdentity(Host host, HostIdentity identity) {
    if (clusters.add(identity.cluster())) {
      onNewCluster(host, identity.cluster());
    } else if (identity.cluster() != host.site.cluster) {
      fleet.world.reached("FOREIGN_DIRECTORY_RUNS");
    }
    fleet
        .siteOf(identity.cluster())
        .ifPresent(owner -> owner.damage.onDirectory(host.name, identity.directory()));
  }

  private void onNewCluster(Host host, long id) {
    Site site = host.site;
    if (site.cluster == NO_CLUSTER) {
      site.cluster = id;
    }
    // A second cluster is legitimate only if bootstrap was repeated after all initial hosts had
    // lost their disks. No host can tell that from a new installation.
    boolean isAskedFor =
        site.hasRepeatedBootstrap && site.first.stream().allMatch(each -> each.hasLeftHome);
    fleet.check(
        site.cluster == id || isAskedFor,
        "FoundedOnce",
        () -> host + " belongs to a second cluster, " + HostIdentity.format(id));
  }
}
