package io.balsa.raft.testkit.machine;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimEndpoints;
import io.balsa.raft.testkit.world.SimProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** A machine whose supervisor keeps a server with a user's groups running. */
final class ApplicationHost extends Machine {
  final StateDirectories states;
  private final Datacenter center;
  private final SimDisk disk;
  private Consumer<RaftServer.Builder> application;

  ApplicationHost(
      Datacenter center, String name, Path scratch, Consumer<RaftServer.Builder> application) {
    super(center.world, name);
    this.center = center;
    this.application = application;
    disk = new SimDisk(center.world, name);
    states = new StateDirectories(scratch.resolve(name), disk);
  }

  @Override
  protected SimDisk disk() {
    return disk;
  }

  /** Restarts the host, unless it already has this release of the application. */
  void install(Consumer<RaftServer.Builder> release, String label) {
    if (!release.equals(application)) {
      center.note(this, "gets the " + label + " release");
      application = release;
      stop(0);
    }
  }

  void supervise() {
    server().ifPresent(running -> running.groupProblems().values().forEach(this::checkHealth));
    if (isDueToStart()) {
      states.closeMachines();
      SimProcess process = newProcess();
      process.onCrash(states::onCrash);
      process.spawn(() -> start(process));
    }
  }

  /**
   * Fails the run if the host's health reports a divergence. Without Logback, the run doesn't see the logs, and a restart with
   * other code could hide the divergence.
   */
  private void checkHealth(Problem problem) {
    boolean hasDiverged =
        problem.cause() == Cause.REPLICA_DIVERGED || problem.cause() == Cause.HISTORY_LOST;
    center.check(!hasDiverged, "ReplicasRun", () -> this + ": " + problem);
  }

  private void start(SimProcess process) {
    center.note(this, "starts");
    long errors = disk.errors();
    Consumer<Throwable> onFailure =
        failure -> {
          if (disk.errors() > errors && StorageException.isShortage(failure)) {
            center.world.after(0, process::crash);
          } else if (process.isAlive()) {
            fail(failure);
          }
        };
    Disk files = disk.mount(process);
    RaftServer.Builder builder =
        RaftServer.builder(address, Path.of("/data"), ApplicationRun.SEEDS)
            .config(center.config)
            .sessionTtl(Duration.ofSeconds(center.world.isEnabled("short-sessions", 0.3) ? 3 : 8));
    if (center.world.isEnabled("few-events", 0.5)) {
      builder.eventBytesMax(1_000);
    }
    application.accept(builder);
    builder
        .network(new SimEndpoints(center.network, process))
        .environment(process, files, (path, factory) -> open(process, path, factory))
        .logStore(path -> FileLogStore.on(files, path, 16 << 10))
        .onOpen((group, node) -> node.onFailure(onFailure::accept))
        .allowAdministration(certificate -> true);
    try {
      RaftServer running = builder.start();
      process.checkAlive();
      server = running;
      var _ =
          running
              .stopped()
              .whenComplete((done, failure) -> Optional.ofNullable(failure).ifPresent(onFailure));
    } catch (RaftException e) {
      onFailure.accept(e);
    }
  }

  private StateMachine<Bytes> open(
      SimProcess process, Path path, Function<Path, StateMachine<Bytes>> factory) {
    process.checkAlive();
    try {
      return states.open(path, factory);
    } catch (RuntimeException e) {
      fail(e);
      throw e;
    }
  }

  private void fail(Throwable failure) {
    center.world.fail(ApplicationRun.violation("ReplicasRun", this, failure));
  }

  @Override
  public String toString() {
    return address;
  }
}
