package io.balsa.raft;

import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.spi.StateGuard;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs the requests of a {@link RaftNode} only while its guard trusts the state. A replica that is withheld acts as a non-member. */
record Guarded(RaftNode<?> node, StateGuard guard) {
  private record Answer<T>(T value) {}

  /** Asks the guard on the apply thread, because the entries for which the query has waited may have revealed a divergence. */
  <T> CompletableFuture<T> query(ReadMode mode, Supplier<T> query) {
    Supplier<Optional<Answer<T>>> checked =
        () -> guard.isTrusted() ? Optional.of(new Answer<>(query.get())) : Optional.empty();
    return node.query(mode, checked)
        .thenCompose(answer ->
            answer.isPresent()
                ? CompletableFuture.completedFuture(answer.get().value())
                : whenTrusted(() -> query(mode, query)));
  }

  <T> CompletableFuture<T> vouchFor(CompletableFuture<T> barrier) {
    return barrier.thenCompose(
        index -> whenTrusted(() -> CompletableFuture.completedFuture(index)));
  }

  <R> CompletableFuture<Outcome<R>> propose(Supplier<CompletableFuture<Outcome<R>>> proposal) {
    if (!guard.isTrusted()) {
      return CompletableFuture.completedFuture(
          new Outcome.Rejected<>(RejectReason.NOT_A_MEMBER, Optional.empty()));
    }
    return proposal
        .get()
        .thenCompose(outcome ->
            guard
                .whenTrusted()
                .thenApply(isTrusted -> isTrusted ? outcome : new Outcome.Unknown<>()));
  }

  <T> CompletableFuture<T> whenTrusted(Supplier<CompletableFuture<T>> action) {
    return guard
        .whenTrusted()
        .thenCompose(isTrusted ->
            isTrusted
                ? action.get()
                : CompletableFuture.failedFuture(
                    new ReadFailedException(RejectReason.NOT_A_MEMBER)));
  }
}
