package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.testkit.machine.Faults;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One simulation of two clusters, with these phases:
 *
 * <pre>
 * install both clusters ─► faults, mistakes and administration ─► heal ─► follow the status's advice ─► check groups and disks
 * </pre>
 */
final class ClusterRun {
  private static final long PATIENCE = 120 * World.SECOND;

  private final Fleet fleet;
  private final World world;
  private final Faults faults;
  private final Mixups mixups;
  private final List<Client> clients = new ArrayList<>();
  private final List<User> users = new ArrayList<>();
  private final List<Administrator> administrators = new ArrayList<>();
  private final int clientsPerSite;

  ClusterRun(Fleet fleet, int clientsPerSite) {
    this.fleet = fleet;
    this.world = fleet.world;
    this.clientsPerSite = clientsPerSite;
    fleet.sites.add(newSite("A", 5));
    fleet.sites.add(newSite("B", world.isEnabled("large-neighbour", 0.25) ? 3 : 1));
    faults =
        new Faults(
            fleet, this::anyTarget, () -> clients.stream().map(client -> client.process).toList());
    mixups = new Mixups(fleet);
    fleet.checkers.addAll(List.of(new Directories(fleet), fleet.histories, fleet.histories.owners));
    fleet.checkLogs(failure -> mixups.explains(failure) || fleet.changedRelease.explains(failure));
  }

  /** Draws the configuration of a site. The names of its hosts overlap with those of the other site. */
  private Site newSite(String name, int size) {
    int offset = fleet.random.nextInt(6 - size);
    Site site = new Site(fleet, name, IntStream.rangeClosed(offset + 1, offset + size));
    if (world.isEnabled("witnesses", 0.15) && size > 1) {
      fleet.pick(site.hosts.subList(1, size)).isWitness = true;
    }
    int first = world.isEnabled("grows-from-one", 0.25) ? 1 : fleet.oneIn(4) ? 4 : 3;
    site.first = List.copyOf(site.hosts.subList(0, Math.min(size, first)));
    for (Host host : site.hosts) {
      host.isOn = true;
      host.seeds = site.first;
      host.isDurable = world.isEnabled("durable", 0.3);
      host.refills = world.isEnabled("automatic-refills", 0.75);
      if (world.isEnabled("zones", 0.3) && !host.isWitness) {
        host.zone = "z" + fleet.random.nextInt(3);
      }
    }
    if (world.isEnabled("configured-hosts", 0.2) && site.first.size() > 1) {
      site.wanted = site.first;
    }
    site.replicas = world.isEnabled("few-replicas", 0.2) ? fleet.random.nextInt(1, 4) : 3;
    site.hasArchive = world.isEnabled("archive", 0.25);
    return site;
  }

  void run(long faultNanos) {
    LastCopies lastCopies = new LastCopies(fleet);
    fleet.checkers.add(lastCopies);
    install();
    long end = world.now() + faultNanos;
    fleet.network.setCalm(false);
    fleet.repeat(end, 2 * World.SECOND, faults::inject);
    fleet.repeat(end, 4 * World.SECOND, mixups::make);
    administrators.forEach(
        administrator -> fleet.repeat(end, 4 * World.SECOND, administrator::act));
    fleet.repeat(end, 3 * World.SECOND, this::administerAtOnce);
    users.forEach(user ->
        fleet.repeat(
            end, (user.site() == fleet.sites.get(0) ? 700 : 2_000) * World.MILLI, user::act));
    Site main = fleet.sites.get(0);
    LockUsers locks =
        new LockUsers(fleet, main, clients.stream().filter(client -> client.site == main).toList());
    boolean usesLocks = world.isEnabled("locks", 0.3);
    fleet.repeat(usesLocks ? end : 0, World.SECOND, locks::act);

    world.sleep(faultNanos);

    fleet.note("world", "all faults end");
    faults.heal(fleet.hosts());
    mixups.undoAll();
    clients.forEach(client -> client.process.resume());
    fleet.await(
        () ->
            administrators.stream().allMatch(Administrator::isIdle)
                && fleet.sites.stream().allMatch(site -> site.importer.isIdle()),
        PATIENCE,
        "Termination",
        () -> "an administrator's call or an import doesn't return");
    List<String> live = settle(main);
    boolean hasLocks = live.contains("balsa.locks") && usesLocks;
    if (hasLocks) {
      locks.revokeOnce();
      locks.useOnceMore();
    }
    var _ = settle(fleet.sites.get(1));
    if (main.hasArchive && live.contains("x") && world.isEnabled("final-restores", 0.7)) {
      new Restores(fleet, operatorOf(main)).check();
    } else if (hasLocks && world.isEnabled("lost-grants", 0.5)) {
      locks.loseGrant();
    } else if (live.contains("x") && world.isEnabled("stale-survivor", 0.4)) {
      new StaleSurvivor(fleet, operatorOf(main)).check();
    }
    lastCopies.checkFinally();
  }

  private Faults.Target anyTarget() {
    Site site = fleet.anySite();
    return new Faults.Target(
        List.copyOf(site.hosts),
        clients.stream()
            .filter(client -> client.site == site)
            .map(client -> client.process.host())
            .toList());
  }

  private void administerAtOnce() {
    int choice = fleet.random.nextInt(Integer.MAX_VALUE);
    administrators.forEach(administrator -> administrator.act(choice));
  }

  private void install() {
    fleet.repeat(World.FOREVER, 400 * World.MILLI, () -> fleet.hosts().forEach(Host::supervise));
    fleet.hosts().forEach(Host::supervise);
    if (world.isEnabled("crashes-at-bootstrap", 0.25)) {
      fleet.repeat(2 * World.SECOND, 400 * World.MILLI, faults::crashSoon);
    }
    for (Site site : fleet.sites) {
      int count = site.hosts.size() > 3 ? clientsPerSite : 1;
      for (int i = 1; i <= count; i++) {
        users.add(new User(fleet, connect(site, "c" + i)));
        if (site.hosts.size() > 1 || i > 1) {
          administrators.add(new Administrator(fleet, connect(site, "op" + i), mixups));
        }
      }
      Client installer = connect(site, "op");
      installer.process.spawn(() -> bootstrap(installer));
    }
    fleet.await(
        () -> clients.stream().allMatch(Client::knowsCluster),
        PATIENCE,
        "Bootstrap",
        () -> "the clusters don't start");
  }

  private void bootstrap(Client installer) {
    while (!installer.attempt("bootstrap", RaftAdmin::bootstrap).isEmpty()) {
      world.sleep(World.SECOND);
    }
    installer.site.hosts.forEach(Host::identify);
    clients.stream().filter(client -> client.site == installer.site).forEach(Client::meetCluster);
  }

  private Client connect(Site site, String name) {
    Client client = Client.withSomeSeeds(site, name);
    clients.add(client);
    return client;
  }

  private Client operatorOf(Site site) {
    return clients.stream()
        .filter(client -> client.site == site)
        .reduce((first, last) -> last)
        .orElseThrow();
  }

  /**
   * Repairs a cluster after the faults, and checks its groups and disks. Returns the names of its groups, or none if its metadata
   * is lost.
   */
  private List<String> settle(Site site) {
    Client operator = operatorOf(site);
    site.hosts.stream()
        .filter(host -> !host.wanted.equals(site.wanted) || host.hasFormerEndpoints())
        .forEach(Host::restart);
    ClusterStatus status =
        new Operator(operator, 5, site.damage::explains).settle(_ -> List.of()).orElse(null);
    if (status == null) {
      world.reached("CLUSTER_DESTROYED");
      return List.of();
    }
    world.reached(
        site.damage.mayHaveLostMajority ? "READY_AFTER_DAMAGE" : "READY_WITHOUT_RECOVERY");
    site.groups.checkExistence(status);
    site.requests.check(status);
    List<String> live =
        status.groups().stream()
            .filter(group -> !group.isDeleted())
            .map(ClusterStatus.Group::name)
            .toList();
    users.stream().filter(user -> user.site() == site).forEach(user -> user.useOnceMore(live));
    Leftovers.check(fleet, site, status);
    List<Host> present = status.hosts().stream().map(host -> site.host(host.name())).toList();
    live.stream()
        .filter(GroupCalls.NAMES::contains)
        .forEach(group -> site.orders.check(present, group));
    if (world.isEnabled("failed-group", 0.15) && site.release == 1 && site == fleet.sites.get(0)) {
      new FailedGroup(fleet, operator, present).check();
    } else if (world.isEnabled("changed-release", 0.25) && site == fleet.sites.get(0)) {
      fleet.changedRelease.check(operator, present, site.release);
    }
    return live;
  }
}
