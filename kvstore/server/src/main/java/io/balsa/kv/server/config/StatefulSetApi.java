package io.balsa.kv.server.config;

import java.io.IOException;
import java.util.Optional;

/**
 * The two facts that members keep in Kubernetes: how many they should be, and which cluster they are (decision 87). Thread-safe. Each
 * method blocks for a few seconds at most.
 */
public interface StatefulSetApi {
  /**
   * One version of the bootstrap record.
   *
   * @param cluster empty if the operator has marked the cluster as lost
   */
  record Recorded(Optional<Long> cluster, String version) {}

  /** Returns the desired number of pods. The value is never from a cache. */
  int replicas() throws IOException;

  /** Returns the bootstrap record; empty only if Kubernetes confirms that there is none. */
  Optional<Recorded> readRecord() throws IOException;

  /** Writes the bootstrap record, unless it has changed since it was read. After an exception, the outcome is unknown. */
  void writeRecord(Optional<Recorded> read, long cluster) throws IOException;

  /** Returns the name of the ConfigMap that holds the bootstrap record of a StatefulSet. */
  static String recordName(String set) {
    return set + "-bootstrap";
  }
}
