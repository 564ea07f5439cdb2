package io.balsa.raft.testkit.careless;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimProcess;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A machine with a real server. Its supervisor restarts a server that has stopped, but leaves a failed start to the operator. */
final class Machine {
  static final Path DATA = Path.of("/data");

  final Site site;
  final String name;
  String endpoint;
  boolean isOn;
  boolean refills;
  Consumer<RaftServer.Builder> declaration = builder -> {};

  /** The disk with this host's data. */
  SimDisk own;

  /** The disk that the server uses. It differs from {@link #own} while the wrong volume is mounted. */
  SimDisk mounted;

  /** Whether the server must serve no reads, because its directory was emptied and no setting lets it copy the data from its peers. */
  boolean mustWait;

  /** Why the last start has failed; empty if it hasn't. */
  String error = "";

  private final Lab lab;
  private final Map<String, Journal> replicas = new HashMap<>();
  private String seeds = "";
  private long startedAt;
  private @Nullable SimProcess process;
  private @Nullable RaftServer server;

  Machine(Site site, String name, boolean isOn) {
    this.site = site;
    this.name = name;
    this.isOn = isOn;
    lab = site.lab;
    endpoint = site.name + name;
    own = new SimDisk(lab.world, endpoint);
    mounted = own;
  }

  Optional<RaftServer> server() {
    return Optional.ofNullable(server);
  }

  /** Returns the server, unless it runs with the directory of another cluster. */
  Optional<RaftServer> member() {
    return server()
        .filter(
            running -> site.cluster != NO_CLUSTER && running.identity().cluster() == site.cluster);
  }

  Optional<Journal> replica(String group) {
    return member()
        .flatMap(any -> Optional.ofNullable(replicas.get(group)))
        .filter(Journal::isRunning);
  }

  /** Makes a call in the running process. The future is empty after a failure or a crash. */
  <T> CompletableFuture<Optional<T>> call(Supplier<CompletableFuture<T>> call) {
    SimProcess caller = Objects.requireNonNull(process);
    CompletableFuture<Optional<T>> answer = new CompletableFuture<>();
    caller.onCrash(() -> answer.complete(Optional.empty()));
    caller.spawn(() -> {
      var _ = call.get().handle((result, failure) -> answer.complete(Optional.ofNullable(result)));
    });
    return answer;
  }

  /** Returns the one of its two endpoints that the machine doesn't use now. */
  String otherEndpoint() {
    return endpoint.equals(toString()) ? this + "x" : toString();
  }

  boolean hasFormerSeeds() {
    return !seeds.equals(site.seeds());
  }

  /** Returns whether the server has run in its cluster since this time, and knows where the others are. */
  boolean isReachableSince(long time) {
    return member().isPresent() && startedAt <= time && !hasFormerSeeds();
  }

  /** Returns what the latest replica of the group has applied in this process. */
  String applied(String group) {
    return Optional.ofNullable(replicas.get(group)).map(Journal::history).orElse("");
  }

  void stop() {
    Optional.ofNullable(process).ifPresent(SimProcess::crash);
    server = null;
    error = "";
    replicas.clear();
  }

  void restart() {
    restartAfter(0);
  }

  /** Kills the server, and starts a new one after this time, with the disk and the settings that the machine has by then. */
  void restartAfter(long nanos) {
    stop();
    isOn = true;
    SimProcess next = lab.world.newProcess(endpoint);
    process = next;
    lab.world.after(nanos, () -> next.spawn(() -> start(next)));
  }

  /** Stops the server, and destroys its data. */
  void empty() {
    stop();
    own.wipe();

    mounted = own;
    mustWait = false;
    site.excuses.onHarm(name);
  }

  void losePowerSoon() {
    SimDisk disk = mounted;
    disk.beforeChange(
        lab.random.nextInt(1, 60),
        () -> {
          lab.note(this, "loses power");
          restartAfter(lab.someNanos() / 2);
          disk.losePower();
        });
  }

  private void start(SimProcess started) {
    try {
      RaftServer running = configure(started).start();
      started.checkAlive();
      server = running;
      startedAt = lab.world.now();
      var _ =
          running
              .stopped()
              .whenComplete(
                  (closed, failure) -> lab.world.after(0, () -> onStopped(started, failure)));
    } catch (RaftException e) {
      started.checkAlive();
      stop();
      error = String.valueOf(e.getMessage());
      lab.note(this, "doesn't start: " + error);
    }
  }

  private void onStopped(SimProcess stopped, Throwable failure) {
    if (stopped.isAlive()) {
      if (DataCorruptionException.findIn(failure).isEmpty()) {
        lab.world.fail(failure);
      }
      restart();
    }
  }

  private RaftServer.Builder configure(SimProcess started) {
    Disk files = mounted.mount(started);
    seeds = site.seeds();
    RaftServer.Builder builder =
        RaftServer.builder(name, DATA, seeds)
            .network(new WatchedNetwork(site, started))
            .environment(started, files)
            .logStore(path -> FileLogStore.on(files, path, 8 << 10))
            .config(lab.config)
            .replicas(site.replicas)
            .timeout(Lab.TIMEOUT)
            .onOpen(this::onOpen)
            .allowAdministration(certificate -> true);
    lab.groups.forEach(group -> builder.group(group, state -> newReplica(group)));
    declaration.accept(builder);
    return refills ? builder.refillEmptyDirectory() : builder;
  }

  private Journal newReplica(String group) {
    Journal replica = new Journal(this);
    replicas.put(group, replica);
    return replica;
  }

  private void onOpen(String group, RaftNode<?> node) {
    Optional.ofNullable(replicas.get(group)).ifPresent(replica -> replica.attach(node));
    node.addListener(status ->
        site.excuses.onVoters(
            group, status.membership().voters().stream().map(NodeId::value).toList()));
  }

  @Override
  public String toString() {
    return site.name + name;
  }
}
