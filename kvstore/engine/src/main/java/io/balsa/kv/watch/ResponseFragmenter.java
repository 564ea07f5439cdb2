package io.balsa.kv.watch;

import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchResponse;
import java.util.ArrayList;
import java.util.List;

/** Splits a large response for clients that support fragments. */
final class ResponseFragmenter {
  private ResponseFragmenter() {}

  /**
   * Splits a response into fragments below a size. A fragment with a single event may exceed it. The last fragment keeps the
   * fragment flag of the response.
   */
  static List<WatchResponse> split(WatchResponse whole, long fragmentBytes) {
    if (whole.getSerializedSize() < fragmentBytes || whole.getEventsCount() < 2) {
      return List.of(whole);
    }
    WatchResponse template = whole.toBuilder().clearEvents().setFragment(true).build();
    List<WatchResponse> fragments = new ArrayList<>();
    WatchResponse.Builder fragment = template.toBuilder();
    long bytes = template.getSerializedSize();
    for (Event event : whole.getEventsList()) {
      long eventBytes =
          CodedOutputStream.computeMessageSize(WatchResponse.EVENTS_FIELD_NUMBER, event);
      if (fragment.getEventsCount() > 0 && bytes + eventBytes >= fragmentBytes) {
        fragments.add(fragment.build());
        fragment = template.toBuilder();
        bytes = template.getSerializedSize();
      }
      fragment.addEvents(event);
      bytes += eventBytes;
    }
    fragments.add(fragment.setFragment(whole.getFragment()).build());
    return fragments;
  }
}
