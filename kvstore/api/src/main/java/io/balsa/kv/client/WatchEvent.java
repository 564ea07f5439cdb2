package io.balsa.kv.client;

import io.balsa.kv.proto.Event;
import java.util.Optional;

/**
 * A change of a key.
 *
 * @param revision the revision of the change. All changes of a transaction have the same revision
 * @param current the new value; empty if the key was deleted
 * @param previous the old value; empty if the key didn't exist, or if the old value has been compacted
 */
public record WatchEvent(
    String key, long revision, Optional<KeyValue> current, Optional<KeyValue> previous) {

  static WatchEvent of(Event event) {
    return new WatchEvent(
        event.getKv().getKey().toStringUtf8(),
        event.getKv().getModRevision(),
        event.getType() == Event.EventType.PUT
            ? Optional.of(KeyValue.of(event.getKv()))
            : Optional.empty(),
        event.hasPrevKv() ? Optional.of(KeyValue.of(event.getPrevKv())) : Optional.empty());
  }

  public boolean isDelete() {
    return current.isEmpty();
  }
}
