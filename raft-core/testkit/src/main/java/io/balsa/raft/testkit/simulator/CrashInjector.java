package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.NodeId;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Crashes nodes at chosen points. An armed crash point crashes the first matching node that reaches it. */
final class CrashInjector {
  /** The exception of a state machine at {@link CrashPoint#STATE_MACHINE_THROWS}. */
  static final class InjectedFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private InjectedFailure() {
      super("injected by the simulator", null, false, false);
    }
  }

  private record Trap(Optional<NodeId> victim, Consumer<NodeId> afterwards) {}

  private final Map<CrashPoint, Trap> traps = new EnumMap<>(CrashPoint.class);
  private final SortedMap<CrashPoint, Long> crashes = new TreeMap<>();
  private boolean isDisarmed;

  CrashInjector() {
    for (CrashPoint point : CrashPoint.values()) {
      crashes.put(point, 0L);
    }
  }

  /**
   * Arms a crash point for one crash. If the point is already armed, the new arguments replace the current arguments.
   *
   * @param victim the node to crash, or empty for the first one that reaches the point
   * @param afterwards receives the crashed node's id, for example to restart it
   */
  void arm(CrashPoint point, Optional<NodeId> victim, Consumer<NodeId> afterwards) {
    traps.put(point, new Trap(victim, afterwards));
  }

  void disarm() {
    traps.clear();
    isDisarmed = true;
  }

  boolean isDisarmed() {
    return isDisarmed;
  }

  /** Returns the name under which the world counts the crashes at a point. */
  static String situation(CrashPoint point) {
    return "crashed at " + point;
  }

  /** Crashes the node if the crash point is armed for this node. */
  void pass(CrashPoint point, SimNode<?> node) {
    Trap trap = traps.isEmpty() ? null : traps.get(point);
    if (trap == null || !trap.victim().map(node.id()::equals).orElse(true)) {
      return;
    }
    traps.remove(point);
    crashes.merge(point, 1L, Long::sum);
    node.process().world().reached(situation(point));
    if (point == CrashPoint.STATE_MACHINE_THROWS) {
      throw new InjectedFailure();
    }
    node.crash("at " + point);
    trap.afterwards().accept(node.id());
  }

  /** Returns how many nodes crashed at each point. */
  SortedMap<CrashPoint, Long> crashes() {
    return crashes;
  }
}
