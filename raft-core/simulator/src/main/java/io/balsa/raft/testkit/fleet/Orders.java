package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.testkit.world.World;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Makes administrative requests to drain hosts, pin leaders and take snapshots. Checks their effects, and the spread over zones,
 * on the replicas themselves.
 */
final class Orders {
  private final Fleet fleet;
  private final Site site;

  /** The last successful request about each host or group. It doesn't count if the host or group is in {@link #uncertain}. */
  private final Map<String, String> last = new HashMap<>();

  private final Set<String> busy = new HashSet<>();
  private final Set<String> uncertain = new HashSet<>();

  Orders(Fleet fleet, Site site) {
    this.fleet = fleet;
    this.site = site;
  }

  /** Makes a random request: drain, undrain, pin, unpin or snapshot. Blocks. */
  void give(Client client) {
    String host = fleet.pick(site.hosts).name;
    String group = fleet.oneIn(4) ? "y" : "x";
    switch (fleet.random.nextInt(7)) {
      case 0, 1 -> order(client, "drain", host, admin -> admin.drain(host));
      case 2 -> order(client, "undrain", host, admin -> admin.undrain(host));
      case 3, 4 ->
          order(client, "pin " + host, group, admin -> admin.transferLeadership(group, host));
      case 5 -> order(client, "unpin", group, admin -> admin.unpinLeader(group));
      default -> snapshot(client, group);
    }
  }

  private void order(Client client, String order, String subject, Consumer<RaftAdmin> call) {
    boolean isAlone = busy.add(subject);
    var failure = client.attempt(order + " " + subject, call);
    busy.remove(subject);
    if (!isAlone || Client.isUnknown(failure)) {
      uncertain.add(subject);
    } else if (failure.isEmpty()) {
      last.put(subject, order);
    }
  }

  private void snapshot(Client client, String group) {
    Chain before =
        site.running(group).stream()
            .map(replica -> replica.chain)
            .reduce(Chain.EMPTY, Chain::orLonger);
    if (client.attempt("snapshot " + group, admin -> admin.snapshot(group)).isEmpty()
        && isContinuous(group)
        && before.length > 0) {
      fleet.check(
          fleet.histories.saved.stream().anyMatch(saved -> saved.startsWith(before)),
          "SnapshotIsTaken",
          () -> "no replica of " + group + " has saved " + before);
    }
  }

  private boolean isContinuous(String group) {
    return site.damage.recoveries == 0 && site.groups.deletions(group) == 0;
  }

  /** Waits until the group's replicas and leader are where the requests and zones demand. Fails after 30 seconds. */
  void check(List<Host> present, String group) {
    fleet.await(
        () -> violation(present, group).isEmpty(),
        30 * World.SECOND,
        "PlacedAsOrdered",
        () -> group + " " + violation(present, group));
  }

  private String violation(List<Host> present, String group) {
    List<ChainMachine> replicas =
        site.running(group).stream().filter(replica -> present.contains(replica.host)).toList();
    List<Host> places = replicas.stream().map(replica -> replica.host).toList();
    Host leader =
        replicas.stream()
            .filter(replica -> replica.status().isLeader())
            .map(replica -> replica.host)
            .findAny()
            .orElse(null);
    if (leader == null) {
      return "has no leader";
    } else if (zones(places) < Math.min(places.size(), zones(present))) {
      return "leaves a zone unused: " + places;
    } else if (!isContinuous(group) || site.damage.hasRemovedHosts) {
      return ""; // The orders may have ended with their subjects.
    } else if (isOrdered("drain", leader.name) && places.stream().anyMatch(this::mayLead)) {
      return "is led by the drained host " + leader;
    }
    return present.stream()
        .filter(host -> host != leader && mayLead(host) && isOrdered("pin " + host.name, group))
        .map(host -> "is led by " + leader + " instead of " + host)
        .findAny()
        .orElse("");
  }

  private static long zones(List<Host> hosts) {
    return hosts.stream().filter(host -> !host.isWitness).map(host -> host.zone).distinct().count();
  }

  private boolean isOrdered(String order, String subject) {
    return !uncertain.contains(subject) && order.equals(last.get(subject));
  }

  private boolean mayLead(Host host) {
    return !uncertain.contains(host.name) && !isOrdered("drain", host.name);
  }
}
