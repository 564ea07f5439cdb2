package io.balsa.raft.archive;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a finite state machine on the archiver's lane, until it ends or its session stops. Each state has one handler, which returns
 * one {@link Transition}. So exactly one step is pending at any time, and no handler calls another.
 */
final class Workflow<S extends Enum<S>> {
  private static final Logger logger = LoggerFactory.getLogger(Workflow.class);

  private final UploadSession session;
  private final Function<S, Transition<S>> handlers;

  Workflow(UploadSession session, Function<S, Transition<S>> handlers) {
    this.session = session;
    this.handlers = handlers;
  }

  /** How a state is left. */
  interface Transition<S> {
    void follow(UploadSession session, Consumer<S> enter);

    /** Enters the next state at once. */
    static <S> Transition<S> to(S next) {
      return (session, enter) -> enter.accept(next);
    }

    /** Enters the next state after the pause between two reads of the log. */
    static <S> Transition<S> afterPause(S next) {
      return (session, enter) -> session.pause(() -> enter.accept(next));
    }

    /**
     * Waits for a step, whose result selects the next state.
     *
     * @param action names the step in errors
     * @param retry the state that follows a failure, after an upload interval. A refusal ends the session instead
     */
    static <S, T> Transition<S> await(
        String action, CompletableFuture<T> step, Function<T, S> next, S retry) {
      return (session, enter) ->
          session.then(
              action, step, result -> enter.accept(next.apply(result)), () -> enter.accept(retry));
    }

    static <S> Transition<S> end() {
      return (session, enter) -> {};
    }
  }

  void enter(S state) {
    logger.trace("archive: timeline {} is {}", session.timeline.id(), state);
    handlers.apply(state).follow(session, this::enter);
  }
}
