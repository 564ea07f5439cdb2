package io.balsa.raft.transport.netty.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;

/** A received frame with a valid checksum. The body must not be modified, because messages keep slices of it. */
public record Frame(FrameType type, byte[] body) {

  /** Returns the size of header and body. */
  public int sizeBytes() {
    return FrameLayout.HEADER_BYTES + body.length;
  }

  /** Parses the body. Throws if the frame has another type or an invalid body. */
  public <T> T parse(FrameType expected, Parser<T> parser) throws WireFormatException {
    if (type != expected) {
      throw new WireFormatException("a frame of type " + type + " instead of " + expected);
    }
    try {
      return parser.parseFrom(body);
    } catch (InvalidProtocolBufferException e) {
      throw new WireFormatException(
          "a frame of type " + type + " isn't valid protobuf: " + e.getMessage(), e);
    }
  }
}
