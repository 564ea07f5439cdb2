package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.StateMachine;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/** Describes states in failure messages. Long descriptions are reduced to the part that differs. */
final class StateText {
  private StateText() {}

  /** Describes each state so that the difference between the first two is visible. */
  static List<String> of(List<StateMachine<?>> states) {
    Function<StateMachine<?>, String> describe = StateMachine::describeState;
    if (describe.apply(states.get(0)).equals(describe.apply(states.get(1)))) {
      describe = StateText::snapshot; // also if the state machine has no descriptions
    }
    return StateExcerpt.of(states.stream().map(describe).toList());
  }

  /** Describes the states before and after a command, which can be equal. */
  static List<String> ofSteps(StateMachine<?> before, StateMachine<?> after) {
    String text = before.describeState();
    String next = after.describeState();
    if (text.isEmpty() && next.isEmpty()) {
      return of(List.of(before, after));
    }
    return StateExcerpt.of(List.of(text, next));
  }

  private static String snapshot(StateMachine<?> state) {
    byte[] snapshot = States.capture(state);
    for (byte b : snapshot) {
      if (b < ' ' || b == 127) {
        return "0x" + HexFormat.of().formatHex(snapshot);
      }
    }
    return '"' + new String(snapshot, StandardCharsets.US_ASCII) + '"';
  }
}
