package io.balsa.kv.request;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.rpc.ReadBarrier;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** A check before every proposal, such as a quota. Thread-safe. */
@FunctionalInterface
public interface AdmissionControl {

  /**
   * Completes with the error to reject the command with, or with empty to admit it. Must not block or change the command.
   * A failure also rejects the command. The future should normally be complete when this method returns.
   */
  CompletableFuture<Optional<KvError>> check(KvCommand.Builder command, Checked proposal);

  /** The proposal whose command is being checked. */
  @FunctionalInterface
  interface Checked {
    /**
     * Completes when the command is applied, or won't be. Fails with TIMEOUT if that is unknown. A client's cancellation doesn't
     * complete it. Must be called before the check completes.
     */
    CompletableFuture<Void> outcome();
  }

  /** Returns a control that also asks {@code next} about the commands that this one admits. */
  default AdmissionControl and(AdmissionControl next) {
    return (command, proposal) -> {
      CompletableFuture<Optional<KvError>> first = check(command, proposal);
      return first.thenCompose(
          refusal -> refusal.isPresent() ? first : next.check(command, proposal));
    };
  }

  /**
   * Returns a control for a rule that depends on the replicated state, in which this member may be behind. It passes a read
   * barrier before it refuses a command.
   *
   * @param rule throws a {@link io.balsa.kv.api.KvException} to refuse the command. Must be cheap
   */
  static AdmissionControl ofState(ReadBarrier barrier, Consumer<KvCommand.Builder> rule) {
    return (command, proposal) ->
        barrier
            .admit(
                () -> rule.accept(command),
                () -> {
                  rule.accept(command);
                  return CompletableFuture.completedFuture(null);
                })
            .thenApply(admitted -> Optional.empty());
  }

  /** Returns a control that decides at once. */
  static AdmissionControl of(Function<KvCommand.Builder, Optional<KvError>> refusal) {
    return (command, proposal) -> CompletableFuture.completedFuture(refusal.apply(command));
  }

  /** Returns the result of a check that admits a command. */
  static CompletableFuture<Optional<KvError>> admitted() {
    return CompletableFuture.completedFuture(Optional.empty());
  }
}
