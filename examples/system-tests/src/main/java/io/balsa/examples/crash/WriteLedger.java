package io.balsa.examples.crash;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Records all writes and their outcomes. Each write has its own key and is never retried. Thread-safe. */
final class WriteLedger {

  /** The revision of a write with an unknown outcome. */
  private static final long UNKNOWN = 0;

  /** One write. The revision is 0 if the outcome is unknown. */
  record Write(String value, long revision) {
    boolean isAcknowledged() {
      return revision != UNKNOWN;
    }
  }

  private final Map<String, Write> writes = new ConcurrentHashMap<>();

  /** Records a write. Must be called before the request is sent. */
  void begin(String key, String value) {
    if (writes.put(key, new Write(value, UNKNOWN)) != null) {
      throw new IllegalStateException(key + " is written twice");
    }
  }

  void acknowledge(String key, String value, long revision) {
    writes.put(key, new Write(value, revision));
  }

  /** Returns the write with this key. */
  Optional<Write> write(String key) {
    return Optional.ofNullable(writes.get(key));
  }

  /** Returns all writes ordered by key. */
  Map<String, Write> writes() {
    return new TreeMap<>(writes);
  }

  long acknowledged() {
    return writes.values().stream().filter(Write::isAcknowledged).count();
  }

  long unknown() {
    return writes.size() - acknowledged();
  }
}
