package io.balsa.examples.chaos.model;

import io.balsa.kv.proto.Event;
import java.util.Optional;

/**
 * A change of a key, as reported by a watch. Immutable.
 * @param put the new version, or empty for a deletion
 * @param previous the previous version, if the watch requested it and the key existed
 */
public record KvEvent(
    long revision, String key, Optional<Version> put, Optional<Version> previous) {
  public static KvEvent of(Event event) {
    boolean deletes = event.getType() == Event.EventType.DELETE;
    return new KvEvent(
        event.getKv().getModRevision(),
        event.getKv().getKey().toStringUtf8(),
        deletes ? Optional.empty() : Optional.of(Version.of(event.getKv())),
        event.hasPrevKv() ? Optional.of(Version.of(event.getPrevKv())) : Optional.empty());
  }

  public boolean isDelete() {
    return put.isEmpty();
  }
}
