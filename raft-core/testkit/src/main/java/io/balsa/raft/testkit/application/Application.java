package io.balsa.raft.testkit.application;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftHost;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The application on all hosts of a run.
 *
 * <pre>
 * faults ─► settled? ─► faults of the application alone ─► settled? ─► power failure: settled? ─► close all groups
 * </pre>
 */
public final class Application {
  private static final int REPLICAS = 3;
  private static final int HEALTHY_ELECTIONS = 25;

  /**
   * How long all replicas may take to become equal and idle. It is long, because an abandoned transfer of a snapshot delays the
   * receiver's own snapshots for a minute.
   */
  private static final long SETTLE_NANOS = 150 * World.SECOND;

  private final Stage stage;
  private final List<NodeId> ids;
  private final List<NodeId> firstHosts;
  private final List<Group> groups = new ArrayList<>();
  private final SortedMap<NodeId, HostApplication> hosts = new TreeMap<>();

  /**
   * Creates an application without groups of its own.
   *
   * @param firstHosts the hosts that bootstrap the cluster
   */
  public Application(World world, RaftConfig config, List<NodeId> hosts, List<NodeId> firstHosts) {
    this.firstHosts = firstHosts;
    this.stage = new Stage(world, config);
    this.ids = hosts;
  }

  /** Adds groups whose clients write and read. Called before the hosts start. */
  public void addLedgers() {
    for (int i = stage.pick(List.of(1, 1, 2, 2, 2, 6)); i > 0; i--) {
      LedgerHistory history = new LedgerHistory(stage);
      add((group, id) -> new LedgerReplica(group, id, history));
    }
  }

  private void add(BiFunction<Group, NodeId, Replica<?>> newReplica) {
    List<NodeId> members = new ArrayList<>(ids);
    while (members.size() > REPLICAS) {
      NodeId dropped = stage.pick(members);
      // Keeps at least one bootstrapping host in the group, because the other hosts can join the
      // cluster only through such a host.
      if (members.stream().anyMatch(id -> !id.equals(dropped) && firstHosts.contains(id))) {
        members.remove(dropped);
      }
    }
    groups.add(new Group(stage, new GroupId(groups.size() + 1L), members, newReplica));
  }

  /** Returns whether the application runs groups besides the simulator's default group. These groups don't tolerate lost disks. */
  public boolean hasGroups() {
    return !groups.isEmpty();
  }

  /**
   * Starts the application in a process whose host has opened the default group.
   *
   * @param status the status of the default group
   * @param onFailure called if a group fails or can't be opened; must end the process
   */
  public HostApplication onStarted(
      SimProcess process,
      RaftHost host,
      Supplier<NodeStatus> status,
      Consumer<RaftException> onFailure) {
    NodeId id = status.get().self();
    HostApplication started = new HostApplication(stage, process, host, onFailure);
    started.statuses().add(status);
    hosts.put(id, started);
    replicas()
        .filter(replica -> replica.id.equals(id))
        .forEach(replica -> replica.onStarted(started));
    return started;
  }

  private Stream<Replica<?>> replicas() {
    return groups.stream().flatMap(group -> group.replicas().stream());
  }

  /** Makes random calls until {@link #pause}. */
  public void start() {
    groups.forEach(Group::start);
    stage.repeat(
        stage.elections(2) / (1 + groups.size()),
        () -> hosts.values().forEach(HostApplication::act));
  }

  /** Ends the application's calls and faults. */
  public void pause() {
    stage.enter(Stage.Phase.IDLE);
  }

  /**
   * Runs the phases after the faults. All hosts must be healthy, and no late message may be in the network. Blocks.
   *
   * @param flushNanos the mean duration of a flush
   * @param powerFailure crashes and restarts all hosts
   */
  public void finish(long flushNanos, Runnable powerFailure) {
    settle();
    if (hasGroups()) {
      stage.enter(Stage.Phase.HEALTHY_HOSTS);
      start();
      stage.world.sleep(stage.elections(HEALTHY_ELECTIONS));
      pause();
      settle();
      expectHintsOfIdleReplicas(flushNanos);
      powerFailure.run();
      settle();
      stage.enter(Stage.Phase.ENDED);
      stage.world.sleep(stage.config.quiesceAfterNanos() + stage.elections(1));
      groups.forEach(Group::closeSomeReplicas);
      replicas().forEach(Replica::close);
      groups.clear();
      settle();
    }
  }

  /**
   * Demands that each replica stores its commit index once it has been idle for an election timeout and the time of ten writes. With
   * the write of the index, these are eleven, and one that begins a segment takes seven flushes.
   */
  private void expectHintsOfIdleReplicas(long flushNanos) {
    Map<Replica<?>, Long> before = new LinkedHashMap<>();
    replicas().forEach(replica -> before.put(replica, replica.node().status().commitIndex()));
    stage.world.sleep(stage.elections(2) + 11 * 7 * flushNanos);
    before.forEach((replica, index) -> {
      if (replica.node().status().commitIndex() == index) {
        replica.expectCommitHint();
      }
    });
  }

  private void settle() {
    long deadline = stage.world.now() + SETTLE_NANOS;
    for (Optional<String> missing = unsettled(); missing.isPresent(); missing = unsettled()) {
      if (stage.world.now() > deadline - SETTLE_NANOS / 2) {
        raiseLogLimits();
      }
      if (stage.world.now() > deadline) {
        groups.forEach(group -> stage.world.trace().note("*", group.toString()));
        throw new PropertyViolation(
            "ApplicationSettles", missing.get() + " after all faults have ended");
      }
      stage.world.sleep(stage.random.nextLong(stage.elections(2)));
    }
    hosts.values().forEach(HostApplication::checkMemory);
  }

  /**
   * Raises the log limit of each leader that is sending a snapshot, as an operator would if snapshots repeat. In some runs, the
   * sessions write faster than the tiny chunks are transferred, so no follower would catch up with a tiny log (decision 71).
   */
  private void raiseLogLimits() {
    replicas()
        .forEach(replica -> {
          if (replica.isOpen() && !replica.node().status().snapshotTransfers().isEmpty()) {
            replica.node().limitLog(1 << 30);
          }
        });
  }

  private Optional<String> unsettled() {
    List<String> missing = new ArrayList<>();
    groups.forEach(group -> group.settle().ifPresent(missing::add));
    hosts.values().forEach(host -> host.unsettled().ifPresent(missing::add));
    return missing.stream().findFirst();
  }
}
