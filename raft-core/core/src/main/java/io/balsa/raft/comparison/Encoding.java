package io.balsa.raft.comparison;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.StorageException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.SortedSet;
import java.util.TreeSet;

/** Converts the commands and the state of a comparison to bytes, and back. */
final class Encoding {
  private Encoding() {}

  interface Encoder {
    void writeTo(DataOutput out) throws IOException;
  }

  interface Decoder<T> {
    T readFrom(DataInput in) throws IOException;
  }

  static Bytes encode(Encoder encoder) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      encoder.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new AssertionError("writing to memory can't fail", e);
    }
    return Bytes.wrap(bytes.toByteArray());
  }

  static <T> T decode(Bytes bytes, Decoder<T> decoder) {
    try {
      return decoder.readFrom(new DataInputStream(bytes.readWith(ByteArrayInputStream::new)));
    } catch (IOException e) {
      throw new StorageException("can't read a comparison of the replicas: " + e, e);
    }
  }

  static void writeNodes(SortedSet<NodeId> nodes, DataOutput out) throws IOException {
    out.writeInt(nodes.size());
    for (NodeId node : nodes) {
      out.writeUTF(node.value());
    }
  }

  static SortedSet<NodeId> readNodes(DataInput in) throws IOException {
    SortedSet<NodeId> nodes = new TreeSet<>();
    for (int left = in.readInt(); left > 0; left--) {
      nodes.add(NodeId.of(in.readUTF()));
    }
    return nodes;
  }
}
