package io.balsa.kv.rpc.wire;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;

/** A message that encodes itself. */
public interface WireMessage {

  int size();

  void writeTo(CodedOutputStream target) throws IOException;
}
