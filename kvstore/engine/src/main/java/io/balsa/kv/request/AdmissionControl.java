package io.balsa.kv.request;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.KvCommand;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A check before every proposal, such as a quota. Thread-safe. */
@FunctionalInterface
public interface AdmissionControl {

  /**
   * Completes with the error to reject the command with, or with empty to admit it. Must not block or change the command.
   * The future should normally be complete when this method returns.
   */
  CompletableFuture<Optional<KvError>> check(KvCommand.Builder command);

  /** Returns a control that also asks {@code next} about the commands that this one admits. */
  default AdmissionControl and(AdmissionControl next) {
    return command -> {
      CompletableFuture<Optional<KvError>> first = check(command);
      return first.thenCompose(refusal -> refusal.isPresent() ? first : next.check(command));
    };
  }

  /** Returns a control that decides at once. */
  static AdmissionControl of(Function<KvCommand.Builder, Optional<KvError>> refusal) {
    return command -> CompletableFuture.completedFuture(refusal.apply(command));
  }

  /** Returns the result of a check that admits a command. */
  static CompletableFuture<Optional<KvError>> admitted() {
    return CompletableFuture.completedFuture(Optional.empty());
  }
}
