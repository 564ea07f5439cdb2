package io.balsa.raft.testkit.checker;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides linearizability by trying every order of a few operations. It shares no code with the checker. */
final class BruteForce {
  /** The most operations in a history that this class can check. They have up to a few million orders. */
  private static final int OPERATIONS_MAX = 9;

  /**
   * @param until the number of the completion event, or {@code Integer.MAX_VALUE} if there is none
   * @param told the result that the client received, if any
   */
  private record Call(
      String f,
      @Nullable Object asked,
      int from,
      int until,
      boolean answered,
      @Nullable Object told) {}

  private final SequentialModel model;
  private final List<Call> calls;

  private BruteForce(SequentialModel model, List<Call> calls) {
    if (calls.size() > OPERATIONS_MAX) {
      throw new IllegalArgumentException("too many to try all orders: " + calls.size());
    }
    this.model = model;
    this.calls = calls;
  }

  /** Returns whether some order of the operations explains all results. */
  static boolean explains(SequentialModel model, List<Event> history) {
    return explains(model, history, Set.of());
  }

  /**
   * Returns whether some order of the operations explains all results that aren't ignored.
   *
   * @param forgotten the numbers of the calls whose results are ignored
   */
  static boolean explains(SequentialModel model, List<Event> history, Set<Integer> forgotten) {
    List<Call> calls = calls(history, forgotten);
    return new BruteForce(model, calls).hasValidOrder(model.initial(), new HashSet<>());
  }

  /** Returns the number of events in the smallest prefix that no order explains. */
  static OptionalInt smallestPrefix(SequentialModel model, List<Event> history) {
    for (int events = 1; events <= history.size(); events++) {
      if (!explains(model, history.subList(0, events))) {
        return OptionalInt.of(events);
      }
    }
    return OptionalInt.empty();
  }

  private static List<Call> calls(List<Event> history, Set<Integer> forgotten) {
    List<Call> calls = new ArrayList<>();
    Map<Long, Integer> open = new HashMap<>();
    Set<Integer> failed = new HashSet<>();
    for (int i = 0; i < history.size(); i++) {
      Event event = history.get(i);
      if (event.type() == Event.Type.INVOKE) {
        open.put(event.process(), calls.size());
        calls.add(new Call(event.f(), event.value(), i, Integer.MAX_VALUE, false, null));
      } else {
        int number = Objects.requireNonNull(open.get(event.process()));
        Call call = calls.get(number);
        boolean answered = event.type() == Event.Type.OK && !event.f().equals("cas-info");
        if (forgotten.contains(number)) {
          continue;
        }
        if (event.type() == Event.Type.FAIL) {
          failed.add(number);
        } else if (answered) {
          calls.set(number, new Call(event.f(), call.asked(), call.from(), i, true, event.value()));
        } else if (event.f().equals("cas-info")) {
          calls.set(
              number,
              new Call(event.f(), call.asked(), call.from(), Integer.MAX_VALUE, false, null));
        }
      }
    }
    List<Call> left = new ArrayList<>();
    for (int i = 0; i < calls.size(); i++) {
      if (!failed.contains(i)) {
        left.add(calls.get(i));
      }
    }
    return left;
  }

  private boolean hasValidOrder(@Nullable Object state, Set<Integer> ordered) {
    boolean allAnswered = true;
    for (int i = 0; i < calls.size(); i++) {
      allAnswered &= ordered.contains(i) || !calls.get(i).answered();
    }
    if (allAnswered) {
      return true;
    }
    for (int i = 0; i < calls.size(); i++) {
      if (!ordered.contains(i) && canBeNext(i, ordered)) {
        Call call = calls.get(i);
        SequentialModel.Result result = model.apply(state, call.f(), call.asked());
        if (!call.answered() || model.agrees(call.f(), call.told(), result.answer())) {
          ordered.add(i);
          boolean found = hasValidOrder(result.state(), ordered);
          ordered.remove(i);
          if (found) {
            return true;
          }
        }
      }
    }
    return false;
  }

  /** Returns whether no other remaining call completed before this one started. */
  private boolean canBeNext(int call, Set<Integer> ordered) {
    for (int i = 0; i < calls.size(); i++) {
      if (!ordered.contains(i) && calls.get(i).until() < calls.get(call).from()) {
        return false;
      }
    }
    return true;
  }
}
