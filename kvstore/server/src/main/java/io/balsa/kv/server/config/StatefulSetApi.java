package io.balsa.kv.server.config;

import java.io.IOException;
import java.util.Optional;

/**
 * The two facts that members keep in Kubernetes: how many they should be, and which cluster they are (decision 87). Thread-safe. Each
 * method blocks for a few seconds at most.
 */
public interface StatefulSetApi {
  /** Returns the desired number of pods. The value is never from a cache. */
  int replicas() throws IOException;

  /** Returns the cluster id in the bootstrap record; empty only if Kubernetes confirms that there is no record. */
  Optional<Long> recordedCluster() throws IOException;

  /** Creates the bootstrap record, unless it exists. After an exception, the outcome is unknown. */
  void recordCluster(long id) throws IOException;

  /** Returns the name of the ConfigMap that holds the bootstrap record of a StatefulSet. */
  static String recordName(String set) {
    return set + "-bootstrap";
  }
}
