package io.balsa.raft.objects;

import java.time.Instant;
import java.util.Optional;

/**
 * Tells a replicated object about the command that it is running, and takes that command's events. The object receives it
 * in its constructor. All answers come from the log, so they are the same on every replica.
 *
 * <p>Use it only within a command or {@code onSessionEnded}. Elsewhere, such as in a query or in the constructor, its methods
 * throw an {@link IllegalStateException}, except for {@link #caller}.
 */
public interface ObjectContext {
  /** Returns the time of day at which the leader appended the command. */
  Instant time();

  /** Returns the version that the group had finalized before the command. */
  int version();

  /** Returns the id of the session that has sent the command, or that has ended. */
  long session();

  /**
   * Returns the name in the caller's certificate, like {@link io.balsa.raft.spi.CommandContext#caller}. Also works in a query. The
   * object's class needs the annotation {@link UsesCaller}.
   */
  default Optional<String> caller() {
    return Optional.empty();
  }

  /**
   * Publishes an event to the topic's subscribers of the key and of its prefixes. A refused command publishes nothing. After
   * any other exception, the events remain, like the changes of the object.
   *
   * @throws IllegalArgumentException if the codec can't store the event whole
   */
  <E> void publish(Topic<E> topic, String key, E event);
}
