package io.balsa.raft.testkit.simulator;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Records the operations of all clients and checks their results. */
final class ClientHistory {
  /*
   * The log defines a total order of all operations: a write has the index of its entry, and a read has the index that
   * was applied when the read was served. The history is linearizable in that order if two conditions hold. Both are
   * checked exactly:
   *
   *   real time   if operation A ended before operation B began, then A comes before B in the order
   *               (reads may share an index);
   *   state       each result equals the result of a single state machine that applies the log from the beginning.
   *
   * In addition, an acknowledged write stays in the log, a rejected write never appears in it, and no write appears
   * twice.
   */

  private record Acknowledged(long number, Object result) {}

  private record Seen(long number, Object value) {}

  /** A state that a node has captured. A run can capture thousands of large states, so only their digests are kept. */
  private record Captured(NodeId node, String kind, Object digest) {}

  /** The highest index that any client has observed so far. */
  private long floor;

  /** The numbers of all proposed commands. Used only for lookups, never iterated. */
  private final Map<Bytes, Long> numbers = new HashMap<>();

  /** Commands that may appear in the log more than once. Used only for lookups, never iterated. */
  private final Set<Bytes> repeatable = new HashSet<>();

  private final TreeMap<Long, Acknowledged> acknowledged = new TreeMap<>();
  private final TreeMap<Long, Bytes> rejected = new TreeMap<>();
  private final TreeMap<Long, List<Seen>> reads = new TreeMap<>();
  private final TreeMap<Long, List<Captured>> captures = new TreeMap<>();

  private int commandBytesMin = Integer.MAX_VALUE;
  private int commandBytesMax;

  /**
   * Returns the highest index that any client has observed. An operation that begins now must observe at least this
   * index.
   */
  long floor() {
    return floor;
  }

  /** Returns whether all commands so far have the same size. */
  boolean hasUniformCommandSize() {
    return commandBytesMin >= commandBytesMax;
  }

  void proposed(long number, Bytes command) {
    commandBytesMin = Math.min(commandBytesMin, command.size());
    commandBytesMax = Math.max(commandBytesMax, command.size());
    if (numbers.putIfAbsent(command, number) != null) {
      throw new IllegalArgumentException(
          "SimWorkload.command returned the same command twice: " + command);
    }
  }

  /**
   * Records that a session proposes or retries a command. The log may contain the command once per attempt.
   *
   * @return the number that the command received at its first attempt
   */
  long attempted(long number, Bytes attempt) {
    repeatable.add(attempt);
    Long before = numbers.putIfAbsent(attempt, number);
    return before == null ? number : before;
  }

  /** @param floorBefore the highest index that any client had observed when the write began */
  void committed(long number, long floorBefore, Outcome.Committed<Object> outcome) {
    long index = outcome.id().index();
    check(
        index > floorBefore,
        "RealTimeOrder",
        "write %d was committed at %s, but began after an operation at %d had ended",
        number,
        outcome.id(),
        floorBefore);
    Acknowledged before =
        acknowledged.putIfAbsent(index, new Acknowledged(number, outcome.result()));
    check(
        before == null,
        "AcknowledgedOnce",
        "writes %s and %d were both acknowledged at %d",
        before,
        number,
        index);
    floor = Math.max(floor, index);
  }

  void rejected(long number, Bytes command) {
    rejected.put(number, command);
  }

  void read(long number, long floorBefore, long appliedIndex, Object value) {
    check(
        appliedIndex >= floorBefore,
        "RealTimeOrder",
        "read %d observed index %d, but began after an operation at %d had ended",
        number,
        appliedIndex,
        floorBefore);
    reads.computeIfAbsent(appliedIndex, index -> new ArrayList<>()).add(new Seen(number, value));
    floor = Math.max(floor, appliedIndex);
  }

  void captured(NodeId node, String kind, long appliedIndex, Object digest) {
    captures
        .computeIfAbsent(appliedIndex, index -> new ArrayList<>())
        .add(new Captured(node, kind, digest));
  }

  /**
   * Replays the committed log on a single state machine, and compares its results and states with all client results
   * and all captured states.
   */
  <S extends StateMachine<?>> void judge(Machines<S> machines, List<Entry> log) {
    SimWorkload<S> subject = machines.workload();
    S reference = machines.create();
    Map<Bytes, Long> indexes = new HashMap<>();
    judgeReads(subject, reference, 0);
    judgeCaptures(subject, reference, 0);
    RefusalCheck<S> refusals = new RefusalCheck<>(machines, log);
    for (Entry entry : log) {
      if (entry.kind() == Entry.Kind.COMMAND) {
        checkOrigin(entry, indexes.putIfAbsent(entry.payload(), entry.index()));
      }
      Object result = EntryResult.apply(reference, entry);
      if (result instanceof EntryResult.Refused) {
        refusals.onRefused(entry, reference);
      }
      judgeWrite(entry, result, reference);
      judgeReads(subject, reference, entry.index());
      judgeCaptures(subject, reference, entry.index());
    }
    check(
        acknowledged.isEmpty() || acknowledged.lastKey() <= log.size(),
        "AcknowledgedStays",
        "a write was acknowledged at %d, but the log ends at %d",
        acknowledged.isEmpty() ? 0 : acknowledged.lastKey(),
        log.size());
    rejected.forEach((number, command) ->
        check(
            !indexes.containsKey(command),
            "RejectedNeverAppears",
            "write %d was rejected, but is committed at %s",
            number,
            indexes.get(command)));
  }

  private void checkOrigin(Entry entry, @Nullable Long before) {
    check(
        before == null || repeatable.contains(entry.payload()),
        "CommittedOnce",
        "%s was already committed at index %s",
        entry,
        before);
    check(numbers.containsKey(entry.payload()), "Origin", "no client proposed %s", entry);
  }

  private void judgeWrite(Entry entry, Object result, StateMachine<?> reference) {
    Acknowledged ack = acknowledged.get(entry.index());
    if (ack == null) {
      return;
    }
    check(
        Long.valueOf(ack.number()).equals(numbers.get(entry.payload())),
        "AcknowledgedStays",
        "write %d was acknowledged at %d, but the entry at this index is %s",
        ack.number(),
        entry.index(),
        entry);
    if (!ack.result().equals(result)) {
      String returned = EntryResult.describe(reference, entry.payload(), ack.result());
      String expected = EntryResult.describe(reference, entry.payload(), result);
      boolean isVisible = !returned.equals(expected);
      throw new PropertyViolation(
          "StateMatchesReplay",
          "the command %s at %s returned %s, but returns %s when another replica applies the same log"
              .formatted(
                  reference.describeCommand(entry.payload()),
                  entry.id(),
                  isVisible ? returned : ack.result(),
                  isVisible ? expected : result));
    }
  }

  private <S extends StateMachine<?>> void judgeReads(
      SimWorkload<S> subject, S reference, long index) {
    for (Seen seen : reads.getOrDefault(index, List.of())) {
      Object value = subject.observe(reference, seen.number());
      check(
          value.equals(seen.value()),
          "StateMatchesReplay",
          "read %d at %d returned %s, but a replay returns %s",
          seen.number(),
          index,
          seen.value(),
          value);
    }
  }

  private <S extends StateMachine<?>> void judgeCaptures(
      SimWorkload<S> subject, S reference, long index) {
    List<Captured> all = captures.get(index);
    if (all == null) {
      return;
    }
    Object digest = subject.digest(reference);
    for (Captured captured : all) {
      check(
          captured.digest().equals(digest),
          "StateMatchesReplay",
          "the %s of %s at index %d differs from the state of a replica with the same commands",
          captured.kind(),
          captured.node(),
          index);
    }
  }

  private static void check(
      boolean condition, String property, String format, @Nullable Object... args) {
    if (!condition) {
      throw new PropertyViolation(property, String.format(Locale.ROOT, format, args));
    }
  }
}
