package io.balsa.raft.protocol.bootstrap;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Cluster;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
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
  private static final int VERSION = 1;

  /** An attempt to bootstrap. Only the directory {@code owner} proposes a cluster in it. */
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

  public Bytes encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeByte(VERSION);
      out.writeUTF(node.value());
      long id = proposal.map(Cluster::id).orElse(0L);
      for (long number :
          List.of(
              directory,
              origin,
              promised.round,
              promised.owner,
              accepted.round,
              accepted.owner,
              id)) {
        out.writeLong(number);
      }
      out.writeBoolean(isDecided);
      out.writeShort(hosts.size());
      for (NodeId host : hosts) {
        out.writeUTF(host.value());
        out.writeLong(proposal.map(cluster -> cluster.founders().get(host)).orElse(0L));
      }
    } catch (IOException e) {
      throw new AssertionError("writing to memory can't fail", e);
    }
    return Bytes.wrap(bytes.toByteArray());
  }

  /** @throws IllegalArgumentException if the bytes aren't an encoded state */
  public static DirectoryState decode(Bytes encoded) {
    try (DataInputStream in =
        new DataInputStream(new ByteArrayInputStream(encoded.toByteArray()))) {
      int version = in.readByte();
      if (version != VERSION) {
        throw new IllegalArgumentException("the identity has the unknown format " + version);
      }
      NodeId node = NodeId.of(in.readUTF());
      long directory = in.readLong();
      long origin = in.readLong();
      Ballot promised = new Ballot(in.readLong(), in.readLong());
      Ballot accepted = new Ballot(in.readLong(), in.readLong());
      long id = in.readLong();
      boolean isDecided = in.readBoolean() && id != 0;
      SortedMap<NodeId, Long> founders = new TreeMap<>();
      for (int i = in.readUnsignedShort(); i > 0; i--) {
        founders.put(NodeId.of(in.readUTF()), in.readLong());
      }
      SortedSet<NodeId> hosts = new TreeSet<>(founders.keySet());
      founders.values().removeIf(absent -> absent == 0);
      Optional<Cluster> proposal =
          id == 0 ? Optional.empty() : Optional.of(new Cluster(id, founders));
      return new DirectoryState(
          node, directory, origin, hosts, promised, accepted, proposal, isDecided);
    } catch (IOException e) {
      throw new IllegalArgumentException("the identity is truncated", e);
    }
  }
}
