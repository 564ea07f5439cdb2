package io.balsa.examples.simulate.apps;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.testkit.SimClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the order of commands in one group: compares the clients' calls and responses with the sequence of effects in the
 * group's state.
 */
final class CallOrder {
  private final Map<String, Sent> calls = new LinkedHashMap<>();

  private final List<Probe> probes = new ArrayList<>();

  /** The highest position in the sequence of effects that any client has received in a response. */
  private long acknowledged;

  private record Sent(
      SimClient caller, long acknowledgedBefore, CompletableFuture<Long> position) {}

  /** A call that must succeed when the faults have ended. */
  private static final class Probe {
    final SimClient caller;
    final Supplier<CompletableFuture<Long>> call;
    @Nullable CompletableFuture<Long> attempt;

    Probe(SimClient caller, Supplier<CompletableFuture<Long>> call) {
      this.caller = caller;
      this.call = call;
    }

    /**
     * Returns whether the call has succeeded. Starts it if necessary, and repeats it after a failure, because the faults may have
     * ended the caller's session.
     */
    boolean hasSucceeded() {
      if (attempt == null || attempt.isCompletedExceptionally()) {
        attempt = call.get();
        return false;
      }
      return attempt.isDone();
    }
  }

  /** @param command sends a command with a unique label that starts with the text, and returns the position of its effect, from 1 */
  @CanIgnoreReturnValue
  CompletableFuture<Long> call(
      SimClient caller, String text, Function<String, CompletableFuture<Long>> command) {
    String label = text + caller.name() + "#" + calls.size();
    long before = acknowledged;
    CompletableFuture<Long> position = command.apply(label);
    calls.put(label, new Sent(caller, before, position));
    var _ = position.thenAccept(this::acknowledge);
    return position;
  }

  /** Like {@link #call}, but defers the call until {@link #checkServed} runs after the faults. */
  void callAtTheEnd(
      SimClient caller, String text, Function<String, CompletableFuture<Long>> command) {
    probes.add(new Probe(caller, () -> call(caller, text, command)));
  }

  void acknowledge(long position) {
    acknowledged = Math.max(acknowledged, position);
  }

  long acknowledged() {
    return acknowledged;
  }

  int size() {
    return calls.size();
  }

  /**
   * Checks that each surviving client completes one more call after the faults. Throws until then, so call it repeatedly. Without
   * this check, a client whose calls all fail would pass.
   */
  void checkServed() {
    probes.removeIf(probe -> !probe.caller.isAlive());
    Oracle.check(!probes.isEmpty(), "Serves", "no caller is alive");
    List<String> waiting =
        probes.stream()
            .filter(probe -> !probe.hasSucceeded())
            .map(probe -> probe.caller.name())
            .toList();
    Oracle.check(waiting.isEmpty(), "Serves", "no call of %s succeeds after the faults", waiting);
    checkAnswered();
  }

  void checkAnswered() {
    calls.forEach((label, call) ->
        Oracle.check(
            call.position().isDone() || !call.caller().isAlive(),
            "Termination",
            "%s has no outcome",
            label));
  }

  /** @param effects the labels in the order of their effects. Other texts stand for other changes */
  void check(List<String> effects) {
    check(effects, (label, earlier) -> false);
  }

  /** @param mayRefuse tells whether the application refuses a command in any state from a position on */
  void check(List<String> effects, BiPredicate<String, Long> mayRefuse) {
    Map<SimClient, Long> latest = new HashMap<>();
    calls.forEach((label, call) -> {
      long position = effects.indexOf(label) + 1L;
      Oracle.check(
          position == effects.lastIndexOf(label) + 1L,
          "ExactlyOnce",
          "%s has taken effect twice",
          label);
      long told =
          call.position()
              .exceptionally(failure -> unwrap(failure).mayBeApplied() ? position : 0)
              .getNow(position);
      Oracle.check(
          told == position,
          "ExactlyOnce",
          "%s has the position %d, but its caller was told %d (0 is none)",
          label,
          position,
          told);
      long earlier = Math.max(call.acknowledgedBefore(), latest.getOrDefault(call.caller(), 0L));
      Oracle.check(
          !isRefused(call) || mayRefuse.test(label, earlier),
          "Serves",
          "%s was refused without a reason",
          label);
      if (position > 0) {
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

  private static boolean isRefused(Sent call) {
    return call.position()
        .handle((position, failure) ->
            failure != null && unwrap(failure).reason() == SessionException.Reason.REFUSED)
        .getNow(false);
  }

  private static SessionException unwrap(Throwable failure) {
    if ((failure instanceof CompletionException ? failure.getCause() : failure)
        instanceof SessionException ended) {
      return ended;
    }
    throw new CompletionException(failure);
  }
}
