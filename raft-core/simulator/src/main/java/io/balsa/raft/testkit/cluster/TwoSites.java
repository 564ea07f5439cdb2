package io.balsa.raft.testkit.cluster;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.testkit.machine.Datacenter;
import io.balsa.raft.testkit.world.ProcessKilled;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A datacenter with the two clusters of a run, and what their checks share. */
final class TwoSites extends Datacenter {
  final List<Site> sites = new ArrayList<>();

  /**
   * The ids of all clusters so far. Each new id is checked by the {@link Site} that has bootstrapped it, before its directories
   * can move to the other site.
   */
  final Set<Long> clusters = new HashSet<>();

  final Histories histories = new Histories(this);

  boolean hasFlippedBits;

  TwoSites(World world) {
    super(world);
    world.onLoggedFailure(this::checkLogged);
  }

  /**
   * Fails the run for a logged exception, unless a fault of a disk or archive, an old version, an outdated directory or a killed
   * process explains it.
   */
  private void checkLogged(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException
          || cause instanceof InvalidConfigException
          || cause instanceof ProcessKilled
          || (cause instanceof DataCorruptionException && hasFlippedBits)
          || (Directory.isOutdated(cause)
              && sites.stream().anyMatch(site -> !site.damage.replaced.isEmpty()))) {
        return;
      }
    }
    world.fail(failure);
  }

  List<Host> hosts() {
    return sites.stream().flatMap(site -> site.hosts.stream()).toList();
  }

  Optional<Site> siteOf(long cluster) {
    return sites.stream().filter(site -> site.cluster == cluster).findAny();
  }

  /** Returns one of the two clusters at random: the first in five of six calls. */
  Site anySite() {
    return sites.get(oneIn(6) ? 1 : 0);
  }
}
