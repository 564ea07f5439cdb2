package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks that refused commands have no effect: a replay without them must result in the same state. This second replay
 * starts only when a command is refused, so workloads without refusals run at full speed.
 */
final class RefusalCheck<S extends StateMachine<?>> {
  private final Machines<S> machines;
  private final List<Entry> log;
  private final Set<EntryId> refused = new HashSet<>();

  /** A state machine that never receives a refused command. */
  private @Nullable S other;

  /** The number of entries that {@code other} has applied. */
  private int replayed;

  RefusalCheck(Machines<S> machines, List<Entry> log) {
    this.machines = machines;
    this.log = log;
  }

  /**
   * Called after the state machine {@code reference} has refused a command. The calls must follow the order of the log.
   */
  void onRefused(Entry entry, S reference) {
    refused.add(entry.id());
    S replay = other == null ? machines.create() : other;
    other = replay;
    Entry last;
    do {
      last = log.get(replayed++);
      var _ = EntryResult.apply(replay, refused.contains(last.id()) ? Entry.noop(last.id()) : last);
    } while (!last.id().equals(entry.id()));
    if (!machines.digest(replay).equals(machines.digest(reference))) {
      List<String> texts = StateText.of(List.of(reference, replay));
      throw new PropertyViolation(
          "RefusalHasNoEffect",
          "the state machine has refused the command "
              + reference.describeCommand(entry.payload())
              + " at "
              + entry.id()
              + ", but has changed its state: "
              + texts.get(0)
              + " instead of "
              + texts.get(1));
    }
  }
}
