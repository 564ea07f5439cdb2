package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.Restore;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Changes a cluster at random, without waiting for it or for other administrators. */
final class Administrator {
  private final Fleet fleet;
  private final Client client;
  private final Site site;
  private final Mixups mixups;
  private final List<Runnable> actions = new ArrayList<>();
  private boolean isIdle = true;

  Administrator(Fleet fleet, Client client, Mixups mixups) {
    this.fleet = fleet;
    this.client = client;
    this.site = client.site;
    this.mixups = mixups;
    actions.add(client::status);
    offer("scaling", 0.8, this::addHost, this::addHost, this::removeHost);
    offer("new-endpoints", 0.25, this::moveHosts);
    offer("replica-changes", 0.3, this::setReplicas);
    offer("group-changes", 0.5, this::changeGroup, this::changeGroup);
    offer("orders", 0.4, this::giveOrder, this::giveOrder, this::giveOrder);
    offer("replacements", 0.15, this::replaceHost);
    offer("replicas-per-group", 0.15, this::setGroupReplicas);
    offer("imports", 0.25, () -> site.importer.start(fleet.pick(site.first), fleet.oneIn(2)));
    offer("upgrades", 0.4, this::upgrade, this::upgrade, this::finalizeUpgrade);
    offer("repeated-bootstraps", 0.3, this::bootstrapAgain);
    offer("disasters", 0.25, () -> loseHosts(fleet.some(site.hosts)));
    offer("false-claims", 0.2, this::claimLoss);
    offer("unequal-survivors", 0.06, this::loseThreeOfFive);
    offer("restores-on-old-hosts", site.hasArchive ? 0.25 : 0, this::restoreOnOldHost);
    offer("missed-deletions", 0.1, this::replaceGroupWithoutADirectory);
  }

  private void offer(String name, double share, Runnable... offered) {
    if (fleet.world.isEnabled(name, share)) {
      actions.addAll(List.of(offered));
    }
  }

  boolean isIdle() {
    return isIdle;
  }

  void act() {
    act(fleet.random.nextInt(Integer.MAX_VALUE));
  }

  /**
   * Starts the action that {@code choice} selects, unless one is running. Administrators with the same choice do the same kind of
   * thing.
   */
  void act(int choice) {
    if (isIdle) {
      isIdle = false;
      Runnable action = actions.get(choice % actions.size());
      client.process.spawn(() -> {
        action.run();
        isIdle = true;
      });
    }
  }

  private void addHost() {
    addHost(fleet.pick(site.hosts));
  }

  private void addHost(Host host) {
    if (site.wanted.isEmpty()) {
      client.add(host);
    } else {
      rollOut(
          site.hosts.stream().filter(each -> each == host || site.wanted.contains(each)).toList());
    }
  }

  private void removeHost() {
    Host host = fleet.pick(site.hosts);
    site.damage.hasRemovedHosts = true;
    if (site.wanted.isEmpty()) {
      client.attempt("remove " + host.name, admin -> admin.removeHost(host.name));
    } else if (site.wanted.size() > 3) {
      rollOut(site.wanted.stream().filter(each -> each != host).toList());
    }
  }

  private void replaceHost() {
    String former = fleet.pick(site.hosts).name;
    Host host = fleet.pick(site.hosts);
    site.damage.hasRemovedHosts = true;
    site.damage.risk(() ->
        client.attempt(
            "replace " + former + " by " + host.name,
            admin -> admin.replaceHost(former, host.name, host.endpoint)));
  }

  private void giveOrder() {
    site.orders.give(client);
  }

  private void setGroupReplicas() {
    int count = fleet.random.nextInt(6);
    site.damage.risk(
        () -> client.attempt("replicas of x " + count, admin -> admin.setReplicas("x", count)));
  }

  /** Sets the list of hosts in the servers' configuration. Restarts only some hosts, so the others keep the old list. */
  private void rollOut(List<Host> wanted) {
    fleet.note(client.process, "configures the hosts " + wanted);
    site.damage.hasRemovedHosts = true;
    site.wanted = wanted;
    fleet.some(site.hosts).forEach(Administrator::restart);
  }

  /**
   * Moves a random subset of the hosts to new endpoints. The other hosts keep running with the former seed addresses, and some of
   * the moved hosts get an incomplete list of seeds.
   */
  private void moveHosts() {
    for (Host host : fleet.oneIn(3) ? site.hosts : fleet.some(site.hosts)) {
      if (mixups.isInPlace(host)) {
        host.seeds = fleet.oneIn(4) ? host.seeds : site.hosts;
        host.move();
      }
    }
  }

  /** Changes the number of replicas. Often raises it again at once, so that hosts get back the replicas that they have just lost. */
  private void setReplicas() {
    boolean takesBack = fleet.oneIn(2);
    if (takesBack && fleet.world.isEnabled("late-links", 0.5)) {
      delayMetadata(client.status());
    }
    setReplicas(takesBack && fleet.oneIn(2) ? 1 : fleet.random.nextInt(1, 6));
    if (takesBack) {
      fleet.world.sleep(fleet.random.nextLong(500 * World.MILLI));
      setReplicas(fleet.random.nextInt(3, 6));
    }
  }

  /**
   * Delays the link from the metadata group's leader to a follower of another group. That follower then sees each change of the
   * metadata long after its own group has carried it out.
   */
  private void delayMetadata(ClusterStatus status) {
    Optional<String> leader =
        status.groups().stream()
            .filter(group -> group.name().equals("balsa.metadata"))
            .findAny()
            .flatMap(ClusterStatus.Group::leader);
    List<String> places =
        status.groups().stream()
            .filter(group ->
                !group.isDeleted()
                    && GroupCalls.NAMES.contains(group.name())
                    && !group.leader().equals(leader))
            .findAny()
            .map(ClusterStatus.Group::places)
            .orElse(List.of());
    leader
        .map(site::host)
        .ifPresent(from ->
            places.stream()
                .skip(1)
                .map(site::host)
                .filter(to -> to != from)
                .limit(1)
                .forEach(to ->
                    fleet.network.delay(
                        new Link(from.address, to.address), 2 * World.SECOND, 3 * World.SECOND)));
  }

  private void setReplicas(int count) {
    site.damage.risk(() -> client.attempt("replicas " + count, admin -> admin.setReplicas(count)));
  }

  private void changeGroup() {
    String name = fleet.pick(GroupCalls.NAMES);
    if (site.groups.mayExist(name) && fleet.oneIn(2)) {
      site.groups.delete(client, name);
    }
    switch (fleet.random.nextInt(site.hasArchive ? 6 : 3)) {
      case 0 -> site.groups.undelete(client, name);
      case 1, 2 -> site.groups.create(client, name);
      case 3, 4 -> site.groups.restore(client, name, anyRestore());
      default -> site.groups.replace(client, name, anyRestore());
    }
  }

  private Restore anyRestore() {
    long recently = client.process.currentTimeMillis() - fleet.random.nextInt(5_000);
    Restore restore = Restore.to(fleet.oneIn(2) ? Instant.MAX : Instant.ofEpochMilli(recently));
    return fleet.oneIn(3) ? restore.acceptingLoss() : restore;
  }

  /** Deletes a group and creates it again while one directory is away. That directory returns with a replica of the former group. */
  private void replaceGroupWithoutADirectory() {
    mixups.withoutDirectory(
        fleet.pick(site.first),
        () -> {
          site.groups.delete(client, "x");
          site.groups.create(client, "x");
          client.attempt("await", admin -> admin.awaitReady(Duration.ofSeconds(5)));
        });
  }

  /**
   * Upgrades either a random subset of the hosts, or all that are in the cluster now. The others can join later with the old
   * version.
   */
  private void upgrade() {
    upgrade(fleet.oneIn(2) ? fleet.some(site.hosts) : presentHosts());
  }

  private void upgrade(List<Host> hosts) {
    site.release = 2;
    for (Host host : hosts) {
      if (host.version < site.release) {
        host.version = site.release;
        restart(host);
      }
    }
  }

  private void finalizeUpgrade() {
    if (site.release > 1) {
      client.attempt("finalize the upgrade", RaftAdmin::finalizeUpgrade);
    }
  }

  private List<Host> presentHosts() {
    return client.status().hosts().stream().map(host -> site.host(host.name())).toList();
  }

  /**
   * Provokes a restore of new-version commands on a host with the old version: upgrades the present hosts, adds the other hosts,
   * and restores a group. A restore prefers a host without replicas.
   */
  private void restoreOnOldHost() {
    upgrade(presentHosts());
    finalizeUpgrade();
    fleet.world.sleep(8 * World.SECOND);
    site.groups.delete(client, "x");
    site.hosts.forEach(this::addHost);
    fleet.world.sleep(World.SECOND);
    site.groups.restore(client, "x", Restore.to(Instant.MAX));
  }

  private static void restart(Host host) {
    host.process().ifPresent(SimProcess::crash);
  }

  /** Calls bootstrap on the existing cluster, sometimes from a new client, which can't know that a cluster exists. */
  private void bootstrapAgain() {
    if (fleet.oneIn(2) && site.wanted.isEmpty()) {
      site.hasRepeatedBootstrap = true;
      // Record the repeated bootstrap for the other cluster too, if one of its hosts runs at an
      // address of this cluster and so receives the call.
      fleet.hosts().stream()
          .filter(host -> site.hosts.stream().anyMatch(own -> own.endpoint.equals(host.address)))
          .forEach(host -> host.site.hasRepeatedBootstrap = true);
      Client script = Client.withSomeSeeds(site, "script");
      var done =
          CompletableFuture.supplyAsync(
              () -> script.attempt("bootstrap", RaftAdmin::bootstrap), script.process::spawn);
      fleet.world.join(done);
      script.process.crash();
    } else {
      client.attempt("bootstrap", RaftAdmin::bootstrap);
    }
  }

  /** Destroys three of five hosts and starts a recovery. One of the two survivors was stopped before, so it has missed commands. */
  private void loseThreeOfFive() {
    if (site.hosts.size() == 5 && site.damage.recoveries == 0) {
      site.hosts.forEach(this::addHost);
      setReplicas(5);
      fleet.world.sleep(2 * World.SECOND);
      site.hosts.get(fleet.random.nextInt(3, 5)).stop(3 * World.SECOND);
      fleet.world.sleep(2 * World.SECOND);
      loseHosts(site.hosts.subList(0, 3));
    }
  }

  /** Destroys the disks of these hosts, and starts a recovery that names them as lost. */
  private void loseHosts(List<Host> chosen) {
    List<Host> lost = chosen.stream().filter(mixups::isInPlace).toList();
    if (site.damage.recoveries < 2 && lost.size() < site.hosts.size()) {
      lost.forEach(mixups::destroy);
      client.recover(lost.stream().map(host -> host.name).toList());
    }
  }

  /**
   * Starts a recovery that wrongly declares running hosts as lost. They are only cut off from this administrator, and sometimes
   * from the other hosts too.
   */
  private void claimLoss() {
    List<Host> named = fleet.some(site.hosts);
    List<String> others = new ArrayList<>(List.of(client.process.host()));
    if (fleet.oneIn(2)) {
      site.hosts.stream()
          .filter(host -> !named.contains(host))
          .forEach(host -> others.add(host.address));
    }
    if (site.damage.recoveries < 2) {
      site.damage.maySplit = true;
      fleet.network.cut(
          LinkSets.between(others, named.stream().map(host -> host.address).toList()),
          fleet.random.nextLong(25 * World.SECOND));
      client.recover(named.stream().map(host -> host.name).toList());
    }
  }
}
