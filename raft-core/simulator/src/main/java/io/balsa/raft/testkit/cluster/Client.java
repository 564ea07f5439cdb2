package io.balsa.raft.testkit.cluster;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.testkit.world.SimEndpoints;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.Collection;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** A real client in a process of its own. */
final class Client {
  static final Duration TIMEOUT = Duration.ofSeconds(8);

  final Site site;
  final SimProcess process;
  final RaftClient raft;
  private final TwoSites center;
  private boolean knowsCluster;

  Client(TwoSites center, Site site, String name) {
    this.center = center;
    this.site = site;
    process = center.world.newProcess(site.name + name);
    // If hosts can move in this run, the client's seeds include both endpoints of each host.
    boolean mayMove = center.world.isEnabled("new-endpoints", 0.25);
    String spare =
        site.hosts.stream()
            .filter(host -> mayMove)
            .map(host -> "," + host.endpoint + "," + host.otherEndpoint())
            .collect(Collectors.joining());
    raft =
        RaftClient.builder(Site.seeds(center.oneIn(2) ? site.first : site.hosts) + spare)
            .network(new SimEndpoints(center.network, process))
            .runtime(process)
            .timeout(TIMEOUT)
            .connect();
  }

  /**
   * Polls the status in the background until the client has learned its cluster's id. The operator's mistakes begin only
   * afterwards, because a client can't tell that the first cluster it reaches is the wrong one.
   */
  void meetCluster() {
    process.spawn(() -> {
      while (raft.admin().status().hosts().isEmpty()) {
        center.world.sleep(300 * World.MILLI);
      }
      knowsCluster = true;
    });
  }

  boolean knowsCluster() {
    return knowsCluster;
  }

  /** Makes an administrative call, and returns "" or the message of its failure. Blocks. */
  @CanIgnoreReturnValue
  String attempt(String description, Consumer<RaftAdmin> call) {
    center.note(process, description);
    try {
      call.accept(raft.admin());
      center.note(process, description + ": done");
      center.world.reached("DONE_" + description.split(" ", 2)[0].toUpperCase(Locale.ROOT));
      return "";
    } catch (IllegalStateException e) {
      center.note(process, description + ": " + e.getMessage());
      return String.valueOf(e.getMessage());
    }
  }

  static boolean isUnknown(String failure) {
    return failure.startsWith("not finished");
  }

  /** Returns the cluster's status, and checks that it comes from this site's cluster. Blocks. */
  ClusterStatus status() {
    long askedAt = center.world.now();
    ClusterStatus status = raft.admin().status();
    center.check(
        status.cluster() == NO_CLUSTER || status.cluster() == site.cluster,
        "OwnCluster",
        () -> process + " shows another cluster:\n" + status);
    site.damage.onStatus(status, askedAt);
    return status;
  }

  /** Starts a recovery with these lost hosts, and returns "" or the message of its failure. Blocks. */
  @CanIgnoreReturnValue
  String recover(Collection<String> lost) {
    Damage damage = site.damage;
    if (damage.recoveries++ == 0) {
      site.hosts.forEach(host ->
          host.directory
              .replicas
              .values()
              .forEach(replica -> replica.beforeRecovery = replica.chain));
    }
    damage.named.addAll(lost);
    damage.mayHaveLostMajority |= !lost.isEmpty();
    damage.lastAt = World.FOREVER;
    String failure = attempt("recover " + lost, admin -> admin.recover(lost));
    damage.lastAt = center.world.now();
    return failure;
  }
}
