package io.balsa.raft.testkit.application;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/** The commands that the replicas of one {@link Ledger} have applied, and what their clients were told. */
final class LedgerHistory {
  /** A command and the state after it. */
  private record Step(Entry command, long hash) {}

  private final Stage stage;
  private final TreeMap<Long, Step> steps = new TreeMap<>();

  /** The commands that were proposed, but neither applied nor rejected. Never iterated. */
  private final Set<Bytes> undecided = new HashSet<>();

  private long lastNumber;

  /** The highest index that any client has seen. */
  private long floor;

  LedgerHistory(Stage stage) {
    this.stage = stage;
  }

  long floor() {
    return floor;
  }

  /** Returns a unique command of at least eight bytes. */
  Bytes newCommand(int size) {
    Bytes command = Bytes.wrap(ByteBuffer.allocate(size).putLong(++lastNumber).array());
    undecided.add(command);
    return command;
  }

  void onApplied(Replica<?> replica, Entry command, long hash) {
    Step step = new Step(command, hash);
    Step known = steps.putIfAbsent(command.index(), step);
    if (known == null) {
      stage.check(
          undecided.remove(command.payload()),
          "RejectedNeverAppears",
          "%s applies %s, which was rejected or applied before",
          replica,
          command);
    } else {
      stage.check(
          known.equals(step),
          "StateMachineSafety",
          "%s has %s, but another replica has %s",
          replica,
          step,
          known);
    }
  }

  void checkState(Replica<?> replica, long index, long hash) {
    var last = steps.floorEntry(index);
    stage.check(
        hash == (last == null ? 0 : last.getValue().hash()),
        "StateMatchesReplay",
        "%s has a wrong state at index %d",
        replica,
        index);
  }

  void onOutcome(Replica<?> replica, Bytes command, long floorBefore, Outcome<Long> outcome) {
    if (outcome instanceof Outcome.Committed<Long> committed) {
      Step step = steps.get(committed.id().index());
      stage.check(
          step != null
              && step.command().id().equals(committed.id())
              && step.command().payload().equals(command)
              && step.hash() == committed.result(),
          "AcknowledgedStays",
          "%s reports %s, but has applied %s",
          replica,
          committed,
          step);
      onSeen(replica, floorBefore + 1, committed.id().index());
    } else if (!(outcome instanceof Outcome.Unknown)) {
      stage.check(
          undecided.remove(command),
          "RejectedNeverAppears",
          "%s reports %s for an applied command",
          replica,
          outcome);
    }
  }

  void onSeen(Replica<?> replica, long indexMin, long index) {
    stage.check(
        index >= indexMin,
        "RealTimeOrder",
        "%s shows index %d instead of at least %d",
        replica,
        index,
        indexMin);
    floor = Math.max(floor, index);
  }

  List<Entry> commands(long fromIndex, long toIndex) {
    return steps.subMap(fromIndex, toIndex).values().stream().map(Step::command).toList();
  }
}
