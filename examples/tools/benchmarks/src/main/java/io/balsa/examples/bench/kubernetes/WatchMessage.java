package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.balsa.examples.bench.kv.AsyncCall;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * A watch response, reduced to the revisions of its events. Immutable.
 *
 * @param revisions the mod revision of each event; empty in a progress notification
 */
record WatchMessage(boolean isCreated, boolean isCanceled, long[] revisions) {
  private static final long[] NONE = {};

  static final MethodDescriptor<WatchRequest, WatchMessage> WATCH =
      AsyncCall.decoding(WatchGrpc.getWatchMethod(), WatchMessage::decode);

  private static WatchMessage decode(InputStream stream) throws IOException {
    CodedInputStream message = CodedInputStream.newInstance(stream, ListPage.BUFFER_BYTES);
    boolean created = false;
    boolean canceled = false;
    long[] revisions = NONE;
    for (int tag = message.readTag(); tag != 0; tag = message.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case WatchResponse.CREATED_FIELD_NUMBER -> created = message.readBool();
        case WatchResponse.CANCELED_FIELD_NUMBER -> canceled = message.readBool();
        case WatchResponse.EVENTS_FIELD_NUMBER -> {
          revisions = Arrays.copyOf(revisions, revisions.length + 1);
          revisions[revisions.length - 1] = modRevision(message);
        }
        default -> {
          var unused = message.skipField(tag);
        }
      }
    }
    return new WatchMessage(created, canceled, revisions);
  }

  /** Reads the revision of the next event, and skips everything else. */
  private static long modRevision(CodedInputStream message) throws IOException {
    long revision = 0;
    int eventLimit = message.pushLimit(message.readRawVarint32());
    for (int tag = message.readTag(); tag != 0; tag = message.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) != Event.KV_FIELD_NUMBER) {
        var unused = message.skipField(tag);
        continue;
      }
      int limit = message.pushLimit(message.readRawVarint32());
      for (int field = message.readTag(); field != 0; field = message.readTag()) {
        if (WireFormat.getTagFieldNumber(field) == KeyValue.MOD_REVISION_FIELD_NUMBER) {
          revision = message.readInt64();
        } else {
          var unused = message.skipField(field);
        }
      }
      message.popLimit(limit);
    }
    message.popLimit(eventLimit);
    return revision;
  }
}
