package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;

/** Installs and resizes the cluster of a careless operator, and sees to it that all hosts serve all groups. All methods block. */
final class Installation {
  private final Site site;
  private final Fleet fleet;
  private Client client;

  Installation(Site site) {
    this.site = site;
    fleet = site.fleet;
    client = connect(site);
  }

  private static Client connect(Site site) {
    return new Client(
        site, "op", String.join(",", Site.endpoints(site.hosts)), site.fleet.timeout.dividedBy(4));
  }

  /** Destroys all data, and bootstraps a new cluster. */
  void install() {
    site.hosts.forEach(host -> host.empty(World.FOREVER));
    site.forgetCluster();
    site.running().forEach(Host::restart);
    client = connect(site);
    fleet.world.sleep(10 * World.MILLI);
    client.attempt("bootstrap", RaftAdmin::bootstrap);
    settle();
  }

  /** Adds or removes random hosts. */
  void resize(int size) {
    List<Host> added = new ArrayList<>();
    List<Host> leaving = new ArrayList<>(site.running());
    for (int i = 0; i < size; i++) {
      if (leaving.isEmpty()) {
        added.add(fleet.pick(site.hosts.stream().filter(host -> !host.isOn).toList()));
        added.getLast().restart();
      } else {
        leaving.remove(fleet.pick(leaving));
      }
    }
    client.attempt(
        "resize to " + size,
        admin -> {
          admin.setReplicas(Math.min(size, site.replicas));
          leaving.forEach(host -> admin.removeHost(host.name));
          added.forEach(host -> admin.addHost(host.name, host.endpoint));
          fleet.world.sleep(2 * CarelessRun.ELECTION);
          admin.awaitReady(fleet.timeout.multipliedBy(5));
          for (Host host : leaving) {
            host.empty(World.FOREVER);
            host.isOn = false;
          }
        });
    settle();
  }

  /**
   * Requests a snapshot, pins a leader and drains a host. The metadata records these requests, so the next mistakes can roll them
   * back or copy them.
   */
  void giveOrders() {
    String group = fleet.pick(fleet.declared);
    String leader = fleet.pick(site.running()).name;
    String drained = fleet.pick(site.running()).name;
    client.attempt("snapshot " + group, admin -> admin.snapshot(group));
    client.attempt("pin " + leader + " " + group, admin -> admin.transferLeadership(group, leader));
    client.attempt("drain " + drained, admin -> admin.drain(drained));
  }

  /** Deletes a group, or moves all replicas away from a host. */
  void takeReplicasFrom(Host host) {
    if (fleet.oneIn(2)) {
      site.excuses.onRecovery(); // A new group of that name begins empty.
      site.groups.delete(client, fleet.pick(fleet.declared));
    } else {
      client.attempt("replicas 1", admin -> admin.setReplicas(1));
      if (fleet.oneIn(2)) {
        client.attempt("remove " + host.name, admin -> admin.removeHost(host.name));
      }
    }
  }

  /** Follows the advice until all hosts serve, and installs a new cluster if this one is lost. */
  void settle() {
    new Operator(client, 2, site.excuses::explains)
        .settle(this::useAllHosts)
        .ifPresentOrElse(
            status ->
                site.excuses.onServing(
                    status.groups().stream().map(ClusterStatus.Group::places).toList()),
            () -> {
              fleet.world.reached("ADVICE_NEW_CLUSTER");
              install();
            });
  }

  /** Uses every group of a cluster that reports no problem, and returns what has failed. Adds the groups and hosts that it lacks. */
  private List<String> useAllHosts(ClusterStatus status) {
    List<String> failures = new ArrayList<>();
    site.running().forEach(host -> host.whyNotReady().ifPresent(failures::add));
    for (String name : fleet.declared) {
      ClusterStatus.Group group = status.group(name).orElse(null);
      if (group == null) {
        site.groups.create(client, name);
        failures.add(name + " was deleted");
      } else if (failures.isEmpty()) {
        site.answers.useAllHosts(name, group.places()).ifPresent(failures::add);
      }
    }
    for (Host host : site.running()) {
      if (status.hosts().stream().noneMatch(listed -> listed.name().equals(host.name))) {
        client.add(host);
        failures.add(host + " wasn't a host");
      }
    }
    return failures;
  }
}
