package io.balsa.raft.transport.netty;

import java.time.Duration;

/** The reason why a host refuses a connection, with printable details for an operator. */
record HandshakeRefusal(Reason reason, String text) {

  enum Reason {
    UNSUPPORTED_VERSION(1),
    WRONG_CLUSTER(2),
    WRONG_RECEIVER(3),
    UNKNOWN_SENDER(4),
    /** The sender was removed from the cluster permanently. */
    REMOVED(5),
    /** The certificate of the sender or receiver belongs to another node. */
    WRONG_CERTIFICATE(6),
    /** The configured cluster ids are equal, but the directories stem from different bootstraps. */
    FOREIGN_DIRECTORY(7),
    /** A reason that this version doesn't know, because a newer version of Balsa added it. */
    OTHER(255);

    private final int code;

    Reason(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }

    static Reason ofCode(int code) {
      return switch (code) {
        case 1 -> UNSUPPORTED_VERSION;
        case 2 -> WRONG_CLUSTER;
        case 3 -> WRONG_RECEIVER;
        case 4 -> UNKNOWN_SENDER;
        case 5 -> REMOVED;
        case 6 -> WRONG_CERTIFICATE;
        case 7 -> FOREIGN_DIRECTORY;
        default -> OTHER;
      };
    }
  }

  /** Returns whether the sender isn't a member of the cluster, or no longer one. */
  boolean isForStranger() {
    return reason == Reason.UNKNOWN_SENDER || reason == Reason.REMOVED;
  }

  /** Returns how long the peer can be refused for this reason in a healthy cluster. */
  Duration patience() {
    return switch (reason) {
      // These refusals can last for minutes: a new node keeps connecting until it is added, and a
      // removed one until its process is ended.
      case UNKNOWN_SENDER, REMOVED -> Duration.ofMinutes(5);
      // Restarted containers can swap their addresses, so a connection briefly reaches the wrong
      // host.
      case WRONG_CLUSTER, FOREIGN_DIRECTORY, WRONG_RECEIVER -> RepeatedProblem.RESTART;
      case UNSUPPORTED_VERSION, WRONG_CERTIFICATE, OTHER -> Duration.ZERO;
    };
  }
}
