package io.balsa.kv.server.config;

import io.balsa.kv.members.InitialCluster;
import java.net.URI;
import java.util.List;

/** Finds the initial members of a new cluster. Only used for the first start of a member. */
public interface ClusterDiscovery {

  /** The member that is starting, with its advertised peer URLs and {@code --initial-cluster-token}. */
  record Self(String name, List<URI> peerUrls, String clusterToken) {}

  /**
   * Returns the initial members, including the given one. May block for as long as other members are missing.
   *
   * @throws io.balsa.kv.model.StartupException if the members can't be determined; the text says what to change
   */
  InitialCluster discover(Self self);
}
