package io.balsa.kv.state.range;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.model.WireMessage;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import java.io.IOException;
import java.util.List;

/**
 * A {@link RangeResponse} in wire format. It is encoded while the rows are read, so that a response with many keys
 * consists of a few large arrays instead of millions of objects. Immutable.
 *
 * @param revision the current revision of the state that was read
 * @param parts the consecutive parts of the message; they contain no header until {@link #withHeader} adds one
 */
public record EncodedRange(long revision, List<ByteString> parts) implements WireMessage {
  public EncodedRange {
    parts = List.copyOf(parts);
  }

  /** Returns the response with a header, which must contain the revision. */
  public EncodedRange withHeader(ResponseHeader header) {
    return with(RangeResponse.newBuilder().setHeader(header).build());
  }

  /** Returns the response with additional fields. */
  public EncodedRange with(RangeResponse fields) {
    ByteString[] all = new ByteString[parts.size() + 1];
    all[0] = fields.toByteString();
    for (int i = 0; i < parts.size(); i++) {
      all[i + 1] = parts.get(i);
    }
    return new EncodedRange(revision, List.of(all));
  }

  @Override
  public int size() {
    int size = 0;
    for (ByteString part : parts) {
      size = Math.addExact(size, part.size());
    }
    return size;
  }

  /** Writes the parts directly, because {@link ByteString#writeTo} would copy them first. */
  @Override
  public void writeTo(CodedOutputStream target) throws IOException {
    for (ByteString part : parts) {
      target.writeRawBytes(part);
    }
  }
}
