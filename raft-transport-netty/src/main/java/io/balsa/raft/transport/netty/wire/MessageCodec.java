package io.balsa.raft.transport.netty.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.transport.netty.wire.proto.WireBatch;
import io.balsa.raft.transport.netty.wire.proto.WireGroupMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts messages to protobuf and back without copying payloads. An encoded message refers to the original payload. A
 * decoded entry refers to the array of its frame, which stays in memory as long as any entry of the frame. Stateless
 * and thread-safe.
 */
public final class MessageCodec {
  /** The maximum size of the tag and the length that precede a message in a batch. */
  private static final int FIELD_BYTES_MAX = 6;

  private MessageCodec() {}

  /** Converts the message to protobuf. The result shares the message's payloads. */
  public static WireGroupMessage encode(GroupMessage message) {
    WireGroupMessage.Builder wire =
        WireGroupMessage.newBuilder()
            .setGroup(message.group().value())
            .setCluster(message.sender().cluster())
            .setDirectory(message.sender().directory());
    return MessageEncoder.encode(message.message(), wire).build();
  }

  /** Converts as many of the messages as fit into {@code bytesMax}. */
  public static WireBatch encode(List<GroupMessage> messages, int bytesMax) {
    WireBatch.Builder batch = WireBatch.newBuilder();
    int bytes = 0;
    for (GroupMessage message : messages) {
      WireGroupMessage wire = encode(message);
      bytes += FIELD_BYTES_MAX + wire.getSerializedSize();
      if (bytes > bytesMax) {
        break;
      }
      batch.addMessages(wire);
    }
    return batch.build();
  }

  /** Decodes the body of a {@link FrameType#MESSAGES} frame, which must not be modified: the messages refer to it. */
  public static List<GroupMessage> decode(byte[] body) throws WireFormatException {
    WireBatch batch = parse(body, true);
    if (batch.getMessagesCount() == 0) {
      throw new WireFormatException("a batch contains no messages");
    }
    // Copies the payloads if the frame has messages of several groups. A cached entry that refers
    // to the frame would keep the entries of other groups in memory.
    for (int i = 1; i < batch.getMessagesCount(); i++) {
      if (batch.getMessages(i).getGroup() != batch.getMessages(0).getGroup()) {
        return decode(parse(body, false));
      }
    }
    return decode(batch);
  }

  public static List<GroupMessage> decode(WireBatch batch) throws WireFormatException {
    List<GroupMessage> messages = new ArrayList<>(batch.getMessagesCount());
    for (WireGroupMessage wire : batch.getMessagesList()) {
      Message message = MessageDecoder.decode(wire);
      HostIdentity sender = new HostIdentity(wire.getCluster(), wire.getDirectory());
      messages.add(new GroupMessage(MessageDecoder.group(wire.getGroup()), message, sender));
    }
    return messages;
  }

  private static WireBatch parse(byte[] body, boolean refersToBody) throws WireFormatException {
    ByteString bytes = UnsafeByteOperations.unsafeWrap(body);
    CodedInputStream in = bytes.newCodedInput();
    in.enableAliasing(refersToBody);
    try {
      WireBatch batch = WireBatch.parser().parseFrom(in);
      in.checkLastTagWas(0);
      return batch;
    } catch (IOException e) {
      throw new WireFormatException("a batch isn't valid protobuf: " + e.getMessage(), e);
    }
  }
}
