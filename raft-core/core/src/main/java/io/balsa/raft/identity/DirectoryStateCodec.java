package io.balsa.raft.identity;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.model.UnsupportedFormatException.Origin;
import io.balsa.raft.protocol.bootstrap.Cluster;
import io.balsa.raft.protocol.bootstrap.DirectoryState;
import io.balsa.raft.protocol.bootstrap.DirectoryState.Ballot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The bytes of a {@link DirectoryState}, on disk and between hosts. Stateless. */
public final class DirectoryStateCodec {
  private static final int VERSION = 1;

  private DirectoryStateCodec() {}

  public static Bytes encode(DirectoryState state) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeByte(VERSION);
      out.writeUTF(state.node().value());
      long id = state.proposal().map(Cluster::id).orElse(0L);
      for (long number :
          List.of(
              state.directory(),
              state.origin(),
              state.promised().round(),
              state.promised().owner(),
              state.accepted().round(),
              state.accepted().owner(),
              id)) {
        out.writeLong(number);
      }
      out.writeBoolean(state.isDecided());
      out.writeShort(state.hosts().size());
      for (NodeId host : state.hosts()) {
        out.writeUTF(host.value());
        out.writeLong(state.proposal().map(cluster -> cluster.founders().get(host)).orElse(0L));
      }
      out.write(state.proposal().map(Cluster::secret).orElse(Bytes.EMPTY).toByteArray());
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
          id == 0 ? Optional.empty() : Optional.of(new Cluster(id, readSecret(in), founders));
      return new DirectoryState(
          node, directory, origin, hosts, promised, accepted, proposal, isDecided);
    } catch (IOException e) {
      throw new IllegalArgumentException("the identity is truncated", e);
    }
  }

  private static Bytes readSecret(DataInputStream in) throws IOException {
    byte[] secret = new byte[Cluster.SECRET_BYTES];
    in.readFully(secret);
    return Bytes.wrap(secret);
  }

  /** Like {@link #decode}, for the identity that a log store has stored. Reports invalid bytes as a {@link StorageException}. */
  public static DirectoryState decodeStored(Bytes stored) {
    if (stored.size() > 0) {
      UnsupportedFormatException.check(
          "the log", "identity format", stored.asByteBuffer().get(), VERSION);
    }
    requireSecret("the log", stored);
    try {
      return decode(stored);
    } catch (IllegalArgumentException e) {
      throw new StorageException(e.getMessage() + ", which this version can't read", e);
    }
  }

  /**
   * Throws an {@link UnsupportedFormatException} for a state that lacks only the secret of its cluster, as those of development
   * builds do. Accepts all other bytes.
   */
  public static void requireSecret(String data, Bytes stored) {
    Bytes padded =
        Bytes.wrap(Arrays.copyOf(stored.toByteArray(), stored.size() + Cluster.SECRET_BYTES));
    if (isState(padded)) {
      throw new UnsupportedFormatException(
          data,
          Origin.OLDER,
          "identity format " + VERSION + " without a cluster secret",
          "identity format " + VERSION + " with one");
    }
  }

  private static boolean isState(Bytes bytes) {
    try {
      return encode(decode(bytes)).equals(bytes);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}
