package io.balsa.raft.testkit.fleet;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.world.SimEndpoints;
import io.balsa.raft.testkit.world.SimProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** An installation of one cluster: its machines and configuration, and what its operator has done. Its name begins all its endpoints. */
final class Site {
  final Fleet fleet;
  final String name;
  final List<Host> hosts = new ArrayList<>();
  final Damage damage;
  final GroupCalls groups;
  final Requests requests = new Requests(this);
  final Orders orders;
  final Importer importer;

  /** The numbers of the commands that were proposed here, or at the original before this site was copied from it. */
  final Set<Long> commands = new HashSet<>();

  Excuses excuses = new Excuses();
  Answers answers;

  /** The hosts that are bootstrapped, if others run beside them. */
  List<Host> first = List.of();

  int replicas = 3;
  boolean hasArchive;

  /** The hosts in the configuration, as in a StatefulSet; empty if administrators add and remove them. */
  List<Host> wanted = List.of();

  /** The id of the cluster; 0 until the bootstrap. */
  long cluster;

  /** The version that a host gets when it is upgraded. */
  int release = 1;

  boolean hasRepeatedBootstrap;

  private final Map<String, MemoryObjects> archives = new HashMap<>();

  /** Creates the machines with these numbers, which are switched off. */
  Site(Fleet fleet, String name, IntStream numbers) {
    this.fleet = fleet;
    this.name = name;
    numbers.forEach(number -> hosts.add(new Host(this, "n" + number)));
    damage = new Damage(fleet.world);
    groups = new GroupCalls(fleet, this);
    orders = new Orders(fleet, this);
    importer = new Importer(fleet, this);
    answers = new Answers(this);
  }

  /** Resets the cluster id and the checks, so that a new cluster can be installed on these machines. */
  void forgetCluster() {
    cluster = NO_CLUSTER;
    excuses = new Excuses();
    answers = new Answers(this);
  }

  /** Returns the network for a process. If no other site shares addresses with this one, the process must not contact any. */
  Transport.Network network(SimProcess process) {
    return fleet.sites.size() > 1
        ? new SimEndpoints(fleet.network, process)
        : new WatchedNetwork(this, process);
  }

  Optional<Host> find(String hostName) {
    return hosts.stream().filter(host -> host.name.equals(hostName)).findAny();
  }

  Host host(String hostName) {
    return find(hostName).orElseThrow();
  }

  /** Returns the machines that are switched on. Their servers may be down. */
  List<Host> running() {
    return hosts.stream().filter(host -> host.isOn).toList();
  }

  /** Returns all endpoints that these hosts can have. */
  static List<String> endpoints(List<Host> some) {
    return some.stream().flatMap(host -> Stream.of(host.endpoint, host.otherEndpoint())).toList();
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
    Archive own = new Archive(objects(group), Optional.empty());
    try {
      return HostIdentity.areForeign(user, cluster) && own.timelineIds().isEmpty() ? empty : own;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  MemoryObjects objects(String group) {
    return archives.computeIfAbsent(group, _ -> new MemoryObjects());
  }

  @Override
  public String toString() {
    return name;
  }
}
