package io.balsa.raft.model;

import io.balsa.raft.model.Membership.Versions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The format of memberships in the log, in snapshots and on the wire. */
final class MembershipCodec {
  /** The stored form of an empty {@link Versions#initialMax}. */
  private static final int NO_INITIAL_MAX = -1;

  /**
   * The version of the encoding. When you increase it, also increase the format numbers of the stores. Otherwise, they report a
   * membership in the older encoding as corruption.
   */
  private static final int VERSION = 6;

  private static final int MEMBERS_MAX = 10_000;

  private MembershipCodec() {}

  static Bytes encode(Membership membership) {
    try {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      DataOutputStream out = new DataOutputStream(bytes);
      out.writeByte(VERSION);
      writeNodes(out, membership.voters());
      writeNodes(out, membership.outgoingVoters());
      writeNodes(out, membership.learners());
      writeNodes(out, membership.promotable());
      out.writeInt(membership.endpoints().size());
      for (Map.Entry<NodeId, String> endpoint : membership.endpoints().entrySet()) {
        out.writeUTF(endpoint.getKey().value());
        out.writeUTF(endpoint.getValue());
      }
      writeNumbers(out, membership.priorities());
      writeNodes(out, membership.witnesses());
      out.writeInt(membership.data().members().size());
      for (Map.Entry<NodeId, Bytes> data : membership.data().members().entrySet()) {
        out.writeUTF(data.getKey().value());
        writeBytes(out, data.getValue());
      }
      writeBytes(out, membership.data().group());
      out.writeInt(membership.versions().finalized());
      writeNumbers(out, membership.versions().members());
      out.writeInt(membership.versions().initialMax().orElse(NO_INITIAL_MAX));
      out.writeInt(membership.directories().size());
      for (Map.Entry<NodeId, Long> directory : membership.directories().entrySet()) {
        out.writeUTF(directory.getKey().value());
        out.writeLong(directory.getValue());
      }
      return Bytes.wrap(bytes.toByteArray());
    } catch (IOException e) {
      throw new AssertionError("writing to memory can't fail", e);
    }
  }

  static Membership decode(Bytes encoded) {
    try (DataInputStream in =
        new DataInputStream(new ByteArrayInputStream(encoded.toByteArray()))) {
      int version = in.readByte();
      if (version != VERSION) {
        throw new IllegalArgumentException("unknown membership format version " + version);
      }
      Membership membership =
          new Membership(
              readNodes(in),
              readNodes(in),
              readNodes(in),
              readNodes(in),
              readMap(in, DataInput::readUTF),
              readMap(in, DataInput::readInt),
              readNodes(in),
              new Membership.Data(readMap(in, MembershipCodec::readBytes), readBytes(in)),
              readVersions(in),
              readMap(in, DataInput::readLong));
      if (in.available() > 0) {
        throw new IllegalArgumentException(
            in.available() + " unexpected bytes follow the membership");
      }
      return membership;
    } catch (IOException e) {
      throw new IllegalArgumentException("truncated membership: " + encoded, e);
    }
  }

  private static Versions readVersions(DataInputStream in) throws IOException {
    int finalized = in.readInt();
    SortedMap<NodeId, Integer> members = readMap(in, DataInput::readInt);
    int initialMax = in.readInt();
    return new Versions(
        finalized,
        members,
        initialMax == NO_INITIAL_MAX ? OptionalInt.empty() : OptionalInt.of(initialMax));
  }

  private static void writeNodes(DataOutputStream out, SortedSet<NodeId> nodes) throws IOException {
    out.writeInt(nodes.size());
    for (NodeId node : nodes) {
      out.writeUTF(node.value());
    }
  }

  private static void writeNumbers(DataOutput out, Map<NodeId, Integer> numbers)
      throws IOException {
    out.writeInt(numbers.size());
    for (Map.Entry<NodeId, Integer> number : numbers.entrySet()) {
      out.writeUTF(number.getKey().value());
      out.writeInt(number.getValue());
    }
  }

  private static SortedSet<NodeId> readNodes(DataInputStream in) throws IOException {
    SortedSet<NodeId> nodes = new TreeSet<>();
    for (int i = readCount(in); i > 0; i--) {
      nodes.add(NodeId.of(in.readUTF()));
    }
    return nodes;
  }

  private interface ValueReader<V> {
    V read(DataInput in) throws IOException;
  }

  private static <V> SortedMap<NodeId, V> readMap(DataInputStream in, ValueReader<V> value)
      throws IOException {
    SortedMap<NodeId, V> values = new TreeMap<>();
    for (int i = readCount(in); i > 0; i--) {
      values.put(NodeId.of(in.readUTF()), value.read(in));
    }
    return values;
  }

  private static void writeBytes(DataOutput out, Bytes bytes) throws IOException {
    out.writeShort(bytes.size());
    bytes.writeTo(out);
  }

  private static Bytes readBytes(DataInput in) throws IOException {
    byte[] bytes = new byte[in.readUnsignedShort()];
    in.readFully(bytes);
    return Bytes.wrap(bytes);
  }

  private static int readCount(DataInputStream in) throws IOException {
    int count = in.readInt();
    if (count < 0 || count > MEMBERS_MAX) {
      throw new IllegalArgumentException("invalid number of members: " + count);
    }
    return count;
  }
}
