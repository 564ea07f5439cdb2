package io.balsa.raft.transport.netty;

import io.balsa.raft.message.Message;
import io.balsa.raft.transport.netty.wire.WireFormatException;

/** The purpose of a connection. Each purpose has its own connection, so that none waits behind the data of another. */
enum ConnectionPurpose {
  /** Carries the messages that no other connection takes. Opened when the transport starts, and reopened after a loss. */
  MESSAGES(1),
  /** Carries snapshot chunks. Opened when the first snapshot chunk is sent. */
  BULK(2),
  /** Carries the application's requests and their responses. Opened when the first request is sent. */
  REQUESTS(3),
  /**
   * Carries heartbeats, votes and acknowledgements, so that they don't wait behind the entries and proposals in {@link
   * #MESSAGES}. Opened when the first entry, proposal or snapshot is sent. Until it is open, {@link #MESSAGES} carries these
   * messages too, so no message waits for its handshake.
   */
  CONTROL(4);

  private final int code;

  ConnectionPurpose(int code) {
    this.code = code;
  }

  /**
   * Returns the preferred connection for a message. Messages that must not overtake an append, such as the notice of a removal,
   * use the same connection as appends.
   */
  static ConnectionPurpose of(Message message) {
    if (message instanceof Message.InstallSnapshotRequest) {
      return BULK;
    }
    boolean followsLog =
        carriesLog(message)
            || message instanceof Message.ProposeAccepted
            || message instanceof Message.TimeoutNow
            || (message instanceof Message.PreVoteResponse response
                && response.excludedBy().isPresent());
    return followsLog ? MESSAGES : CONTROL;
  }

  /** Returns whether the message can contain commands. */
  static boolean carriesLog(Message message) {
    return message instanceof Message.AppendRequest
        || message instanceof Message.AbridgedAppend
        || message instanceof Message.ProposeRequest;
  }

  int code() {
    return code;
  }

  static ConnectionPurpose ofCode(int code) throws WireFormatException {
    return switch (code) {
      case 1 -> MESSAGES;
      case 2 -> BULK;
      case 3 -> REQUESTS;
      case 4 -> CONTROL;
      default -> throw new WireFormatException("unknown connection purpose code " + code);
    };
  }
}
