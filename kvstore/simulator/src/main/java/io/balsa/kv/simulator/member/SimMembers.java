package io.balsa.kv.simulator.member;

import io.balsa.kv.simulator.peer.PeerPorts;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The machines of a run, in any number of clusters, with their network and the limits that the seed has chosen. */
public final class SimMembers {
  final World world;
  final PeerPorts peerPorts;
  final SeededLimits limits;
  Optional<SimStatefulSet> statefulSet = Optional.empty();
  private final Map<String, ObjectStore> buckets = new HashMap<>();
  private final SimNetwork network;
  private final List<SimMember> all = new ArrayList<>();
  private final List<MemberListener> listeners = new CopyOnWriteArrayList<>();

  /** The store version that new machines support; see {@link #setRelease}. */
  int release;

  /** Creates the machines' network, calm and of a random quality. */
  public SimMembers(World world) {
    this(world, new SimNetwork(world, SimNetwork.Quality.random(world, World.MILLI)));
  }

  public SimMembers(World world, SimNetwork network) {
    this(world, network, new SeededLimits(world));
  }

  private SimMembers(World world, SimNetwork network, SeededLimits limits) {
    this.world = world;
    this.network = network;
    this.peerPorts = new PeerPorts(network);
    this.limits = limits;
  }

  /** Returns machines in a network of their own, with the same limits and the same buckets. */
  public SimMembers newSite() {
    SimMembers site =
        new SimMembers(
            world, new SimNetwork(world, SimNetwork.Quality.random(world, World.MILLI)), limits);
    site.buckets.putAll(buckets);
    return site;
  }

  /** Returns the archivers' settings, with the intervals that the seed has chosen. */
  public ArchiverConfig archiverConfig() {
    return limits.tuneArchiver(ArchiverConfig.DEFAULT);
  }

  /** Creates a machine with an empty disk. The name is its host name. */
  public SimMember create(String name) {
    SimMember member = new SimMember(this, name);
    all.add(member);
    return member;
  }

  /** Installs a release on all machines, including future ones. */
  public void setRelease(int storeVersion) {
    release = storeVersion;
    all().forEach(member -> member.release = storeVersion);
  }

  public List<SimMember> all() {
    return List.copyOf(all);
  }

  public SimNetwork network() {
    return network;
  }

  /** Returns the election timeout of members whose flags don't set one. */
  public Duration electionTimeout() {
    return limits.electionTimeout();
  }

  /** Returns the flag {@code --initial-cluster}. */
  public static String initialCluster(List<SimMember> members) {
    return "--initial-cluster=" + peerUrls(members);
  }

  static String peerUrls(List<SimMember> members) {
    return members.stream()
        .map(member -> member.name() + "=" + member.peerUrl())
        .collect(Collectors.joining(","));
  }

  /** Sets the store that a {@code --balsa-backup-url} of these machines leads to. */
  public void addBucket(String url, ObjectStore store) {
    buckets.put(url, store);
  }

  ObjectStore bucket(String url) {
    return Objects.requireNonNull(buckets.get(url), url);
  }

  /** Reports the two hosts of each attempt to connect to a peer port. */
  public void observeDials(BiConsumer<String, String> observer) {
    peerPorts.observeDials(observer);
  }

  public void addListener(MemberListener listener) {
    listeners.add(listener);
  }

  void tell(Consumer<MemberListener> event) {
    world.check(() -> listeners.forEach(event));
  }

  /** Avoids the tiny limits with which calls need more flushes or commits than in production. Must precede the first start. */
  public void keepUsualPace() {
    limits.keepUsualPace();
  }
}
