package io.balsa.kv.keys;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.balsa.kv.model.WireMessage;
import io.balsa.kv.proto.RangeStreamResponse;
import io.balsa.kv.state.range.EncodedRange;
import java.io.IOException;

/** A {@link RangeStreamResponse}, whose only field is the range response. */
record RangeChunk(EncodedRange range) implements WireMessage {
  private static final int FIELD = RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER;

  @Override
  public int size() {
    int bytes = range.size();
    return Math.addExact(
        CodedOutputStream.computeTagSize(FIELD) + CodedOutputStream.computeUInt32SizeNoTag(bytes),
        bytes);
  }

  @Override
  public void writeTo(CodedOutputStream target) throws IOException {
    target.writeTag(FIELD, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    target.writeUInt32NoTag(range.size());
    range.writeTo(target);
  }
}
