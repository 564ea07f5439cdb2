package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * A workload of clients with sessions, for any {@link SessionStateMachine}.
 *
 * <p>The clients call any node, give up early, and repeat their commands. Some of them stop without closing their session,
 * pause until it has expired, or have a wrong clock. All of this happens in virtual time.
 *
 * @param <S> the state machine
 * @param <R> the result of a command
 */
public interface SimSessionWorkload<S extends StateMachine<SessionResult<R>>, R>
    extends SimWorkload<S> {
  /**
   * Does a piece of work in an open session: one command, or several that depend on each other. A client calls this method
   * repeatedly and can do several pieces of work at a time. Tasks for the leader aren't simulated, so let a client make
   * their calls, for example to take its own job back before it finishes the job.
   *
   * <p>If the future fails with a {@link io.balsa.raft.session.SessionException}, the client continues, because sessions
   * end at any time. Any other exception fails the run, also if it is the exception of a replicated object. Catch the
   * exceptions that a correct object can throw.
   *
   * @param random the source of all random decisions. Don't use other threads, clocks or timeouts: the run must depend
   *     only on its seed
   */
  CompletableFuture<?> work(RaftSession<R> session, SplittableRandom random);

  /**
   * Checks the state after each entry of the log. To fail the run, throw an exception, for example with an assertion of
   * AssertJ or JUnit. By default, accepts every state.
   *
   * @param openSessions the ids of the sessions that haven't ended at this entry. A session ends when it is closed or
   *     expires
   */
  default void check(S stateMachine, SortedSet<Long> openSessions) {}

  /**
   * Returns a command without a session, which some clients propose in addition. By default, the command has no effect.
   */
  @Override
  default Bytes command(SplittableRandom random, long number) {
    return SessionStateMachine.closing(-number); // no session has a negative id
  }
}
