package io.balsa.raft.testkit.cluster;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * An installation of one cluster: its machines and configuration, and what its operator has done. A run has two such sites, which
 * use the same names.
 */
final class Site {
  final String name;
  final List<Host> hosts = new ArrayList<>();
  final List<Host> first;
  final int replicas;
  final boolean hasArchive;
  final Damage damage;
  final GroupCalls groups;
  final Orders orders;
  final Importer importer;

  /** The hosts in the configuration, as in a StatefulSet; empty if administrators add and remove them. */
  List<Host> wanted = List.of();

  /** The id of the cluster; 0 until the bootstrap. */
  long cluster;

  /** The version that a host gets when it is upgraded. */
  int release = 1;

  boolean hasRepeatedBootstrap;

  private final TwoSites center;
  private final Map<String, Archive> archives = new HashMap<>();

  Site(TwoSites center, String name, int size) {
    this.center = center;
    this.name = name;
    World world = center.world;
    int witness =
        world.isEnabled("witnesses", 0.15) && size > 1 ? center.random.nextInt(2, size + 1) : 0;
    int offset = center.random.nextInt(6 - size);
    for (int i = 1; i <= size; i++) {
      hosts.add(new Host(center, this, "n" + (offset + i), i == witness));
    }
    first =
        List.copyOf(
            hosts.subList(
                0,
                world.isEnabled("grows-from-one", 0.25)
                    ? 1
                    : Math.min(size, center.oneIn(4) ? 4 : 3)));
    hosts.forEach(host -> host.seeds = first);
    if (world.isEnabled("configured-hosts", 0.2) && first.size() > 1) {
      wanted = first;
    }
    replicas = world.isEnabled("few-replicas", 0.2) ? center.random.nextInt(1, 4) : 3;
    hasArchive = world.isEnabled("archive", 0.25);
    damage = new Damage(world);
    groups = new GroupCalls(center, this);
    orders = new Orders(center, this);
    importer = new Importer(center, this);
  }

  Host host(String hostName) {
    return hosts.stream().filter(host -> host.name.equals(hostName)).findAny().orElseThrow();
  }

  List<ChainMachine> running(String group) {
    return hosts.stream()
        .filter(host -> host.cluster() == cluster)
        .flatMap(host -> host.directory.replicas.values().stream())
        .filter(replica -> replica.name.equals(group) && replica.isRunning())
        .toList();
  }

  static String seeds(List<Host> some) {
    return some.stream()
        .map(host -> host.name + "=" + host.endpoint)
        .collect(Collectors.joining(","));
  }

  /**
   * Returns a group's archive for a host whose cluster id is {@code user}. A host of another cluster gets a separate, empty
   * archive until this site's cluster has written to the real one. Otherwise, the other cluster would be the only writer, and
   * would look like a predecessor whose data the operator wants back.
   */
  Archive archive(String group, long user) {
    Archive empty = new Archive(new MemoryObjects(), Optional.empty());
    Archive own =
        archives.computeIfAbsent(group, any -> new Archive(new MemoryObjects(), Optional.empty()));
    try {
      return HostIdentity.areForeign(user, cluster) && own.timelineIds().isEmpty() ? empty : own;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Called when a host reports a cluster id that no host had before. Checks that no second cluster was bootstrapped by accident. */
  void onNewCluster(Host host, long id) {
    if (cluster == NO_CLUSTER) {
      cluster = id;
    }
    // A second cluster is legitimate only if bootstrap was repeated after all initial hosts had
    // lost their disks. No host can tell that from a new installation.
    boolean isAskedFor = hasRepeatedBootstrap && first.stream().allMatch(each -> each.hasLeftHome);
    center.check(
        cluster == id || isAskedFor,
        "FoundedOnce",
        () -> host + " belongs to a second cluster, " + HostIdentity.format(id));
  }

  @Override
  public String toString() {
    return name;
  }
}
