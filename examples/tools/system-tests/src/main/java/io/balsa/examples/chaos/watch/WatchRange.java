package io.balsa.examples.chaos.watch;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.kv.proto.WatchCreateRequest;

/**
 * The range and options of a watch. Immutable.
 * @param to the exclusive end, or empty for only the key {@code from}, or {@code "\0"} for all keys from {@code from}
 *     on
 */
public record WatchRange(
    String from, String to, boolean puts, boolean deletes, boolean prevKv, boolean progress) {

  public static WatchRange allKeys() {
    return new WatchRange("\0", "\0", true, true, true, true);
  }

  public boolean matches(KvEvent event) {
    return contains(event.key()) && (event.isDelete() ? deletes : puts);
  }

  private boolean contains(String key) {
    if (to.isEmpty()) {
      return key.equals(from);
    }
    return key.compareTo(from) >= 0 && (to.equals("\0") || key.compareTo(to) < 0);
  }

  WatchCreateRequest request(long startRevision) {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(from))
            .setRangeEnd(ByteString.copyFromUtf8(to))
            .setStartRevision(startRevision)
            .setPrevKv(prevKv)
            .setProgressNotify(progress);
    if (!puts) {
      create.addFilters(WatchCreateRequest.FilterType.NOPUT);
    }
    if (!deletes) {
      create.addFilters(WatchCreateRequest.FilterType.NODELETE);
    }
    return create.build();
  }
}
