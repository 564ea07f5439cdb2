package io.balsa.examples.chaos.fault;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * A kind of fault. Immutable; called by the nemesis thread.
 *
 * @param name the name for the command line and the report
 * @param meaning a short description for the help text
 * @param requirement what the fault needs, for the message if {@code isPossible} is false
 * @param isExclusive whether the fault is injected alone, because it destroys data or needs a majority to proceed
 */
public record Fault(
    String name,
    String meaning,
    Injector injector,
    String requirement,
    Predicate<FaultContext> isPossible,
    boolean isExclusive) {

  /** Injects a fault, with choices drawn from {@code random}. */
  @FunctionalInterface
  interface Injector {
    Injection inject(FaultContext world, SplittableRandom random);
  }

  /** An injected fault: its log text, its duration, and how to end it. {@code heal} needn't restart stopped members. */
  record Injection(String what, Duration hold, Runnable heal) {
    /** Creates the record of a fault that has already ended. */
    Injection(String what) {
      this(what, Duration.ZERO, () -> {});
    }
  }

  static Fault fault(String name, String meaning, Injector injector) {
    return new Fault(name, meaning, injector, "nothing", world -> true, false);
  }

  Fault needing(String what, Predicate<FaultContext> isMet) {
    return new Fault(name, meaning, injector, what, isMet, isExclusive);
  }

  Fault exclusive() {
    return new Fault(name, meaning, injector, requirement, isPossible, true);
  }

  /**
   * Returns a copy of this fault that is injected alone and needs at least three members. For faults that take one member away,
   * so that the others must form a majority.
   */
  Fault costingMember() {
    return exclusive().needing("at least three members", w -> w.supervisor().initialSize() >= 3);
  }
}
