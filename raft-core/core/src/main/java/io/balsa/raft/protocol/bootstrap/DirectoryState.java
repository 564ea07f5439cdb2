package io.balsa.raft.protocol.bootstrap;

import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The durable identity of a data directory, with its part in the {@link Bootstrap}.
 *
 * @param origin a fingerprint of the data with which the directory or its cluster began; 0 unless it was restored
 * @param hosts the hosts that take part in the bootstrap; empty if none was requested
 * @param promised the highest ballot that this directory has seen
 * @param accepted the ballot in which this directory accepted {@code proposal}
 * @param isDecided whether {@code proposal} is final, so that the directory belongs to this cluster
 */
public record DirectoryState(
    NodeId node,
    long directory,
    long origin,
    SortedSet<NodeId> hosts,
    Ballot promised,
    Ballot accepted,
    Optional<Cluster> proposal,
    boolean isDecided) {

  /** A Paxos ballot: one attempt to bootstrap a cluster. Only the directory with the id {@code owner} may propose in it. */
  public record Ballot(long round, long owner) {
    static final Ballot NONE = new Ballot(0, 0);

    boolean isAbove(Ballot other) {
      return round != other.round ? round > other.round : owner > other.owner;
    }
  }

  /** Returns the state of a directory at its first use. */
  public static DirectoryState unused(NodeId node, long directory, long origin) {
    return new DirectoryState(
        node,
        directory,
        origin,
        new TreeSet<>(),
        Ballot.NONE,
        Ballot.NONE,
        Optional.empty(),
        false);
  }

  /** Returns the cluster to which the directory belongs. */
  public Optional<Cluster> cluster() {
    return isDecided ? proposal : Optional.empty();
  }

  public HostIdentity identity() {
    return new HostIdentity(cluster().map(Cluster::id).orElse(0L), directory);
  }

  /**
   * Returns this state with another cluster id, for a copied directory that becomes part of a separate cluster. The directory
   * must already belong to a cluster.
   */
  public DirectoryState forkedAs(long id) {
    Optional<Cluster> copy = cluster().map(original -> original.forkedAs(id));
    return new DirectoryState(node, directory, origin, hosts, promised, accepted, copy, isDecided);
  }

  DirectoryState promising(Ballot ballot, SortedSet<NodeId> among) {
    return new DirectoryState(node, directory, origin, among, ballot, accepted, proposal, false);
  }

  DirectoryState accepting(Cluster cluster) {
    return new DirectoryState(
        node, directory, origin, hosts, promised, promised, Optional.of(cluster), false);
  }

  /** Returns this directory as a part of the cluster that {@code other} has accepted. */
  DirectoryState joining(DirectoryState other) {
    return new DirectoryState(
        node, directory, other.origin, other.hosts, promised, accepted, other.proposal, true);
  }
}
