package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.WatchSession;
import java.util.Map;

/**
 * A request of a reflector, which fills the cache of a Kubernetes API server: a list of all objects, then watches from
 * the list's revision on. Immutable.
 */
public sealed interface ReflectorStep {
  String prefix();

  /** @param revisionMin the revision that the cache had already reached */
  record ListObjects(String prefix, long revisionMin) implements ReflectorStep {}

  record Watch(String prefix, long startRevision) implements ReflectorStep {}

  /** The response to a complete list. */
  record Listed(long revision, Map<String, Version> objects) {
    public Listed {
      objects = Map.copyOf(objects);
    }
  }

  /** The result of a watch that has ended for any reason, with all its responses. */
  record Watched(WatchSession session) {}
}
