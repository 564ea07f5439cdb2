package io.balsa.kv.simulator.run;

import java.util.List;
import java.util.Optional;

/**
 * A part of a run: clients, a kind of fault, or an oracle. Each run creates its own instances. Only {@link #start} and
 * {@link #check} may block.
 */
public interface Workload {
  /** Returns flags for all members, such as {@code --quota-backend-bytes=100000}. Called once. */
  default List<String> flags() {
    return List.of();
  }

  /** Starts the activity. The initial members exist, but they aren't running yet. */
  default void start() {}

  /** Called after each {@link StoreRun#onAdminChange administrative change}. */
  default void onAdminChange() {}

  /** Called at the beginning of each phase after the first one. */
  default void onPhase(Phase phase) {}

  /** Describes what hasn't recovered yet in {@link Phase#MAJORITY} or {@link Phase#HEALED}. The phase waits for it. */
  default Optional<String> unrecovered() {
    return Optional.empty();
  }

  /** Begins no further operations. Called at the beginning of {@link Phase#SETTLING}. */
  default void stop() {}

  /** Describes what the workload still waits for after {@link #stop}. A wait that doesn't end violates liveness. */
  default Optional<String> unsettled() {
    return Optional.empty();
  }

  /** Makes the final checks, once all workloads have settled. */
  default void check() {}
}
