package io.balsa.kv.server.config;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * The two facts that members keep in Kubernetes: how many they should be, and which cluster they are (decision 87). Thread-safe. Each
 * method blocks for a few seconds at most.
 */
public interface StatefulSetApi {
  /** One version of the bootstrap record. */
  record Recorded(Content content, String version) {}

  /** What the bootstrap record says. */
  sealed interface Content {}

  /** No cluster has started yet, and the pods with these ordinals have found their volumes empty. */
  record Unfounded(Set<Integer> emptyPods) implements Content {
    public Unfounded {
      emptyPods = Set.copyOf(emptyPods);
    }
  }

  /** @param isReplacement whether this cluster was restored in place of one that was marked as lost */
  record Cluster(long id, boolean isReplacement) implements Content {
    public boolean replaces(long other) {
      return isReplacement && id != other;
    }
  }

  /** The operator allows one restore to replace the cluster. */
  record Lost() implements Content {}

  /** Returns the desired number of pods. The value is never from a cache. */
  int replicas() throws IOException;

  /** Returns the bootstrap record; empty only if Kubernetes confirms that there is none. */
  Optional<Recorded> readRecord() throws IOException;

  /** Writes the bootstrap record, unless it has changed since it was read. After an exception, the outcome is unknown. */
  void writeRecord(Optional<Recorded> read, Content content) throws IOException;

  /** Returns the name of the ConfigMap that holds the bootstrap record of a StatefulSet. */
  static String recordName(String set) {
    return set + "-bootstrap";
  }
}
