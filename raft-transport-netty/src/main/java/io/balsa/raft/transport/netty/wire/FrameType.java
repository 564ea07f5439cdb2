package io.balsa.raft.transport.netty.wire;

/** The type of a frame's body. */
public enum FrameType {
  /** {@code Hello}: the first frame of a connection, from the host that opened it. */
  HELLO(1),
  /** {@code HelloAnswer}: the response, which accepts or refuses the connection. */
  HELLO_ANSWER(2),
  /** {@code WireBatch}: one or more messages. */
  MESSAGES(3),
  /** {@code Question}: a query. It needs no handshake, and is the only frame that the asking host sends. */
  QUESTION(4),
  /** {@code QuestionAnswer}: the response to a query. */
  QUESTION_ANSWER(5),
  /** {@code Ping}: sent in both directions after the handshake. */
  PING(6),
  /** {@code WireRequest}: a request of the application. */
  REQUEST(7),
  /** {@code WireResponse}: the response, on the connection of its request. */
  RESPONSE(8),
  /** {@code Hello} without node ids: the first frame of a client. The host answers it as the request with the id 0. */
  CLIENT_HELLO(9),
  /** A {@link #MESSAGES} frame from a {@link FrameCompressor}. Sent only if the {@code HelloAnswer} permits it. */
  COMPRESSED_MESSAGES(10);

  private final int code;

  FrameType(int code) {
    this.code = code;
  }

  int code() {
    return code;
  }

  static FrameType ofCode(int code) throws WireFormatException {
    return switch (code) {
      case 1 -> HELLO;
      case 2 -> HELLO_ANSWER;
      case 3 -> MESSAGES;
      case 4 -> QUESTION;
      case 5 -> QUESTION_ANSWER;
      case 6 -> PING;
      case 7 -> REQUEST;
      case 8 -> RESPONSE;
      case 9 -> CLIENT_HELLO;
      case 10 -> COMPRESSED_MESSAGES;
      default -> throw new WireFormatException("unknown frame type code " + code);
    };
  }
}
