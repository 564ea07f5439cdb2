package io.balsa.raft.objects;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.raft.model.Bytes;

/** Converts between {@link Bytes} and the messages of {@code objects.proto}. */
final class Envelopes {
  private Envelopes() {}

  static Bytes encode(Message.Builder message) {
    return Bytes.wrap(message.build().toByteArray());
  }

  /** @throws IllegalArgumentException if the message is malformed, or has fields that only a newer Balsa would heed */
  static <M extends Message> M decode(Parser<M> parser, Bytes bytes) {
    try {
      M message = bytes.readWith(parser::parseFrom);
      if (message.getUnknownFields().getSerializedSize() > 0) {
        throw new IllegalArgumentException("the message is malformed, or from a newer Balsa");
      }
      return message;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("the message is malformed: " + e.getMessage(), e);
    }
  }

  static ByteString field(Bytes bytes) {
    return bytes.readWith(UnsafeByteOperations::unsafeWrap);
  }

  static Bytes bytes(ByteString field) {
    return Bytes.wrap(field.toByteArray());
  }
}
