package io.balsa.raft.model;

/**
 * The ids of a host's cluster and of its data directory. Both are unique, and never change once they are set.
 *
 * @param cluster the id that the cluster received at its bootstrap; 0 while the directory belongs to no cluster
 * @param directory the id that the directory received at its first use. A host that loses its disk gets a new one
 */
public record HostIdentity(long cluster, long directory) {
  /** The cluster id of a host that belongs to no cluster yet. */
  public static final long NO_CLUSTER = 0;

  /** Stands for the id of a directory that isn't known or recorded. */
  public static final long NO_DIRECTORY = 0;

  public static final HostIdentity NONE = new HostIdentity(NO_CLUSTER, NO_DIRECTORY);

  /** Returns whether two cluster ids are known, and differ. */
  public static boolean areForeign(long cluster, long other) {
    return cluster != NO_CLUSTER && other != NO_CLUSTER && cluster != other;
  }

  /** Formats an id as logs and errors show it: as 16 hexadecimal digits. */
  public static String format(long id) {
    return "%016x".formatted(id);
  }

  @Override
  public String toString() {
    return "directory "
        + format(directory)
        + (cluster == NO_CLUSTER ? " of no cluster" : " of cluster " + format(cluster));
  }
}
