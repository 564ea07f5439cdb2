package io.balsa.examples.chaos.history;

import org.jspecify.annotations.Nullable;

/**
 * The outcome of an operation. Immutable.
 * @param response the response for the checkers; null unless the type is OK
 * @param order the position among all invocations and completions
 * @param nanos the time on the run's clock
 */
public record Completion(
    Type type,
    @Nullable Object value,
    @Nullable Object response,
    long order,
    long nanos,
    String error) {

  /** Whether the operation took effect. */
  public enum Type {
    OK,
    /** The operation had no effect and will have none later. */
    FAIL,
    /** It is unknown whether the operation has taken effect or will take effect later. */
    INFO
  }
}
