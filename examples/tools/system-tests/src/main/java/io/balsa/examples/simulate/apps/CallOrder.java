package io.balsa.examples.simulate.apps;

import io.balsa.raft.session.SessionException;
import io.balsa.raft.testkit.SimClient;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** The oracle for order. It compares what clients have called and were told with the effects in one group. */
final class CallOrder {
  private final Map<String, Sent> calls = new LinkedHashMap<>();

  /** The highest position that a client has received. */
  private long acknowledged;

  private record Sent(
      SimClient caller, long acknowledgedBefore, CompletableFuture<Long> position) {}

  /** @param command sends a command with a unique label, and returns the position of its effect, from 1 */
  void call(SimClient caller, Function<String, CompletableFuture<Long>> command) {
    String label = caller.name() + "#" + calls.size();
    long before = acknowledged;
    CompletableFuture<Long> position = command.apply(label);
    calls.put(label, new Sent(caller, before, position));
    var unused = position.thenAccept(value -> acknowledged = Math.max(acknowledged, value));
  }

  int size() {
    return calls.size();
  }

  void checkAnswered() {
    calls.forEach(
        (label, call) ->
            Oracle.check(
                call.position().isDone() || !call.caller().isAlive(),
                "Termination",
                "%s has no outcome",
                label));
  }

  /** @param effects the labels in the order of their effects. Other texts stand for other changes */
  void check(List<String> effects) {
    Map<SimClient, Long> latest = new HashMap<>();
    calls.forEach(
        (label, call) -> {
          long position = effects.indexOf(label) + 1L;
          Oracle.check(
              position == effects.lastIndexOf(label) + 1L,
              "ExactlyOnce",
              "%s has taken effect twice",
              label);
          long told =
              call.position()
                  .exceptionally(failure -> mayBeApplied(failure) ? position : 0)
                  .getNow(position);
          Oracle.check(
              told == position,
              "ExactlyOnce",
              "%s has the position %d, but its caller was told %d (0 is none)",
              label,
              position,
              told);
          if (position > 0) {
            long earlier =
                Math.max(call.acknowledgedBefore(), latest.getOrDefault(call.caller(), 0L));
            Oracle.check(
                position > earlier,
                "CallOrder",
                "%s has the position %d, but an earlier call has %d",
                label,
                position,
                earlier);
            latest.put(call.caller(), position);
          }
        });
  }

  private static boolean mayBeApplied(Throwable failure) {
    if ((failure instanceof CompletionException ? failure.getCause() : failure)
        instanceof SessionException ended) {
      return ended.mayBeApplied();
    }
    throw new CompletionException(failure);
  }
}
