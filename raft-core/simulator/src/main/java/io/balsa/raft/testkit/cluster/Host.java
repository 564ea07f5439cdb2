package io.balsa.raft.testkit.cluster;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.machine.Machine;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimEndpoints;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A machine, whose supervisor keeps a real server running. */
final class Host extends Machine {
  private static final Pattern ELSEWHERE = Pattern.compile("call movedFrom\\(\"(\\w+)");

  final Site site;
  final String name;
  final boolean isWitness;
  final String zone;
  Directory directory;
  private final TwoSites center;

  /** The address in the site's configuration, which may differ from the machine's. */
  String endpoint;

  /** Whether the host has ever run without its first directory, or at another address. */
  boolean hasLeftHome;

  int version = 1;
  boolean refills;
  List<Host> seeds = List.of();

  /** The list of the cluster's hosts with which the running server was configured; empty if it has none. */
  List<Host> wanted = List.of();

  /** The endpoints of the site when the server was configured. */
  private String endpoints = "";

  /** The server's setting {@code movedFrom}, or "". It stays in the configuration after the move. */
  private String movedFrom = "";

  Host(TwoSites center, Site site, String name, boolean isWitness) {
    super(center.world, site.name + name);
    this.center = center;
    directory = new Directory(center.world, address);
    this.site = site;
    this.name = name;
    this.isWitness = isWitness;
    zone = center.world.isEnabled("zones", 0.3) && !isWitness ? "z" + center.random.nextInt(3) : "";
    endpoint = address;
    refills = center.world.isEnabled("automatic-refills", 0.75);
  }

  @Override
  protected SimDisk disk() {
    return directory.disk;
  }

  void supervise() {
    identify();
    if (isDueToStart()) {
      SimProcess started = newProcess();
      RaftServer.Builder builder = configure(started);
      started.onCrash(this::recordIdentity);
      started.spawn(() -> start(builder, started));
    }
  }

  private RaftServer.Builder configure(SimProcess started) {
    Disk files = directory.disk.mount(started);
    String others = Site.seeds(seeds.stream().filter(host -> host != this).toList());

    Map<String, ChainMachine> opening = new HashMap<>();
    BiFunction<String, Path, StateMachine<Bytes>> machines =
        (group, state) -> {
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
                (others.isEmpty() ? "" : others + ",") + name + "=" + endpoint)
            .network(new SimEndpoints(center.network, started))
            .environment(started, files)
            .logStore(path -> FileLogStore.on(files, path, 16 << 10))
            .config(center.config)
            .replicas(site.replicas)
            .zone(zone)
            .retention(center.retention)
            .eventBytesMax(center.keepsFewEvents ? 1_000 << center.random.nextInt(3) : 16 << 20)
            .sessionTtl(center.sessionTtl)
            .timeout(Client.TIMEOUT)
            .group("x", state -> machines.apply("x", state))
            .groups(machines, version)
            .onOpen((group, node) ->
                Optional.ofNullable(opening.remove(group))
                    .ifPresent(machine -> machine.attach(node)))
            .allowAdministration(certificate -> true);
    wanted = site.wanted;
    endpoints = Site.seeds(site.hosts);
    if (!wanted.isEmpty()) {
      builder.hosts(Site.seeds(wanted));
    }
    if (refills) {
      builder.refillEmptyDirectory();
    }
    if (!movedFrom.isEmpty()) {
      builder.movedFrom(movedFrom);
    }
    if (site.hasArchive) {
      builder.archive(group -> site.archive(group, cluster()), ArchiverConfig.DEFAULT);
    }
    return isWitness ? builder.witness() : builder;
  }

  ChainMachine newMachine(SimProcess owner, String group, Path state) {
    return center.world.isEnabled("durable", 0.3)
        ? new DurableChainMachine(center.histories, this, owner, group, state)
        : new ChainMachine(center.histories, this, owner, group, state);
  }

  private void start(RaftServer.Builder builder, SimProcess started) {
    Directory used = directory;
    boolean isOwn = used.owner.isEmpty() || used.owner.equals(name);
    long errors = used.disk.errors();
    center.note(this, "starts at " + address + " with version " + version);
    try {
      RaftServer running = builder.start();
      started.checkAlive();
      center.check(
          isOwn, "OwnDirectory", () -> this + " has started with the directory of " + used.owner);
      used.owner = name;
      used.isBeyondRepair = false;
      server = running;
      var _ =
          running
              .stopped()
              .exceptionally(failure -> onFailure(started, failure, used.disk.errors() > errors));
    } catch (RaftException e) {
      Matcher elsewhere = ELSEWHERE.matcher(String.valueOf(e.getMessage()));
      // The server may refuse a directory that belongs to another host, even if no owner is
      // recorded here: a crash can hide that a host has claimed a new directory.
      if (e instanceof InvalidConfigException
          && String.valueOf(e.getMessage()).contains("belongs to node")
          && !used.owner.equals(name)) {
        center.world.reached("DIRECTORY_OF_OTHER_HOST_REFUSED");
        stop(3 * World.SECOND);
      } else if (hasLeftHome && elsewhere.find()) {
        // The directory has run at another endpoint, so the operator declares a move, even for a
        // directory of the other site.
        center.world.reached("MOVE_DECLARED");
        movedFrom = elsewhere.group(1);
        stop(0);
      } else {
        var _ = onFailure(started, e, used.disk.errors() > errors);
      }
    }
  }

  private @Nullable Void onFailure(SimProcess failed, Throwable failure, boolean hadDiskErrors) {
    if (failed.isAlive() && !hadDiskErrors) {
      directory.isBeyondRepair =
          String.valueOf(failure.getMessage()).contains("To give up its data");
      if (!directory.wasDamaged || !directory.isBeyondRepair) {
        center.world.fail(failure);
      }
    }
    center.world.after(0, failed::crash);
    return null;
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
    if (identity == null || identity.cluster() == NO_CLUSTER) {
      return;
    }
    directory.cluster = identity.cluster();
    if (center.clusters.add(identity.cluster())) {
      site.onNewCluster(this, identity.cluster());
    } else if (identity.cluster() != site.cluster) {
      center.world.reached("FOREIGN_DIRECTORY_RUNS");
    }
    center
        .siteOf(identity.cluster())
        .ifPresent(owner -> owner.damage.onDirectory(name, identity.directory()));
  }

  /** Returns the one of its two endpoints that the host doesn't use now. */
  String otherEndpoint() {
    return endpoint.equals(toString()) ? this + "x" : toString();
  }

  /** Restarts the server at another endpoint. Configurations that are created from now on contain the new endpoint. */
  void moveTo(String other) {
    center.note(this, "moves to " + other);
    stop(0);
    hasLeftHome = true;
    endpoint = other;
    address = other;
  }

  boolean hasFormerEndpoints() {
    return !endpoints.equals(Site.seeds(site.hosts));
  }

  /** Stops the server for {@code downNanos}, and gives it another data directory. Returns the former one. */
  Directory mount(Directory other, long downNanos) {
    stop(downNanos);
    hasLeftHome = true;
    Directory former = directory;
    former.disk.heal();
    directory = other;
    return former;
  }

  void swapDirectories(Host other) {
    other.stop(0);
    var _ = other.mount(mount(other.directory, 0), 0);
  }

  /** Gives the host an empty directory, and returns the former one. */
  @CanIgnoreReturnValue
  Directory empty(long downNanos) {
    center.note(this, "gets an empty directory");
    if (cluster() == site.cluster || site.first.contains(this)) {
      site.damage.onLoss(name);
    }
    return mount(new Directory(center.world, endpoint), downNanos);
  }

  /** Gives a host that isn't in the cluster an empty directory. Unlike {@link #empty}, this can't excuse a later recovery. */
  void reinstall() {
    center.note(this, "is installed anew");
    var _ = mount(new Directory(center.world, endpoint), 0);
    site.damage.forgetDirectory(name);
  }

  @Override
  public String toString() {
    return site.name + name;
  }
}
