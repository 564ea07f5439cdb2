package io.balsa.kv.server.directory;

import io.balsa.kv.model.StartupException;

/** Thrown when the member has been removed from its cluster and must not start again. */
public final class RemovedException extends StartupException {
  private static final long serialVersionUID = 1L;

  /** The message starts with etcd's text. */
  public RemovedException(java.nio.file.Path dataDir) {
    super(
        "the member has been permanently removed from the cluster. The other members hold the data. To use this host again, "
            + stepsToJoin("the data directory " + dataDir)
            + ". With --balsa-stateful-set, the next start does this by itself");
  }

  /** Returns the advice on how a host whose directory belongs to no member joins the cluster again. */
  public static String stepsToJoin(String directory) {
    return "move "
        + directory
        + " away, add a new member (etcdctl member add) and start it with --initial-cluster-state=existing";
  }
}
