package io.balsa.examples.chaos.model;

import java.util.Optional;

/**
 * A change of a key, as reported by a watch. Immutable.
 * @param put the new version, or empty for a deletion
 * @param previous the previous version, if the watch requested it and the key existed
 */
public record KvEvent(
    long revision, String key, Optional<Version> put, Optional<Version> previous) {
  public boolean isDelete() {
    return put.isEmpty();
  }
}
