package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import io.balsa.raft.model.MayGrow;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The settings of a run apart from its seed. Immutable.
 *
 * @param scope the limits on the run's duration, faults and clients
 * @param wires creates the transport's codec for each run; half of the seeds send their messages through it
 * @param listener receives the operations of all clients and their results
 * @param textHash whether the run's hash includes the text of each event in addition to its numbers. Including the text
 *     makes the run slower
 * @param comparesStates whether the run ends as soon as the states of two replicas differ; see {@link StateComparison}
 */
@MayGrow
public record SimOptions<S extends StateMachine<?>>(
    SimWorkload<S> subject,
    RunScope scope,
    @Internal Optional<Supplier<WireCodec>> wires,
    @Internal Optional<ClientListener> listener,
    boolean textHash,
    boolean comparesStates) {

  /** The default options: the state machine {@link RegisterMap} and a fault phase of 30 seconds. */
  @Internal public static final SimOptions<RegisterMap> DEFAULT = of(RegisterMap.SUBJECT);

  public static <S extends StateMachine<?>> SimOptions<S> of(SimWorkload<S> subject) {
    return new SimOptions<>(
        subject, RunScope.FULL, Optional.empty(), Optional.empty(), false, false);
  }

  public SimOptions<S> within(RunScope part) {
    return new SimOptions<>(subject, part, wires, listener, textHash, comparesStates);
  }

  public SimOptions<S> withFaults(Duration duration) {
    return within(scope.withFaults(duration));
  }

  @Internal
  public SimOptions<S> withWire(Supplier<WireCodec> codecs) {
    return new SimOptions<>(
        subject, scope, Optional.of(codecs), listener, textHash, comparesStates);
  }

  /**
   * Sets a listener for client operations. Use a listener for a single run only, because it can't distinguish the
   * operations of several runs.
   */
  @Internal
  public SimOptions<S> withListener(ClientListener newListener) {
    return new SimOptions<>(
        subject, scope, wires, Optional.of(newListener), textHash, comparesStates);
  }

  @Internal
  public SimOptions<S> withTextHash() {
    return new SimOptions<>(subject, scope, wires, listener, true, comparesStates);
  }

  SimOptions<S> comparingStates() {
    return new SimOptions<>(subject, scope, wires, listener, textHash, true);
  }

  /**
   * Returns the events that a sufficiently large batch of seeds must reach. A batch fails if it misses any of these
   * events, because the event is then untested.
   */
  @Internal
  public Set<Coverage> reachable() {
    EnumSet<Coverage> all = EnumSet.allOf(Coverage.class);
    if (!(subject instanceof SessionWorkload)) {
      all.removeAll(Coverage.WITH_SESSIONS);
    }
    if (wires.isEmpty()) {
      all.removeAll(EnumSet.of(Coverage.WIRE_CODEC, Coverage.FRAME_REFUSED));
    }
    return Collections.unmodifiableSet(all);
  }
}
