package io.balsa.raft.objects;

/**
 * The process that calls a command, for objects that must know it. Declare a parameter of this type, and pass
 * {@link #SELF}. On the replicas, the parameter contains the session of the caller:
 *
 * <pre>{@code
 * interface JobQueue {
 *   Optional<Job> take(Caller worker);
 * }
 *
 * jobs.sync().take(Caller.SELF);
 * }</pre>
 *
 * <p>If the object implements {@link io.balsa.raft.session.SessionListener}, it learns when a session
 * has ended, and can give the work of a crashed process to others.
 *
 * @param session the id of the session, which is never reused, and never 0
 */
public record Caller(long session) {
  public static final Caller SELF = new Caller(0);
}
