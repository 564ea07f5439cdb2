package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Proposes each command of a request by itself, in order. Thread-safe. */
final class SeparateProposals<R> implements OrderedProposer.Channel<R> {
  private final Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer;

  /** The future of the first proposal. The session's futures are derived from it, so that they are of the same subclass. */
  private volatile @Nullable CompletableFuture<?> first;

  SeparateProposals(Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer) {
    this.proposer = proposer;
  }

  @Override
  public CompletableFuture<List<Outcome<SessionResult<R>>>> send(List<Bytes> commands) {
    var attempts = commands.stream().map(proposer).toList();
    if (first == null) {
      first = attempts.get(0);
    }
    return outcomesOf(attempts);
  }

  static <T> CompletableFuture<List<T>> outcomesOf(List<CompletableFuture<T>> attempts) {
    return CompletableFuture.allOf(attempts.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> attempts.stream().map(attempt -> attempt.getNow(null)).toList());
  }

  @Override
  public <T> CompletableFuture<T> newFuture() {
    CompletableFuture<?> model = first;
    return model == null ? new CompletableFuture<>() : model.newIncompleteFuture();
  }
}
