package io.balsa.kv.rpc.wire;

import com.google.protobuf.CodedOutputStream;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.IOException;
import java.util.List;

/**
 * Several messages of a call, combined so that gRPC processes them like a single message. The client receives them
 * separately. A bundle of more than one message needs a connection with a {@link BundleOpener}. Immutable.
 */
public final class MessageBundle implements WireMessage {
  /*
   * Each gRPC message costs a header (a flag and the length), a buffer, an HTTP/2 frame, a promise and a flush. For a
   * bundle of messages, this cost arises only once. A bundle contains a mark, followed by the messages, each with its
   * own header:
   *
   *   gRPC writes             │ header │ mark │ header │ message │ header │ message │ …
   *   the client receives                     │ header │ message │ header │ message │ …
   *
   * BundleOpener removes the first header and the mark before the HTTP/2 frames are created. The client receives the
   * same bytes as without bundles.
   */

  public static final Marshaller<MessageBundle> MARSHALLER =
      new WireMarshaller<>(bundle -> bundle, 16 << 10);

  /** The compression flag and the message length. */
  static final int HEADER_BYTES = 1 + Integer.BYTES;

  private final List<? extends WireMessage> messages;

  private MessageBundle(List<? extends WireMessage> messages) {
    this.messages = messages;
  }

  /** @param messages at least one; a single message is sent without a mark */
  public static MessageBundle of(List<? extends WireMessage> messages) {
    if (messages.isEmpty()) {
      throw new IllegalArgumentException("a bundle needs at least one message");
    }
    return new MessageBundle(List.copyOf(messages));
  }

  public int count() {
    return messages.size();
  }

  @Override
  public int size() {
    if (messages.size() == 1) {
      return messages.get(0).size();
    }
    int size = BundleMark.BYTES;
    for (WireMessage message : messages) {
      size = Math.addExact(size, HEADER_BYTES + message.size());
    }
    return size;
  }

  @Override
  public void writeTo(CodedOutputStream target) throws IOException {
    if (messages.size() == 1) {
      messages.get(0).writeTo(target);
      return;
    }
    BundleMark.writeTo(target);
    for (WireMessage message : messages) {
      target.write((byte) 0);
      target.writeFixed32NoTag(Integer.reverseBytes(message.size())); // Protobuf is little-endian.
      message.writeTo(target);
    }
  }
}
