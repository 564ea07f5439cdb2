package io.balsa.kv.watch;

import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.rpc.wire.WireMessage;
import java.io.IOException;

/** A watch response, available as a message and in encoded form. Each form is created on demand. */
public interface WatchNotification extends WireMessage {

  WatchResponse response();

  /** Returns a notification for a single watcher. */
  static WatchNotification of(WatchResponse response) {
    return new Single(response);
  }

  record Single(WatchResponse response) implements WatchNotification {
    @Override
    public int size() {
      return response.getSerializedSize();
    }

    @Override
    public void writeTo(CodedOutputStream target) throws IOException {
      response.writeTo(target);
    }
  }
}
