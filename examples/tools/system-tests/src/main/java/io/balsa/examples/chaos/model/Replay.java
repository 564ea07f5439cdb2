package io.balsa.examples.chaos.model;

import io.balsa.kv.state.RequestModel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The expected state of the store at one revision, advanced event by event. Single-threaded. */
public final class Replay {
  private final Map<String, Version> keys = new TreeMap<>();
  private long revision = 1;

  public long revision() {
    return revision;
  }

  public Optional<Version> get(String key) {
    return Optional.ofNullable(keys.get(key));
  }

  /** Returns a live view of all existing keys, in order. */
  public Map<String, Version> keys() {
    return keys;
  }

  /**
   * Returns the outcome that the reference model expects of a request in this state. Assumes that every lease exists, and that
   * the request reads no history.
   */
  public RequestModel.Outcome evaluate(KvRequest request) {
    RequestModel.Keys current =
        (key, end, at) ->
            get(key.toStringUtf8()).map(found -> found.toKeyValue(key)).stream().toList();
    return RequestModel.evaluate(request.txn(), current, revision, 0, lease -> true);
  }

  /** Applies the events of the next revision, and returns how they contradict the previous state. */
  public List<String> advance(List<KvEvent> events) {
    List<String> contradictions = new ArrayList<>();
    long next = events.get(0).revision();
    if (next != revision + 1) {
      contradictions.add("revision " + revision + " is followed by " + next);
    }
    Map<String, Optional<Version>> changes = new LinkedHashMap<>();
    for (KvEvent event : events) {
      Optional<Version> before = changes.getOrDefault(event.key(), get(event.key()));
      Optional<Version> after = event.put();
      if (after.isPresent()) {
        long create = before.map(Version::create).orElse(next);
        long count = before.map(Version::version).orElse(0L) + 1;
        Version version = after.get();
        if (version.create() != create || version.version() != count || version.mod() != next) {
          contradictions.add(
              event + " should have create " + create + ", version " + count + ", mod " + next);
        }
      } else if (before.isEmpty()) {
        contradictions.add(event + " deletes an absent key");
      }
      if (!event.previous().equals(before)) {
        contradictions.add(event + " should have the previous version " + before);
      }
      changes.put(event.key(), after);
    }
    changes.forEach(
        (key, after) -> after.ifPresentOrElse(v -> keys.put(key, v), () -> keys.remove(key)));
    revision = next;
    return contradictions;
  }
}
