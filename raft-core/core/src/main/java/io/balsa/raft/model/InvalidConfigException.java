package io.balsa.raft.model;

/**
 * Reports an invalid setting. The message contains the violated rule and the value. Nothing was started or written.
 *
 * <p>A {@link io.balsa.raft.spi.StateMachine} throws this exception if this version of the application can't read the data
 * of the group. The node then stops, and reports the message as the reason.
 */
public final class InvalidConfigException extends RaftException {
  private static final long serialVersionUID = 1L;

  public InvalidConfigException(String message) {
    super(message);
  }
}
