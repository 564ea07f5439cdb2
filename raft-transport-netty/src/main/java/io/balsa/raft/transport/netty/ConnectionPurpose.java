package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.wire.WireFormatException;

/** The purpose of a connection. Each purpose has its own connection, so that none waits behind the data of another. */
enum ConnectionPurpose {
  /** Carries all messages except snapshot chunks. Opened when the transport starts, and reopened after a loss. */
  MESSAGES(1),
  /** Carries snapshot chunks. Opened when the first snapshot chunk is sent. */
  BULK(2),
  /** Carries the application's requests and their responses. Opened when the first request is sent. */
  REQUESTS(3);

  private final int code;

  ConnectionPurpose(int code) {
    this.code = code;
  }

  int code() {
    return code;
  }

  static ConnectionPurpose ofCode(int code) throws WireFormatException {
    return switch (code) {
      case 1 -> MESSAGES;
      case 2 -> BULK;
      case 3 -> REQUESTS;
      default -> throw new WireFormatException("unknown connection purpose code " + code);
    };
  }
}
