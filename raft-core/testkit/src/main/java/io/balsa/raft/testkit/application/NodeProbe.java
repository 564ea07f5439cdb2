package io.balsa.raft.testkit.application;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.RaftMetrics;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Makes the calls that don't depend on the state machine: local reads, reads of the log, snapshots and listeners. */
final class NodeProbe {
  private final Stage stage;
  private final SimProcess process;
  private final RaftNode<?> node;
  private final ReplicaState state;
  private final String name;
  private final Calls calls;

  /**
   * The pending reads of the log. They are tracked separately, because they complete on the listeners' threads, for which {@code
   * close} doesn't wait.
   */
  private final Calls logReads;

  private long logReadFrom;
  private Listener listener = new Listener();

  NodeProbe(Stage stage, SimProcess process, RaftNode<?> node, ReplicaState state) {
    this.stage = stage;
    this.process = process;
    this.node = node;
    this.state = state;
    this.name = process + "/" + node.status().group();
    this.calls = new Calls(stage, process, name);
    this.logReads = new Calls(stage, process, name);
    node.addListener(listener);
    if (stage.oneIn(2)) {
      node.setMetrics(new Metrics());
    }
    readLocally();
  }

  Calls calls() {
    return calls;
  }

  boolean isStopped() {
    return node.stopped().isDone();
  }

  void act() {
    switch (stage.random.nextInt(12)) {
      case 0 -> takeSnapshot();
      case 1 -> replaceListener();
      case 2, 3, 4, 5 -> readLog();
      default -> readLocally();
    }
  }

  void readLocally() {
    Supplier<Boolean> query =
        () -> {
          long index = state.appliedIndex();
          if (process.isAlive()) {
            stage.check(
                index >= state.appliedIndexMax(),
                "LocalReadsMonotonic",
                "%s shows index %d after it had applied %d",
                name,
                index,
                state.appliedIndexMax());
            stage.check(
                index == node.status().appliedIndex(),
                "QuerySeesAppliedIndex",
                "%s shows index %d, but reports another one",
                name,
                index);
          }
          return true;
        };
    calls.addRead("a local query", node.query(ReadMode.LOCAL, query), done -> {});
  }

  private void takeSnapshot() {
    long applied = node.status().appliedIndex();
    calls.add(
        "takeSnapshot",
        node.takeSnapshot(),
        StorageException.class,
        index ->
            stage.check(
                index >= applied,
                "SnapshotOnRequest",
                "%s had applied %d, but its snapshot ends at %d",
                name,
                applied,
                index));
    if (stage.oneIn(2)) {
      stage.world.after(stage.random.nextLong(20 * World.MILLI), this::takeSnapshot);
    }
  }

  private void readLog() {
    if (logReads.unsettled().isPresent()) {
      return;
    }
    long from =
        Math.max(1, state.appliedIndex() + 2 - stage.random.nextInt(stage.oneIn(2) ? 3 : 30));
    logReadFrom = from;
    // The read may fail if the entry is compacted, or if the disk fails.
    logReads.add(
        "readLog",
        node.readLog(from),
        RaftException.class,
        batch ->
            stage.check(
                batch.nextIndex() > from
                    && batch.nextIndex() <= state.appliedIndexMax() + 1
                    && batch.commands().equals(state.commands(from, batch.nextIndex())),
                "LogReadsApplied",
                "%s has applied %d, and returns from %d: %s",
                name,
                state.appliedIndexMax(),
                from,
                batch));
  }

  private void replaceListener() {
    node.removeListener(listener);
    listener = new Listener();
    node.addListener(listener);
  }

  /** Called when {@code close} has returned. */
  void checkClosed() {
    Optional<String> open = calls.unsettled();
    stage.check(
        open.isEmpty(), "CallsComplete", "%s, although the node was closed", open.orElse(""));
  }

  /** Describes a pending call, or a change that the node hasn't reported to its listener. Returns empty if there is none. */
  Optional<String> unsettled() {
    if (!isStopped() && !listener.knows(node.status())) {
      return Optional.of("the listener of " + name + " has missed a change");
    }
    return calls
        .unsettled()
        .or(() ->
            logReads
                .unsettled()
                .filter(read -> isStopped() || logReadFrom <= state.appliedIndex()));
  }

  private final class Listener implements Consumer<NodeStatus> {
    private @Nullable NodeStatus last;

    @Override
    public void accept(NodeStatus status) {
      stage.check(this == listener, "Listeners", "%s calls a removed listener", name);
      stage.check(
          last == null || last.term() <= status.term(),
          "Listeners",
          "%s reports %s after %s",
          name,
          status,
          last);
      last = status;
      if (stage.oneIn(50)) {
        throw new InjectedException();
      }
    }

    boolean knows(NodeStatus now) {
      return last != null
          && last.term() == now.term()
          && last.role() == now.role()
          && last.leader().equals(now.leader())
          && last.participation() == now.participation()
          && last.membershipId().equals(now.membershipId())
          && last.committedMembership().equals(now.committedMembership());
    }
  }

  private final class Metrics implements RaftMetrics {
    private long lastTerm;

    @Override
    public String toString() {
      return "the metrics of " + name;
    }

    @Override
    public void onLeaderChange(long term, NodeId leader) {
      stage.check(
          term > lastTerm, "Listeners", "%s counts the leader of term %d again", name, term);
      lastTerm = term;
      if (stage.oneIn(20)) {
        throw new InjectedException();
      }
    }
  }
}
