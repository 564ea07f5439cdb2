package io.balsa.raft.testkit.fleet;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.problem.AdminException;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A real client in a process of its own. */
final class Client {
  final Site site;
  final SimProcess process;
  final RaftClient raft;
  private final Fleet fleet;
  private boolean knowsCluster;

  Client(Site site, String name, String seeds, Duration timeout) {
    this.site = site;
    fleet = site.fleet;
    process = fleet.world.newProcess(site.name + name);
    raft =
        RaftClient.builder(seeds)
            .network(site.network(process))
            .runtime(process)
            .timeout(timeout)
            .connect();
  }

  /** Returns a client whose seeds are the first hosts or all. If hosts can move in this run, they include both endpoints of each. */
  static Client withSomeSeeds(Site site, String name) {
    Fleet fleet = site.fleet;
    String seeds = Site.seeds(fleet.oneIn(2) ? site.first : site.hosts);
    if (fleet.world.isEnabled("new-endpoints", 0.25)) {
      seeds += "," + String.join(",", Site.endpoints(site.hosts));
    }
    return new Client(site, name, seeds, fleet.timeout);
  }

  /**
   * Polls the status in the background until the client has learned its cluster's id. The operator's mistakes begin only
   * afterwards, because a client can't tell that the first cluster it reaches is the wrong one.
   */
  void meetCluster() {
    process.spawn(() -> {
      while (raft.admin().status().hosts().isEmpty()) {
        fleet.world.sleep(300 * World.MILLI);
      }
      knowsCluster = true;
    });
  }

  boolean knowsCluster() {
    return knowsCluster;
  }

  /** Makes an administrative call, and returns its failure. Blocks. */
  @CanIgnoreReturnValue
  Optional<AdminException> attempt(String description, Consumer<RaftAdmin> call) {
    fleet.note(process, description);
    try {
      site.requests.make(description, () -> call.accept(raft.admin()));
      fleet.note(process, description + ": done");
      fleet.world.reached("DONE_" + description.split(" ", 2)[0].toUpperCase(Locale.ROOT));
      return Optional.empty();
    } catch (AdminException e) {
      fleet.note(process, description + ": " + e.getMessage());
      return Optional.of(e);
    }
  }

  static boolean isUnknown(Optional<AdminException> failure) {
    return failure.filter(OutcomeUnknownException.class::isInstance).isPresent();
  }

  /** Adds a host by a call, or to the configuration of all servers. Returns whether this was done. Blocks. */
  @CanIgnoreReturnValue
  boolean add(Host host) {
    if (site.wanted.isEmpty()) {
      return attempt("add " + host.name, admin -> admin.addHost(host.name, host.endpoint))
          .isEmpty();
    } else if (site.wanted.contains(host)) {
      return false;
    }
    site.wanted = Stream.concat(site.wanted.stream(), Stream.of(host)).toList();
    site.hosts.forEach(Host::restart);
    return true;
  }

  /** Returns the cluster's status, and checks that it comes from this site's cluster. Blocks. */
  ClusterStatus status() {
    long askedAt = fleet.world.now();
    ClusterStatus status = raft.admin().status();
    site.cluster = site.cluster == NO_CLUSTER ? status.cluster() : site.cluster;
    fleet.check(
        status.cluster() == NO_CLUSTER || status.cluster() == site.cluster,
        "OwnCluster",
        () -> process + " shows another cluster:\n" + status);
    site.damage.onStatus(status, askedAt);
    return status;
  }

  /** Starts a recovery with these lost hosts, and returns its failure. Blocks. */
  @CanIgnoreReturnValue
  Optional<AdminException> recover(Collection<String> lost) {
    Damage damage = site.damage;
    if (damage.recoveries++ == 0) {
      site.hosts.forEach(host ->
          host.directory
              .replicas
              .values()
              .forEach(replica -> replica.beforeRecovery = replica.chain));
    }
    site.excuses.onRecovery();
    damage.named.addAll(lost);
    damage.mayHaveLostMajority |= !lost.isEmpty();
    damage.lastAt = World.FOREVER;
    var failure = attempt("recover " + lost, admin -> admin.recover(lost));
    damage.lastAt = fleet.world.now();
    return failure;
  }
}
