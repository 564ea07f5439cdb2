package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.balsa.examples.bench.kv.AsyncCall;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RangeStreamResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;

/**
 * The parts of a range response that a list needs to continue. Skips the values, because decoding them would cost the
 * load generator more than receiving them. Immutable.
 *
 * @param revision the store's revision, or 0 in all but the last response of a stream
 */
record ListPage(long revision, int keys, ByteString lastKey, boolean more) {
  /**
   * The size of the decoder's buffer. It is small, because the decoder copies a full buffer at the start of each key, but skips
   * the rest of its value.
   */
  static final int BUFFER_BYTES = 128;

  static final MethodDescriptor<RangeRequest, ListPage> RANGE =
      AsyncCall.decoding(
          KVGrpc.getRangeMethod(),
          response -> parse(CodedInputStream.newInstance(response, BUFFER_BYTES)));
  static final MethodDescriptor<RangeRequest, ListPage> RANGE_STREAM =
      AsyncCall.decoding(KVGrpc.getRangeStreamMethod(), ListPage::parseStreamed);

  /** Parses a response that is wrapped in a {@link RangeStreamResponse}. */
  private static ListPage parseStreamed(InputStream response) throws IOException {
    CodedInputStream message = CodedInputStream.newInstance(response, BUFFER_BYTES);
    if (message.readTag() != 0) {
      var _ = message.pushLimit(message.readRawVarint32());
    }
    return parse(message);
  }

  private static ListPage parse(CodedInputStream message) throws IOException {
    long revision = 0;
    int keys = 0;
    ByteString lastKey = ByteString.EMPTY;
    boolean more = false;
    for (int tag = message.readTag(); tag != 0; tag = message.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case RangeResponse.HEADER_FIELD_NUMBER ->
            revision = ResponseHeader.parseFrom(message.readByteArray()).getRevision();
        case RangeResponse.KVS_FIELD_NUMBER -> {
          keys++;
          int limit = message.pushLimit(message.readRawVarint32());
          int field = message.readTag();
          if (WireFormat.getTagFieldNumber(field) == KeyValue.KEY_FIELD_NUMBER) {
            lastKey = message.readBytes();
          }
          message.skipRawBytes(message.getBytesUntilLimit());
          message.popLimit(limit);
        }
        case RangeResponse.MORE_FIELD_NUMBER -> more = message.readBool();
        default -> {
          var _ = message.skipField(tag);
        }
      }
    }
    return new ListPage(revision, keys, lastKey, more);
  }
}
