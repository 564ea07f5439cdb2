/**
 * Client sessions: a command takes effect exactly once, even if it is proposed repeatedly (thesis §6.3).
 *
 * <p>If the outcome of a proposal is unknown, proposing the command again could execute it twice. With a session, the
 * client numbers its commands, and the replicated state stores the result of each command. A repetition returns the
 * stored result:
 *
 * <pre>{@code
 * // Wraps the counter in a table of sessions and their results. Start all nodes with this state machine.
 * public static SessionStateMachine<Long> remembering(Counter counter) {
 *   return new SessionStateMachine<>(counter, ResultCodec.LONG);
 * }
 *
 * // Adds each amount exactly once, even if leaders fail or responses are lost.
 * public static long addAll(RaftNode<SessionResult<Long>> node, long... amounts) {
 *   RaftSession<Long> session = RaftSession.open(node).join();
 *   long total = 0;
 *   for (long amount : amounts) {
 *     total = session.propose(Bytes.ofLong(amount)).join(); // retries until the outcome is known
 *   }
 *   session.close().join();
 *   return total;
 * }
 * }</pre>
 *
 * <p>{@link io.balsa.raft.session.SessionStateMachine} wraps the state machine on all nodes.
 * {@link io.balsa.raft.session.RaftSession} is the client. The package depends on the API package, {@code spi},
 * {@code model} and {@code retry}. It starts no threads.
 */
@NullMarked
package io.balsa.raft.session;

import org.jspecify.annotations.NullMarked;
