package io.balsa.raft.testkit.machine;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.disk.Directories;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.SimEndpoints;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** One simulation of a user's application, with three servers and any number of clients. {@code SimCluster} documents the behavior. */
public final class ApplicationRun implements AutoCloseable {
  static final String SEEDS = "n1=n1,n2=n2,n3=n3";
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final World world;
  private final Datacenter center;
  private final Faults faults;
  private final Path scratch;
  private final List<ApplicationHost> hosts = new ArrayList<>();
  private final List<ApplicationClient> clients = new ArrayList<>();

  /** The process in which the test itself calls the cluster. It never crashes. */
  private final SimProcess tester;

  private final RaftClient client;
  private Consumer<RaftServer.Builder> release = builder -> {};
  private boolean hasLoad = true;

  public ApplicationRun(World world) {
    this.world = world;
    center = new Datacenter(world);
    faults = new Faults(center, this::target, this::processes);
    tester = world.newProcess("test");
    client = connect(center, tester, PATIENCE);
    world.onLoggedFailure(this::checkLogged);
    try {
      scratch = Files.createTempDirectory("balsa-simulation");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static RaftClient connect(Datacenter center, SimProcess process, Duration timeout) {
    return RaftClient.builder(SEEDS)
        .network(new SimEndpoints(center.network, process))
        .runtime(process)
        .timeout(timeout)
        .connect();
  }

  private Faults.Target target() {
    return new Faults.Target(List.copyOf(hosts), clients.stream().map(each -> each.name).toList());
  }

  private List<SimProcess> processes() {
    return clients.isEmpty()
        ? List.of(tester)
        : clients.stream().map(ApplicationClient::process).toList();
  }

  /**
   * Fails the run for a logged assertion error, and for any exception on a host other than a storage shortage. Clients may log
   * exceptions, because their calls time out and their jobs fail.
   */
  private void checkLogged(Throwable failure) {
    String source = World.currentProcess().orElseThrow().host();
    boolean isHost = hosts.stream().anyMatch(host -> host.address.equals(source));
    if (failure instanceof AssertionError) {
      world.fail(failure);
    } else if (isHost && !StorageException.isShortage(failure)) {
      world.fail(violation("ReplicasRun", source, failure));
    }
  }

  static Throwable violation(String property, Object source, Throwable failure) {
    return new PropertyViolation(property, source + ": " + failure).initCause(failure);
  }

  public void startHosts(Consumer<RaftServer.Builder> application) {
    if (!hosts.isEmpty()) {
      throw new IllegalStateException(
          "the hosts already run. For other code, call upgradeWithFaults");
    }
    release = application;
    List.of("n1", "n2", "n3")
        .forEach(name -> hosts.add(new ApplicationHost(center, name, scratch, application)));
    hosts.forEach(ApplicationHost::supervise);
    center.repeat(
        World.FOREVER, 200 * World.MILLI, () -> hosts.forEach(ApplicationHost::supervise));
    call(own -> own.admin().bootstrap());
    awaitReady();
  }

  public void startClient(String name, BiConsumer<SimProcess, RaftClient> program) {
    clients.add(new ApplicationClient(center, name + "-" + (clients.size() + 1), program));
  }

  /** Returns whether clients should begin further steps. */
  public boolean hasLoad() {
    return hasLoad;
  }

  public void runWithFaults(long nanos) {
    beginFaults(nanos);
    world.sleep(nanos);
    heal();
    hasLoad = false;
    awaitReady();
  }

  /** Upgrades some or all hosts, rolls all of them back, and then upgrades all. The finalization ends when the faults allow it. */
  public void upgradeWithFaults(Consumer<RaftServer.Builder> next, long nanos) {
    long phase = nanos / 5;
    beginFaults(nanos);
    roll(center.oneIn(2) ? hosts : center.some(hosts), next, "next", phase);
    world.sleep(phase / 2);
    roll(hosts, release, "former", phase);
    roll(hosts, next, "next", phase);
    release = next;
    CompletableFuture<Void> finalized = spawn(own -> own.admin().finalizeUpgrade());
    world.sleep(phase * 3 / 2);
    heal();
    world.join(finalized);
    center.note(tester, "has finalized the upgrade");
    world.reached("UPGRADE_FINALIZED");
    runWithFaults(phase);
  }

  private void roll(
      List<ApplicationHost> some, Consumer<RaftServer.Builder> code, String label, long nanos) {
    some.forEach(
        host -> world.after(center.random.nextLong(nanos + 1), () -> host.install(code, label)));
    world.sleep(nanos);
  }

  private void beginFaults(long nanos) {
    requireHosts();
    long end = world.now() + nanos;
    hasLoad = true;
    center.network.setCalm(false);
    center.repeat(end, 2 * World.SECOND, faults::inject);
    if (world.isEnabled("client-crashes", 0.75) && !clients.isEmpty()) {
      center.repeat(end, 4 * World.SECOND, () -> center.pick(clients).crash());
    }
  }

  private void heal() {
    center.note("world", "all faults end");
    faults.heal(hosts);
    processes().forEach(SimProcess::resume);
  }

  /** Waits until the replicas have compared the effects of the last commands. */
  public void finish() {
    world.sleep(7 * Datacenter.ELECTION_NANOS);
    awaitReady();
  }

  private void awaitReady() {
    call(own -> own.admin().awaitReady(PATIENCE));
  }

  public void call(Consumer<RaftClient> action) {
    world.join(spawn(action));
  }

  private CompletableFuture<Void> spawn(Consumer<RaftClient> action) {
    requireHosts();
    CompletableFuture<Void> done = new CompletableFuture<>();
    tester.spawn(() -> {
      action.accept(client);
      done.complete(null);
    });
    return done;
  }

  private void requireHosts() {
    if (hosts.isEmpty()) {
      throw new IllegalStateException("call startHosts first");
    }
  }

  public void eventually(Consumer<RaftClient> check) {
    long start = world.now();
    call(own -> {
      while (true) {
        try {
          check.accept(own);
          return;
        } catch (AssertionError e) {
          if (world.now() - start >= PATIENCE.toNanos()) {
            throw e;
          }
          world.sleep(World.SECOND + (world.now() - start) / 4);
        }
      }
    });
  }

  /** Deletes the real files. Close the world first. */
  @Override
  public void close() {
    try {
      hosts.forEach(host -> host.states.closeMachines());
    } finally {
      Directories.delete(scratch);
    }
  }
}
