package io.balsa.raft.testkit.checker;

import io.balsa.raft.model.MayGrow;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** The checker's result for a history. */
public sealed interface Verdict {
  /** Returns {@code "valid"}, {@code "invalid"} or {@code "unknown"}. */
  String word();

  default boolean isValid() {
    return this instanceof Valid;
  }

  /** The history is linearizable: there is a valid order of its operations that explains all results. */
  record Valid() implements Verdict {
    @Override
    public String word() {
      return "valid";
    }
  }

  /**
   * The history isn't linearizable: no valid order of its operations explains all results.
   *
   * @param key the first key with an invalid history, if keys were checked separately
   * @param prefixEvents the length of the shortest prefix that was found to be invalid, counted in events of all keys
   * @param isSmallest whether the prefix is known to be the shortest invalid one; false if there was no time to check
   * @param conflict the ids of operations whose results contradict each other, regardless of the results of all other
   *     operations
   * @param isConflictSmallest whether no subset of {@code conflict} also conflicts; false if there was no time to check
   * @param unexplained the id of the operation that completes in the last event of the prefix, if that event is a
   *     completion
   * @param longest the longest valid order and the reasons why no operation can follow it
   * @param operations all operations of the prefix for this key, ordered by their calls
   */
  @MayGrow
  record Invalid(
      Optional<String> key,
      int prefixEvents,
      boolean isSmallest,
      List<Integer> conflict,
      boolean isConflictSmallest,
      OptionalInt unexplained,
      Longest longest,
      List<Operation> operations)
      implements Verdict {
    @Override
    public String word() {
      return "invalid";
    }

    /** Returns the operation with this id. */
    public Operation operation(int id) {
      return operations.get(id);
    }

    /** Returns a short explanation. */
    @Override
    public String toString() {
      return Explanation.of(this);
    }
  }

  /**
   * The search exceeded a limit.
   *
   * @param reason {@code "time"} or {@code "memory"}
   */
  record Unknown(String reason) implements Verdict {
    @Override
    public String word() {
      return "unknown";
    }
  }

  /**
   * The longest valid order that was found.
   *
   * @param order the ids of the last operations in this order
   * @param state the state after the last operation, as text
   * @param refusals the operations that could come next in real time, each with the reason why the model rules it out
   */
  record Longest(List<Integer> order, String state, List<Refusal> refusals) {}

  /**
   * @param id the operation's id
   * @param reason an explanation as text
   */
  record Refusal(int id, String reason) {}

  /**
   * An operation of the prefix.
   *
   * @param id the operation's position in the order of calls, starting at 0
   * @param process the process that called the operation
   * @param text the operation and its result, such as {@code "read 1"}
   * @param state the outcome at the end of the prefix
   * @param callEvent the event number of the call, starting at 0
   * @param returnEvent the event number of the completion, if the prefix contains it
   * @param callLine the line of the call in the file
   * @param returnLine the line of the completion in the file, if the prefix contains it
   */
  @MayGrow
  record Operation(
      int id,
      String process,
      String text,
      State state,
      int callEvent,
      OptionalInt returnEvent,
      int callLine,
      OptionalInt returnLine) {
    /** The outcome of an operation. */
    public enum State {
      /** The operation took effect. */
      OK,
      /** The operation didn't take effect. */
      FAIL,
      /** The operation may have taken effect. */
      INFO
    }
  }
}
