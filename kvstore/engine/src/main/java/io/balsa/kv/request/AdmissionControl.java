package io.balsa.kv.request;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.rpc.ReadBarrier;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A check before every proposal, such as a quota. Thread-safe. */
@FunctionalInterface
public interface AdmissionControl {

  /**
   * Completes with the error to reject the command with, or with empty to admit it. Must not block or change the command.
   * A failure also rejects the command. The future should normally be complete when this method returns.
   */
  CompletableFuture<Optional<KvError>> check(KvCommand.Builder command);

  /** Returns a control that also asks {@code next} about the commands that this one admits. */
  default AdmissionControl and(AdmissionControl next) {
    return command -> {
      CompletableFuture<Optional<KvError>> first = check(command);
      return first.thenCompose(refusal -> refusal.isPresent() ? first : next.check(command));
    };
  }

  /** A rule that depends on the replicated state, in which this member may be behind. */
  @FunctionalInterface
  interface StateRule {
    /** Throws a {@link io.balsa.kv.api.KvException} if the command might break the rule. Must be cheap. */
    void screen(KvCommand.Builder command);

    /** Throws or fails if the command breaks the rule. */
    default CompletableFuture<Void> decide(KvCommand.Builder command) {
      screen(command);
      return CompletableFuture.completedFuture(null);
    }
  }

  /**
   * Returns an admission control that fails with the error of the first broken rule. If any rule might be broken, it passes one
   * read barrier before it decides.
   */
  static AdmissionControl ofState(ReadBarrier barrier, List<StateRule> rules) {
    return command ->
        barrier
            .admit(() -> rules.forEach(rule -> rule.screen(command)), () -> decide(rules, command))
            .thenApply(admitted -> Optional.empty());
  }

  private static CompletableFuture<Void> decide(List<StateRule> rules, KvCommand.Builder command) {
    CompletableFuture<Void> decided = CompletableFuture.completedFuture(null);
    for (StateRule rule : rules) {
      decided = decided.thenCompose(admitted -> rule.decide(command));
    }
    return decided;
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
