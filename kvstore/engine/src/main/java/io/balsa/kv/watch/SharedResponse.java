package io.balsa.kv.watch;

import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchResponse;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A watch response for several watchers. All but the first of them share its encoding. Thread-safe. */
final class SharedResponse {
  private final WatchResponse withoutId;
  private volatile boolean wasWritten;
  private volatile byte @Nullable [] encoded;

  SharedResponse(ResponseHeader header, List<Event> events) {
    this.withoutId = WatchResponse.newBuilder().setHeader(header).addAllEvents(events).build();
  }

  /** Compares the events by identity, which is cheaper than comparing keys and values. */
  boolean hasEvents(List<Event> events) {
    if (events.size() != withoutId.getEventsCount()) {
      return false;
    }
    for (int i = 0; i < events.size(); i++) {
      if (events.get(i) != withoutId.getEvents(i)) {
        return false;
      }
    }
    return true;
  }

  WatchNotification forWatcher(Watcher watcher) {
    int idBytes =
        watcher.id == 0
            ? 0
            : CodedOutputStream.computeInt64Size(WatchResponse.WATCH_ID_FIELD_NUMBER, watcher.id);
    return new Addressed(this, watcher.id, idBytes + withoutId.getSerializedSize());
  }

  /** Most responses have a single watcher, which needs no encoded copy. */
  private void writeTo(CodedOutputStream target) throws IOException {
    if (wasWritten) {
      target.writeRawBytes(encoded());
    } else {
      wasWritten = true;
      withoutId.writeTo(target);
    }
  }

  private byte[] encoded() {
    byte[] bytes = encoded;
    if (bytes == null) {
      bytes = withoutId.toByteArray();
      encoded = bytes;
    }
    return bytes;
  }

  /** The response for one watcher: the watch id, then the shared fields. Parsers accept fields in any order. */
  record Addressed(SharedResponse shared, long id, int size) implements WatchNotification {
    @Override
    public WatchResponse response() {
      return shared.withoutId.toBuilder().setWatchId(id).build();
    }

    @Override
    public void writeTo(CodedOutputStream target) throws IOException {
      if (id != 0) {
        target.writeInt64(WatchResponse.WATCH_ID_FIELD_NUMBER, id);
      }
      shared.writeTo(target);
    }
  }
}
