package io.balsa.kv.state.history;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import org.jspecify.annotations.Nullable;

/**
 * The part of an event that determines which rows a compaction removes.
 *
 * @param prev the version that the event superseded; {@link HistoryPosition#NONE} if the key didn't exist
 * @param indexedKey the key if the event has an index row (see {@link EventRow#isIndexed}); otherwise null
 */
record EventLink(
    HistoryPosition position,
    HistoryPosition prev,
    boolean isDelete,
    @Nullable ByteString indexedKey) {

  /** @param event an indexed event must contain its key */
  static EventLink of(HistoryPosition position, EventRow event) {
    // A copy, because the key may share its array with a large value.
    ByteString key =
        event.isIndexed() ? ByteString.copyFrom(event.key().asReadOnlyByteBuffer()) : null;
    return new EventLink(position, event.prev(), event.isDelete(), key);
  }
}
