package io.balsa.raft.testkit.fleet;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.machine.Machine;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A machine with a real server. Its fields are the configuration for the next start. */
final class Host extends Machine {
  final Site site;
  final String name;
  Directory directory;

  /** The address in the site's configuration, which may differ from the machine's. */
  String endpoint;

  /** Whether the machine is switched on. Its server may be down. */
  boolean isOn;

  boolean isWitness;
  boolean isDurable;
  boolean refills;
  String zone = "";
  int version = 1;

  /** The hosts in the server's seeds; empty for all that are switched on. */
  List<Host> seeds = List.of();

  /** Declares a move or a fork. It stays in the configuration afterwards. */
  Consumer<RaftServer.Builder> declaration = _ -> {};

  /** The list of the cluster's hosts with which the running server was configured; empty if it has none. */
  List<Host> wanted = List.of();

  /** Whether the host has ever run without its first directory, or at another address. */
  boolean hasLeftHome;

  /** Whether the server must serve no reads, because its directory was emptied and no setting lets it copy the data from its peers. */
  boolean mustWait;

  /** Why the last start has failed, unless the operator has acted since. */
  Optional<RaftException> error = Optional.empty();

  private final Fleet fleet;

  /** The last replica of each name that the latest process has opened. */
  private final Map<String, ChainMachine> replicas = new HashMap<>();

  /** The directory with this host's data, while the wrong volume is mounted. */
  private @Nullable Directory unmounted;

  /** The endpoints of the site when the server was configured. */
  private String endpoints = "";

  private long startedAt;

  Host(Site site, String name) {
    super(site.fleet.world, site.name + name);
    this.site = site;
    this.name = name;
    fleet = site.fleet;
    directory = new Directory(fleet.world, address);
    endpoint = address;
  }

  @Override
  protected SimDisk disk() {
    return directory.disk;
  }

  /** Starts the server, unless it runs or must stay down. */
  void supervise() {
    identify();
    if (isOn && isDueToStart()) {
      SimProcess started = newProcess();
      RaftServer.Builder builder = configure(started);
      started.onCrash(this::recordIdentity);
      started.spawn(() -> start(builder, started));
    }
  }

  void restart() {
    restartAfter(0);
  }

  /** Kills the server, and starts a new one after this time, with the directory and the settings that the host has by then. */
  void restartAfter(long nanos) {
    stop(nanos);
    isOn = true;
    error = Optional.empty();
    fleet.world.after(nanos, this::supervise);
  }

  private RaftServer.Builder configure(SimProcess started) {
    Disk files = directory.disk.mount(started);
    List<Host> others = seeds.isEmpty() ? site.running() : seeds;
    replicas.clear();
    Map<String, ChainMachine> opening = new HashMap<>();
    BiFunction<String, Path, StateMachine<Bytes>> machines =
        (group, state) -> {
          if (group.equals(ChangedRelease.NAME)) {
            return fleet.changedRelease.newMachine(this, started);
          }
          ChainMachine machine = newMachine(started, group, state);
          // The server also opens state machines in scratch directories, at any time.
          if (state.startsWith(Directory.ROOT.resolve("state"))) {
            opening.put(group, machine);
          }
          return machine;
        };
    RaftServer.Builder builder =
        RaftServer.builder(
                name,
                Directory.ROOT,
                Site.seeds(Stream.concat(others.stream(), Stream.of(this)).distinct().toList()))
            .network(site.network(started))
            .environment(started, files)
            .logStore(path -> FileLogStore.on(files, path, 8 << 10))
            .config(fleet.config)
            .replicas(site.replicas)
            .zone(zone)
            .retention(fleet.retention)
            .eventBytesMax(fleet.keepsFewEvents ? 1_000 << fleet.random.nextInt(3) : 16 << 20)
            .sessionTtl(fleet.sessionTtl)
            .timeout(fleet.timeout)
            .groups(machines, version)
            .onOpen((group, node) ->
                Optional.ofNullable(opening.remove(group))
                    .ifPresent(machine -> {
                      replicas.put(group, machine);
                      machine.attach(node);
                    }))
            .allowAdministration(certificate -> true);
    fleet.declared.forEach(group -> builder.group(group, state -> machines.apply(group, state)));
    declaration.accept(builder);
    wanted = site.wanted;
    endpoints = Site.seeds(site.running());
    if (!wanted.isEmpty()) {
      builder.hosts(Site.seeds(wanted));
    }
    if (refills) {
      builder.refillEmptyDirectory();
    }
    if (site.hasArchive) {
      builder.archive(group -> site.archive(group, cluster()), ArchiverConfig.DEFAULT);
    }
    return isWitness ? builder.witness() : builder;
  }

  ChainMachine newMachine(SimProcess owner, String group, Path state) {
    return isDurable
        ? new DurableChainMachine(this, owner, group, state)
        : new ChainMachine(this, owner, group, state);
  }

  private void start(RaftServer.Builder builder, SimProcess started) {
    SimDisk disk = directory.disk;
    long errors = disk.errors();
    Consumer<Throwable> onFailure =
        failure -> {
          if (started.isAlive() && disk.errors() == errors) {
            fleet.tell(checker -> checker.onFailure(this, failure));
          }
          started.crash();
        };
    fleet.note(this, "starts at " + address + " with version " + version);
    try {
      RaftServer running = builder.start();
      started.checkAlive();
      server = running;
      error = Optional.empty();
      startedAt = fleet.world.now();
      fleet.tell(checker -> checker.onStart(this));
      var _ =
          running
              .stopped()
              .exceptionally(failure -> {
                fleet.world.after(0, () -> onFailure.accept(failure));
                return null;
              });
    } catch (RaftException e) {
      started.checkAlive();
      fleet.note(this, "doesn't start: " + e.getMessage());
      error = Optional.of(e).filter(_ -> disk.errors() == errors);
      onFailure.accept(e);
    }
  }

  /** Reads the ids of the running server, and returns its cluster. */
  long cluster() {
    identify();
    return directory.cluster;
  }

  void identify() {
    if (process().isPresent()) {
      recordIdentity();
    }
  }

  private void recordIdentity() {
    HostIdentity identity = server == null ? null : server.identity();
    if (identity != null && identity.cluster() != NO_CLUSTER) {
      directory.cluster = identity.cluster();
      fleet.tell(checker -> checker.onIdentity(this, identity));
    }
  }

  /** Returns the server, unless it runs with the directory of another cluster or of none. */
  Optional<RaftServer> member() {
    return server()
        .filter(
            running -> site.cluster != NO_CLUSTER && running.identity().cluster() == site.cluster);
  }

  /** Returns the group's latest replica in a running member. It may have stopped. */
  Optional<ChainMachine> replica(String group) {
    return member().map(_ -> replicas.get(group));
  }

  Optional<String> whyNotReady() {
    return server()
        .map(RaftServer::whyNotReady)
        .orElse(Optional.of("it is down"))
        .map(reason -> this + " isn't ready: " + reason);
  }

  /** Returns whether the server has run in its cluster since this time, and knows where the others are. */
  boolean isReachableSince(long time) {
    return member().isPresent() && startedAt <= time && !hasFormerEndpoints();
  }

  /** Returns the one of its two endpoints that the host doesn't use now. */
  String otherEndpoint() {
    return endpoint.equals(toString()) ? this + "x" : toString();
  }

  /** Stops the server, and gives it its other endpoint. Configurations that are created from now on contain that one. */
  void move() {
    stop(0);
    hasLeftHome = true;
    endpoint = otherEndpoint();
    address = endpoint;
    fleet.note(this, "moves to " + endpoint);
  }

  boolean hasFormerEndpoints() {
    return !endpoints.equals(Site.seeds(site.running()));
  }

  /** Returns the directory with this host's data, which may not be mounted. */
  Directory own() {
    return Objects.requireNonNullElse(unmounted, directory);
  }

  boolean hasWrongVolume() {
    return unmounted != null;
  }

  /** Stops the server for {@code downNanos}, and makes another directory its own. Returns the former one. */
  @CanIgnoreReturnValue
  Directory mount(Directory other, long downNanos) {
    fleet.tell(Checker::beforeHarm);
    stop(downNanos);
    hasLeftHome = true;
    error = Optional.empty();
    directory.disk.heal();
    Directory former = own();
    directory = other;
    unmounted = null;
    return former;
  }

  /** Stops the server, and hides its own directory behind another until the operator mounts it again. */
  void mountByMistake(Directory wrong) {
    unmounted = mount(wrong, World.FOREVER);
  }

  /** Returns the host's own disk, which the operator is about to damage. */
  SimDisk diskToDamage() {
    fleet.tell(Checker::beforeHarm);
    own().wasDamaged = true;
    return own().disk;
  }

  void swapDirectories(Host other) {
    other.stop(0);
    other.mount(mount(other.directory, 0), 0);
  }

  /** Gives the host an empty directory, and returns the former one. */
  @CanIgnoreReturnValue
  Directory empty(long downNanos) {
    fleet.note(this, "gets an empty directory");
    if (cluster() == site.cluster || site.first.contains(this)) {
      site.damage.onLoss(name);
    }
    site.excuses.onHarm(name);
    mustWait = false;
    return mount(new Directory(fleet.world, endpoint), downNanos);
  }

  /** Gives a host that isn't in the cluster an empty directory. Unlike {@link #empty}, this can't excuse a later recovery. */
  void reinstall() {
    fleet.note(this, "is installed anew");
    mount(new Directory(fleet.world, endpoint), 0);
    site.damage.forgetDirectory(name);
  }

  @Override
  public String toString() {
    return site.name + name;
  }
}
