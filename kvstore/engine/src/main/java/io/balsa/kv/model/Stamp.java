package io.balsa.kv.model;

import io.balsa.kv.proto.command.KvCommand;

/**
 * The time and the user of a revision (decision 59). Never used for authorization. Immutable.
 *
 * @param timeMillis the time of the log entry, since the epoch; 0 if unknown
 * @param user empty if unknown
 */
public record Stamp(long timeMillis, String user) {
  public static final Stamp NONE = new Stamp(0, "");

  /**
   * The maximum length of a stored user name. Longer names are truncated, because a range delete stores the name once for each
   * key.
   */
  public static final int USER_CHARS_MAX = 128;

  public Stamp {
    user = truncate(user);
  }

  /** Returns the stamp for the revisions of a command. Revisions that another cluster has created get none. */
  public static Stamp of(long timeMillis, KvCommand command) {
    return command.getFromEtcd() || command.hasFollowedChanges()
        ? NONE
        : new Stamp(timeMillis, userOf(command));
  }

  /** Returns the user or the client certificate that has requested a command; empty if there is none. */
  public static String userOf(KvCommand command) {
    return command.hasCaller() ? command.getCaller().getUser() : command.getCertificateName();
  }

  /** Returns a name of at most {@link #USER_CHARS_MAX} characters. */
  public static String truncate(String user) {
    return user.length() <= USER_CHARS_MAX ? user : user.substring(0, USER_CHARS_MAX - 1) + "…";
  }
}
