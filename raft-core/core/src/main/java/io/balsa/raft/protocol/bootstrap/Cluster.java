package io.balsa.raft.protocol.bootstrap;

import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of a cluster's bootstrap.
 *
 * @param id random, and never 0
 * @param founders the directory ids of the hosts that took part in the bootstrap
 */
public record Cluster(long id, SortedMap<NodeId, Long> founders) {
  public Cluster {
    founders = Collections.unmodifiableSortedMap(new TreeMap<>(founders));
  }

  @Override
  public String toString() {
    return "cluster " + HostIdentity.format(id);
  }
}
