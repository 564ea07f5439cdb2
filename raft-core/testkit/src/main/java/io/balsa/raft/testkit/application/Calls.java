package io.balsa.raft.testkit.application;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/** The calls of one node. Each must complete, on time while the hosts are healthy, and only with a documented exception. */
final class Calls {
  private record Call(String method, CompletableFuture<?> future) {}

  private final Stage stage;
  private final SimProcess process;
  private final String name;
  private final Set<Call> open = new LinkedHashSet<>();

  Calls(Stage stage, SimProcess process, String name) {
    this.stage = stage;
    this.process = process;
    this.name = name;
  }

  /** Checks the result of a call. Only the given exception, or the end of the node, may prevent a result. */
  <T> void add(
      String method,
      CompletableFuture<T> future,
      Class<? extends Exception> documented,
      Consumer<T> check) {
    Call call = new Call(method, future);
    open.add(call);
    var _ =
        future.whenComplete((result, failure) -> {
          open.remove(call);
          if (!process.isAlive() || future.isCancelled()) {
            return;
          }
          if (failure == null) {
            stage.world.check(() -> check.accept(result));
          } else {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            stage.check(
                documented.isInstance(cause) || cause instanceof NodeStoppedException,
                "DocumentedFailure",
                "%s of %s has failed with %s",
                method,
                name,
                cause);
          }
        });
    if (stage.isActive() && stage.oneIn(20)) {
      stage.world.after(stage.random.nextLong(stage.elections(1) / 8), () -> future.cancel(false));
    }
  }

  <T> void addProposal(
      String method, CompletableFuture<Outcome<T>> future, Consumer<Outcome<T>> check) {
    add(method, future, NodeStoppedException.class, check);
    expectWithin(method, future, stage.config.proposalTimeoutNanos());
  }

  <T> void addRead(String method, CompletableFuture<T> future, Consumer<T> check) {
    add(method, future, ReadFailedException.class, check);
    expectWithin(method, future, stage.config.readTimeoutNanos());
  }

  private void expectWithin(String method, CompletableFuture<?> future, long timeoutNanos) {
    if (stage.phase() == Stage.Phase.HEALTHY_HOSTS) {
      long withDrift = timeoutNanos * 5 / 4 + stage.elections(1);
      stage.world.after(
          withDrift,
          () ->
              stage.check(
                  future.isDone() || !process.isAlive(),
                  "CallsTimeOut",
                  "%s of %s is still open after its timeout",
                  method,
                  name));
    }
  }

  /** Describes a call that is still pending, or returns empty if all have completed. */
  Optional<String> unsettled() {
    return open.stream()
        .findFirst()
        .map(call -> call.method() + " of " + name + " doesn't complete");
  }
}
