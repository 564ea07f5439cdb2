package io.balsa.raft.testkit.cluster;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.testkit.machine.Faults;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;

/**
 * One simulation of two clusters, with these phases:
 *
 * <pre>
 * install both clusters ─► faults, mistakes and administration ─► heal ─► follow the status's advice ─► check groups and disks
 * </pre>
 */
final class ClusterRun {
  private static final long PATIENCE = 120 * World.SECOND;

  private final TwoSites center;
  private final World world;
  private final Faults faults;
  private final Mistakes mistakes;
  private final List<Client> clients = new ArrayList<>();
  private final List<User> users = new ArrayList<>();
  private final List<Administrator> administrators = new ArrayList<>();
  private final int clientsPerSite;

  ClusterRun(TwoSites center, int clientsPerSite) {
    this.center = center;
    this.world = center.world;
    this.clientsPerSite = clientsPerSite;
    center.sites.add(new Site(center, "A", 5));
    center.sites.add(new Site(center, "B", world.isEnabled("large-neighbour", 0.25) ? 3 : 1));
    faults =
        new Faults(
            center, this::anyTarget, () -> clients.stream().map(client -> client.process).toList());
    mistakes = new Mistakes(center);
  }

  void run(long faultNanos) {
    install();
    long end = world.now() + faultNanos;
    center.network.setCalm(false);
    center.repeat(end, 2 * World.SECOND, faults::inject);
    center.repeat(end, 4 * World.SECOND, mistakes::make);
    administrators.forEach(
        administrator -> center.repeat(end, 4 * World.SECOND, administrator::act));
    center.repeat(end, 3 * World.SECOND, this::administerAtOnce);
    users.forEach(user ->
        center.repeat(
            end, (user.site() == center.sites.get(0) ? 700 : 2_000) * World.MILLI, user::act));
    Site main = center.sites.get(0);
    LockUsers locks =
        new LockUsers(
            center, main, clients.stream().filter(client -> client.site == main).toList());
    boolean usesLocks = world.isEnabled("locks", 0.3);
    center.repeat(usesLocks ? end : 0, World.SECOND, locks::act);

    world.sleep(faultNanos);

    center.note("world", "all faults end");
    faults.heal(center.hosts());
    mistakes.undoAll();
    clients.forEach(client -> client.process.resume());
    center.await(
        () ->
            administrators.stream().allMatch(Administrator::isIdle)
                && center.sites.stream().allMatch(site -> site.importer.isIdle()),
        PATIENCE,
        "Termination",
        () -> "an administrator's call or an import doesn't return");
    List<String> live = settle(main);
    boolean hasLocks = live.contains("balsa.locks") && usesLocks;
    if (hasLocks) {
      locks.useOnceMore();
    }
    var _ = settle(center.sites.get(1));
    if (hasLocks && world.isEnabled("lost-grants", 0.5)) {
      locks.loseGrant();
    } else if (live.contains("x") && world.isEnabled("stale-survivor", 0.4)) {
      new StaleSurvivor(center, operatorOf(main)).check();
    }
  }

  private Faults.Target anyTarget() {
    Site site = center.anySite();
    return new Faults.Target(
        List.copyOf(site.hosts),
        clients.stream()
            .filter(client -> client.site == site)
            .map(client -> client.process.host())
            .toList());
  }

  private void administerAtOnce() {
    int choice = center.random.nextInt(Integer.MAX_VALUE);
    administrators.forEach(administrator -> administrator.act(choice));
  }

  private void install() {
    center.repeat(World.FOREVER, 400 * World.MILLI, () -> center.hosts().forEach(Host::supervise));
    center.hosts().forEach(Host::supervise);
    if (world.isEnabled("crashes-at-bootstrap", 0.25)) {
      center.repeat(2 * World.SECOND, 400 * World.MILLI, faults::crashSoon);
    }
    for (Site site : center.sites) {
      int count = site.hosts.size() > 3 ? clientsPerSite : 1;
      for (int i = 1; i <= count; i++) {
        users.add(new User(center, connect(site, "c" + i)));
        if (site.hosts.size() > 1 || i > 1) {
          administrators.add(new Administrator(center, connect(site, "op" + i), mistakes));
        }
      }
      Client installer = connect(site, "op");
      installer.process.spawn(() -> bootstrap(installer));
    }
    center.await(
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
    Client client = new Client(center, site, name);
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
    ClusterStatus status = new Repair(center, operator).run().orElse(null);
    if (status == null) {
      return List.of();
    }
    site.groups.checkExistence(status);
    List<String> live =
        status.groups().stream()
            .filter(group -> !group.isDeleted())
            .map(ClusterStatus.Group::name)
            .toList();
    users.stream().filter(user -> user.site() == site).forEach(user -> user.useOnceMore(live));
    Leftovers.check(center, site, status);
    List<Host> present = status.hosts().stream().map(host -> site.host(host.name())).toList();
    live.stream()
        .filter(GroupCalls.NAMES::contains)
        .forEach(group -> site.orders.check(present, group));
    if (world.isEnabled("failed-group", 0.15) && site.release == 1 && site == center.sites.get(0)) {
      new FailedGroup(center, operator, present).check();
    }
    return live;
  }
}
