package io.balsa.raft.session;

import io.balsa.raft.comparison.ComparisonState;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.spi.Digests;
import io.balsa.raft.spi.StateMachine;
import java.util.function.ToLongBiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds each command's result and events to the digest by which replicas detect divergence. Confined to the apply thread. */
final class ResultDigest {
  private static final Logger log = LoggerFactory.getLogger(ResultDigest.class);

  /** The digest of every refusal. It omits the reason, because releases may reword it. */
  private static final long REFUSAL = -1;

  final ComparisonState state = new ComparisonState();
  private final StateMachine<?> machine;

  /** The digest of the current command's events; 0 if there are none. */
  private long events;

  private boolean hasWarned;

  ResultDigest(StateMachine<?> machine) {
    this.machine = machine;
  }

  void onEvent(Bytes key, Bytes value) {
    if (state.comparison().isOn()) {
      events =
          Digests.combine(
              events, Digests.combine(Digests.of(key), digest(StateMachine::digestEvent, value)));
    }
  }

  void onResult(Entry command, Bytes result) {
    if (state.comparison().isOn()) {
      add(command, digest(StateMachine::digestResult, result));
    }
  }

  void onRefusal(Entry command) {
    events = 0;
    add(command, REFUSAL);
  }

  /**
   * Adds the end of a session to the digest. Call it even without a {@link SessionListener}, so that the digest stays the same
   * when a release adds a listener.
   */
  void onSessionEnded(Entry cause, long session) {
    add(cause, session);
  }

  /**
   * Calls one of the state machine's digest methods, and returns 0 if it throws. The exception would otherwise stop all replicas,
   * again in each replay.
   */
  private long digest(ToLongBiFunction<StateMachine<?>, Bytes> method, Bytes value) {
    try {
      return method.applyAsLong(machine, value);
    } catch (RuntimeException e) {
      if (!hasWarned) {
        hasWarned = true;
        log.warn(
            "{} can't digest a result or an event; such values aren't compared",
            machine.describeClass(),
            e);
      }
      return 0;
    }
  }

  private void add(Entry entry, long outcome) {
    state.add(entry.index(), Digests.combine(outcome, events));
    events = 0;
  }
}
