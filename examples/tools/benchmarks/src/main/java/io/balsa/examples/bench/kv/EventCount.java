package io.balsa.examples.bench.kv;

import com.google.protobuf.CodedInputStream;
import io.balsa.kv.proto.WatchResponse;
import java.io.IOException;
import java.io.InputStream;

/** Decodes only the number of events in a watch response. */
final class EventCount {
  /** The decoded value of a response that confirms the creation of a watcher. */
  static final int CREATED = -1;

  static final int CANCELED = -2;

  private static final int TAG_BITS = 3;

  private EventCount() {}

  static Integer decode(InputStream stream) throws IOException {
    // Reading from the stream directly would allocate a buffer of 4 KiB per message.
    byte[] bytes = stream.readNBytes(stream.available());
    CodedInputStream message = CodedInputStream.newInstance(bytes);
    int events = 0;
    for (int tag = message.readTag(); tag != 0; tag = message.readTag()) {
      switch (tag >>> TAG_BITS) {
        case WatchResponse.CREATED_FIELD_NUMBER -> {
          return CREATED;
        }
        case WatchResponse.CANCELED_FIELD_NUMBER -> {
          return CANCELED;
        }
        case WatchResponse.EVENTS_FIELD_NUMBER -> {
          events++;
          message.skipRawBytes(message.readRawVarint32());
        }
        default -> {
          boolean more = message.skipField(tag);
          if (!more) {
            return events;
          }
        }
      }
    }
    return events;
  }
}
