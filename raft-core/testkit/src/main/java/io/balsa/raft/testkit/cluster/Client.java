package io.balsa.raft.testkit.cluster;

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
  private final Datacenter center;
  private boolean knowsCluster;

  Client(Datacenter center, Site site, String name) {
    this.center = center;
    this.site = site;
    process = center.world.newProcess(site.name + name);
    // A client's seeds must outlast the moves.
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

  /** Mistakes begin only after this, because no client can tell that the first cluster that it meets is the wrong one. */
  void meetCluster() {
    process.spawn(
        () -> {
          while (raft.admin().status().hosts().isEmpty()) {
            center.world.sleep(300 * World.MILLI);
          }
          knowsCluster = true;
        });
  }

  boolean knowsCluster() {
    return knowsCluster;
  }

  /** Blocks. Returns "" or the message of the call's failure. */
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

  /** Blocks. */
  ClusterStatus status() {
    long askedAt = center.world.now();
    ClusterStatus status = raft.admin().status();
    center.check(
        status.cluster() == 0 || status.cluster() == site.cluster,
        "OwnCluster",
        () -> process + " shows another cluster:\n" + status);
    site.damage.onStatus(status, askedAt);
    return status;
  }

  /** Blocks. Returns like {@link #attempt}. */
  @CanIgnoreReturnValue
  String recover(Collection<String> lost) {
    Damage damage = site.damage;
    if (damage.recoveries++ == 0) {
      site.hosts.forEach(
          host ->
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
