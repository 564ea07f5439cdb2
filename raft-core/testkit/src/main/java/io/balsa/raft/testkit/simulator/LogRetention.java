package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.Ready;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that a leader doesn't compact entries that a follower still needs while it catches up after a snapshot (S7 in
 * docs/internals/traps.md). Covers only compactions that the follower's own progress triggers. Clients notice such a mistake only
 * if it repeats for the rest of a run.
 */
final class LogRetention {
  /** The followers that needed a snapshot, and haven't acknowledged all compactable entries since. */
  private final Set<NodeId> restoring = new TreeSet<>();

  private long compactableThrough;

  /**
   * The number of inputs in this iteration of the event loop. The check needs exactly one: with several, a full log or a
   * follower's silence may explain a compaction.
   */
  private int inputs;

  void onInput(Input input) {
    inputs++;
    if (input instanceof Input.SnapshotTaken taken) {
      compactableThrough = Math.max(compactableThrough, taken.compactThrough());
    } else if (input instanceof Input.Received received
        && received.message() instanceof Message.AppendAccepted accepted
        && accepted.matchIndex() >= compactableThrough) {
      restoring.remove(received.from());
    }
  }

  void onReady(CoreStatus before, CoreStatus after, Ready ready) {
    if (before.term() != after.term() || !before.membership().equals(after.membership())) {
      restoring.clear();
    }
    for (NodeId peer : restoring) {
      boolean hasAdvanced =
          after.matchIndex().getOrDefault(peer, 0L) > before.matchIndex().getOrDefault(peer, 0L);
      if (inputs == 1 && hasAdvanced && ready.compact().isPresent()) {
        throw new PropertyViolation("LogRetention", after.self() + " compacts ahead of " + peer);
      }
    }
    ready.sends().stream()
        .filter(Send.SendSnapshot.class::isInstance)
        .forEach(send -> restoring.add(send.to()));
    inputs = 0;
  }
}
