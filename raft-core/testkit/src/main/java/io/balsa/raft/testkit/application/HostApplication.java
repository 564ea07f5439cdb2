package io.balsa.raft.testkit.application;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The application in one process. */
public final class HostApplication {
  final SimProcess process;
  final RaftHost host;
  private final Stage stage;
  final Consumer<RaftException> onFailure;
  private final List<NodeProbe> probes = new ArrayList<>();
  private final List<Supplier<NodeStatus>> statuses = new ArrayList<>();

  /** Runs the calls that block. They hold locks, so the simulator can run only one at a time. */
  private final RaftRuntime.Lane lane;

  private int blockingCalls;
  private boolean isClosing;

  HostApplication(
      Stage stage, SimProcess process, RaftHost host, Consumer<RaftException> onFailure) {
    this.stage = stage;
    this.process = process;
    this.host = host;
    this.onFailure = onFailure;
    this.lane = process.lane("application");
  }

  /** Adds a {@link NodeProbe}, which calls the node's API at random from now on. */
  public void probe(RaftNode<?> node, ReplicaState state) {
    add(new NodeProbe(stage, process, node, state));
  }

  void add(NodeProbe probe) {
    probes.add(probe);
  }

  /** Returns the sources of the status of all open groups. */
  List<Supplier<NodeStatus>> statuses() {
    return statuses;
  }

  boolean isRunning() {
    return process.isAlive() && !isClosing;
  }

  void runBlocking(Runnable call) {
    if (!isRunning()) {
      return;
    }
    blockingCalls++;
    lane.execute(() -> {
      try {
        call.run();
      } catch (RaftException e) {
        onFailure.accept(e);
      }
      blockingCalls--;
    });
  }

  void act() {
    if (isRunning() && !probes.isEmpty()) {
      stage.pick(probes).act();
      probes.removeIf(probe -> probe.isStopped() && probe.unsettled().isEmpty());
    }
    checkMemory();
  }

  /** Checks that the entry cache is within its budget, which it may exceed only while entries wait for the disk. */
  void checkMemory() {
    long bytes = statuses.stream().findFirst().map(status -> status.get().cachedBytes()).orElse(0L);
    if (bytes > stage.config.entryCacheBytesMax() && isRunning() && blockingCalls == 0) {
      boolean isWriting =
          statuses.stream()
              .map(Supplier::get)
              .anyMatch(status -> status.persistedIndex() < status.lastIndex());
      stage.check(
          isWriting,
          "MemoryWithinBudget",
          "%s caches %d bytes of durable entries, but may cache %d",
          process,
          bytes,
          stage.config.entryCacheBytesMax());
    }
  }

  /** Starts no further call. Returns whether the host may be closed, because no call is blocking. */
  public boolean prepareClose() {
    isClosing = true;
    return blockingCalls == 0;
  }

  /** Called when the host was closed, which must have completed all calls. */
  public void checkClosed() {
    probes.forEach(NodeProbe::checkClosed);
  }

  Optional<String> unsettled() {
    if (!isRunning() || blockingCalls > 0) {
      return Optional.of(process + " doesn't finish opening or closing");
    }
    return probes.stream().flatMap(probe -> probe.unsettled().stream()).findFirst();
  }
}
