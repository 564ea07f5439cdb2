package io.balsa.raft.model;

/** The reason why a request was rejected. A rejected command will never be committed. */
public enum RejectReason {
  NO_LEADER("no leader is known"),
  NOT_LEADER("the node is no longer the leader"),
  LEADER_CHANGED("the leader changed before the request completed"),
  LEADERSHIP_TRANSFER("a leadership transfer is in progress"),
  OVERLOADED("too many requests are pending"),
  TOO_LARGE("the command is larger than commandBytesMax"),
  SUPERSEDED("an entry of another leader replaced the command in the log"),
  TIMED_OUT("the request timed out"),
  NOT_A_MEMBER("this node isn't a member of the group"),
  CHANGE_IN_PROGRESS(
      "another membership change is in progress, or a remaining voter has yet to join"),
  MEMBERSHIP_MISMATCH("the current membership isn't the expected one"),
  NOT_CAUGHT_UP("a new voter must first catch up as a learner"),
  NOTHING_TO_CHANGE("the membership already matches the request"),
  NOT_A_WITNESS(
      "a member that stores data can't become a witness; remove it first, then add it again with an"
          + " empty disk"),
  TOO_MANY_WITNESSES("more than half of the voters would be witnesses, which store no data"),
  MEMBER_TOO_OLD("a member isn't known to support the version");

  private final String explanation;

  RejectReason(String explanation) {
    this.explanation = explanation;
  }

  /** Returns the reason as a clause for log lines and exception messages. */
  public String explanation() {
    return explanation;
  }
}
