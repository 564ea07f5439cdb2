package io.balsa.kv.model;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;

/** A message that encodes itself. */
public interface WireMessage {

  int size();

  void writeTo(CodedOutputStream target) throws IOException;

  default byte[] toByteArray() throws IOException {
    byte[] bytes = new byte[size()];
    writeTo(CodedOutputStream.newInstance(bytes));
    return bytes;
  }
}
