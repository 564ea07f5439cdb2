package io.balsa.kv.call;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.rpc.CallException;
import java.io.IOException;

/**
 * A request in protobuf's wire format. Two bytes of it can become several objects, so it is measured before it is decoded
 * (decision 37). Immutable.
 */
public final class EncodedRequest {
  /** A request or its headers reserve no memory up to this size, and a client without a user may send no more. */
  public static final int UNCOUNTED_BYTES = 4 << 10;

  /** The heap size of one decoded element, such as an operation of a transaction, including its response. */
  private static final int ELEMENT_BYTES = 320;

  /** The copies of a decompressed request in memory: the message and the command. */
  private static final int DECOMPRESSED_COPIES = 2;

  /** The maximum nesting depth of a request, which is protobuf's own limit. */
  private static final int DEPTH_MAX = 100;

  private final Message prototype;
  private final byte[] bytes;
  private final boolean wasCompressed;

  /** @param bytes the message after any decompression; must not be changed afterwards */
  public EncodedRequest(Message prototype, byte[] bytes, boolean wasCompressed) {
    this.prototype = prototype;
    this.bytes = bytes;
    this.wasCompressed = wasCompressed;
  }

  public static EncodedRequest of(Message request) {
    return new EncodedRequest(request.getDefaultInstanceForType(), request.toByteArray(), false);
  }

  public int size() {
    return bytes.length;
  }

  /** Whether the transport's reservation doesn't cover the bytes, because it saw only their compressed size. */
  boolean isUnreserved() {
    return wasCompressed && bytes.length > UNCOUNTED_BYTES;
  }

  /** Returns the heap that the decoded request takes beyond the transport's reservation. */
  long decodedBytes(int elements) {
    return (long) ELEMENT_BYTES * elements
        + (isUnreserved() ? (long) DECOMPRESSED_COPIES * bytes.length : 0);
  }

  /**
   * Counts the elements of all repeated fields at any depth, without creating them.
   *
   * @throws CallException if the request is malformed
   */
  int elements() {
    try {
      return elements(CodedInputStream.newInstance(bytes), prototype.getDescriptorForType(), 0);
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  private static int elements(CodedInputStream in, Descriptor type, int depth) throws IOException {
    if (depth > DEPTH_MAX) {
      throw new InvalidProtocolBufferException("the message has too many levels of nesting");
    }
    int count = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      boolean hasLength = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      count += field != null && field.isRepeated() ? 1 : 0;
      if (field != null && hasLength && field.getType() == FieldDescriptor.Type.MESSAGE) {
        int outer = in.pushLimit(in.readRawVarint32());
        count += elements(in, field.getMessageType(), depth + 1);
        in.popLimit(outer);
      } else if (field != null && hasLength && field.isPackable()) {
        int length = in.readRawVarint32();
        in.skipRawBytes(length);
        count += length / Long.BYTES; // Numbers are no objects.
      } else if (!in.skipField(tag)) {
        throw new InvalidProtocolBufferException("a group ends that hasn't begun");
      }
    }
    return count;
  }

  /**
   * Decodes the request without its unknown fields, which would otherwise reach the log and the state.
   *
   * @param sharesBytes whether keys and values refer to the encoded request, and therefore keep all of it in memory
   * @throws CallException if the request is malformed
   */
  Message decode(boolean sharesBytes) {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    in.enableAliasing(sharesBytes);
    try {
      return DiscardUnknownFieldsParser.wrap(prototype.getParserForType()).parseFrom(in);
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  /** Returns etcd's error for a request that can't be decoded. */
  public static CallException malformed(Throwable cause) {
    return new CallException(
        Code.INTERNAL, "grpc: error unmarshalling request: " + cause.getMessage());
  }
}
