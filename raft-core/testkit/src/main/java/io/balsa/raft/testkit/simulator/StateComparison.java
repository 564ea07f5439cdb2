package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.CommittedLog;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the first difference between the state of a node and that of another replica with the same commands. The other
 * replica is a state machine that applies the committed log without any fault. Captures the state of each node after each
 * entry, which is slow, so only {@link SimulatorSeeds#explain} uses this class.
 */
final class StateComparison<S extends StateMachine<?>> {
  /** The name of the property that the first difference violates. */
  static final String PROPERTY = "EqualStates";

  // The likely causes that a failure report suggests. They name both save and load (replicated
  // objects) and capture and restore (other state machines).

  private static final String COMMAND_MISTAKE =
      "the command depends on more than the replicated state, such as the clock, random numbers or"
          + " identity hash codes";
  private static final String READ_MISTAKE = "a query or a snapshot changes the state";
  private static final String SNAPSHOT_MISTAKE =
      "save or capture omits a part of the state, or load or restore creates another kind or order"
          + " of collection";
  private static final String COPY_MISTAKE =
      "save or capture doesn't copy all collections and mutable objects of the state. The snapshot"
          + " is written later, so it contains the changes of further commands";
  private static final String RECOVERY_MISTAKE =
      "apply, flush or restore doesn't store the whole state and the id of the entry"
          + " in one atomic write";
  private static final String DIGEST_MISTAKE =
      "the initial state isn't deterministic, or equal states have different snapshots. In the"
          + " second case, override SimWorkload.digest";
  private static final String RESET_MISTAKE =
      "load or restore doesn't set or clear all fields, so a part of the previous state remains";

  /**
   * How often the log is replayed at most to explain a difference. A state machine that isn't deterministic can reach the same
   * wrong state several times in a row.
   */
  private static final int REPLAYS_MAX = 10;

  private final Machines<S> machines;
  private final CommittedLog log;

  /** The reference replica, which applies the committed log without any fault. */
  private final S other;

  /** The digest of the reference replica's state at each index, from 0 on. */
  private final List<Object> digests = new ArrayList<>();

  /** The last snapshot that each running node has restored. */
  private final Map<NodeId, SnapshotMeta> restored = new TreeMap<>();

  StateComparison(Machines<S> machines, CommittedLog log) {
    this.machines = machines;
    this.log = log;
    this.other = machines.create();
    digests.add(machines.digest(other));
  }

  private boolean isEqual(S state, long index) {
    boolean isEqual = machines.digest(state).equals(digestAt(index));
    if (!isEqual && !machines.digest(machines.create()).equals(digestAt(0))) {
      throw violation("two new state machines have different digests", DIGEST_MISTAKE, List.of());
    }
    return isEqual;
  }

  private Object digestAt(long index) {
    while (digests.size() <= index) {
      var _ = EntryResult.apply(other, log.entry(digests.size()));
      digests.add(machines.digest(other));
    }
    return digests.get(Math.toIntExact(index));
  }

  /** Called when a node starts with an empty state machine. */
  void onStarted(NodeId node) {
    restored.remove(node);
  }

  /** Called after a durable state machine has recovered its state. */
  void onRecovered(NodeId node, EntryId lastApplied, S state) {
    if (!isEqual(state, lastApplied.index())) {
      throw violation(
          "after a crash, lastApplied of "
              + node
              + " returns "
              + lastApplied
              + ", but the state is a different one",
          RECOVERY_MISTAKE,
          describe(node, state, lastApplied.index()));
    }
  }

  /** Called after a node has applied an entry. */
  void onApplied(NodeId node, Entry entry, S state) {
    if (isEqual(state, entry.index())) {
      return;
    }
    S before = replay(entry.index() - 1);
    List<String> texts = describe(state, entry.index(), List.of(before));
    String summary =
        node + " and another replica have different states, for the first time after " + entry.id();
    List<String> details =
        List.of(
            "command " + entry.id(),
            FailureReport.describe(entry, before),
            "state before",
            texts.get(2),
            "state of " + node,
            texts.get(0),
            "other replica",
            texts.get(1));
    SnapshotMeta snapshot = restored.get(node);
    throw snapshot != null && isReproducedBy(snapshot, entry.index(), state)
        ? violation(
            summary + ", because " + node + " restored the snapshot of entry " + snapshot.last(),
            SNAPSHOT_MISTAKE,
            details)
        : violation(summary, COMMAND_MISTAKE, details);
  }

  /** Called before a node applies further entries. */
  void onResumed(NodeId node, EntryId applied, S state) {
    if (!isEqual(state, applied.index())) {
      throw violation(
          "the state of " + node + " has changed after " + applied + " without a command",
          READ_MISTAKE,
          describe(node, state, applied.index()));
    }
  }

  /** Called after a node has written a snapshot of a state that was correct when it was captured. */
  void onWritten(NodeId node, SnapshotMeta snapshot, byte[] written) {
    if (States.checksum(written).equals(digestAt(snapshot.index()))) {
      return;
    }
    S content = machines.create();
    States.restore(content, snapshot, written);
    List<String> texts = describe(content, snapshot.index(), List.of());
    throw violation(
        node + " wrote a snapshot of entry " + snapshot.last() + " that contains another state",
        COPY_MISTAKE,
        List.of("snapshot", texts.get(0), "correct state", texts.get(1)));
  }

  /** Called after a node has restored a snapshot. */
  void onRestored(NodeId node, SnapshotMeta snapshot, S state) {
    restored.put(node, snapshot);
    if (!isEqual(state, snapshot.index())) {
      throw violation(
          node
              + " restored the snapshot of entry "
              + snapshot.last()
              + ", but has a different state",
          isReproducedBy(snapshot, snapshot.index(), state) ? SNAPSHOT_MISTAKE : RESET_MISTAKE,
          describe(node, state, snapshot.index()));
    }
  }

  /**
   * Returns whether other replicas reach the same state if and only if they restore a snapshot of the same entry. The snapshot
   * is then the reason for a difference, and not a command that isn't deterministic.
   */
  private boolean isReproducedBy(SnapshotMeta snapshot, long throughIndex, S state) {
    Object actual = machines.digest(state);
    for (int i = 0; i < REPLAYS_MAX; i++) {
      S replica = machines.create();
      States.restore(replica, snapshot, States.capture(replay(snapshot.index())));
      apply(replica, snapshot.index() + 1, throughIndex);
      if (!machines.digest(replica).equals(actual)
          || machines.digest(replay(throughIndex)).equals(actual)) {
        return false;
      }
    }
    return true;
  }

  private List<String> describe(NodeId node, S state, long index) {
    List<String> texts = describe(state, index, List.of());
    return List.of("state of " + node, texts.get(0), "other replica", texts.get(1));
  }

  /** Describes the state, the correct state after the entry at {@code index}, and further states. */
  private List<String> describe(S state, long index, List<S> more) {
    Object actual = machines.digest(state);
    S correct = replay(index);
    for (int i = 1; i < REPLAYS_MAX && machines.digest(correct).equals(actual); i++) {
      correct = replay(index);
    }
    List<S> states = new ArrayList<>(List.of(state, correct));
    states.addAll(more);
    if (!machines.comparesBytes() && state.describeState().isEmpty()) {
      return StateExcerpt.of(
          states.stream().map(each -> machines.digest(each).toString()).toList());
    }
    return StateText.of(List.copyOf(states));
  }

  private S replay(long throughIndex) {
    S replica = machines.create();
    apply(replica, 1, throughIndex);
    return replica;
  }

  private void apply(S replica, long fromIndex, long throughIndex) {
    for (long index = fromIndex; index <= throughIndex; index++) {
      var _ = EntryResult.apply(replica, log.entry(index));
    }
  }

  /** @param details alternating names and values, one line each */
  private static PropertyViolation violation(String summary, String reason, List<String> details) {
    StringBuilder message =
        new StringBuilder(summary + FailureReport.line("probable reason", reason));
    for (int i = 0; i < details.size(); i += 2) {
      message.append(FailureReport.line(details.get(i), details.get(i + 1)));
    }
    return new PropertyViolation(PROPERTY, message.toString());
  }
}
