package io.balsa.raft.comparison;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.SortedSet;

/**
 * A log entry of the divergence check between replicas. It is encoded as a magic number, a kind, and the fields. Only members
 * propose it.
 */
public sealed interface ComparisonCommand {
  int MAGIC = 0xBA15D1FF;
  byte BEGIN = 1;
  byte REPORT = 2;
  byte VERDICT = 3;
  byte SWITCH = 4;

  /**
   * Begins a round, whose number is the index of this entry, and abandons the previous one.
   *
   * @param version the group's finalized version, for {@code StateMachine.captureDigest}
   * @param chosen the host whose state an administrator wants to keep; usually empty
   * @param needsContent whether digests of the writes have differed, so that the replicas must digest their states
   */
  record Begin(int version, String chosen, boolean needsContent) implements ComparisonCommand {
    @Override
    public void writeTo(DataOutput out) throws IOException {
      out.writeByte(BEGIN);
      out.writeInt(version);
      out.writeUTF(chosen);
      out.writeBoolean(needsContent);
    }
  }

  /** Reports a replica's digest for a comparison round. It may be appended after the round's correct digest was declared. */
  record Report(long round, NodeId replica, ReplicaDigest digest, Standing standing)
      implements ComparisonCommand {
    @Override
    public void writeTo(DataOutput out) throws IOException {
      out.writeByte(REPORT);
      out.writeLong(round);
      out.writeUTF(replica.value());
      digest.writeTo(out);
      out.writeLong(standing.rank());
    }
  }

  /**
   * Declares which digest is the correct one for the group. The command has an effect only while the round awaits a verdict.
   *
   * @param unheard the voters whose missing reports could change it. If there are any, it is provisional, and otherwise final
   * @param members the present members; the divergence of all others is forgotten
   * @param loss empty, or a text for operators if no replica has continued the history of the last verdict
   */
  record Verdict(
      long round,
      ReplicaDigest digest,
      SortedSet<NodeId> unheard,
      SortedSet<NodeId> members,
      String loss)
      implements ComparisonCommand {
    @Override
    public void writeTo(DataOutput out) throws IOException {
      out.writeByte(VERDICT);
      out.writeLong(round);
      digest.writeTo(out);
      Encoding.writeNodes(unheard, out);
      Encoding.writeNodes(members, out);
      out.writeUTF(loss);
    }
  }

  /** Turns the digests on or off on all replicas. A change forgets all earlier results and findings. */
  record Switch(boolean isOn) implements ComparisonCommand {
    @Override
    public void writeTo(DataOutput out) throws IOException {
      out.writeByte(SWITCH);
      out.writeBoolean(isOn);
    }
  }

  /** Writes the kind and the fields. */
  void writeTo(DataOutput out) throws IOException;

  default Bytes encode() {
    return Encoding.encode(out -> {
      out.writeInt(MAGIC);
      writeTo(out);
    });
  }

  static boolean hasMagic(Bytes payload) {
    return payload.size() >= Integer.BYTES && payload.asByteBuffer().getInt() == MAGIC;
  }

  static ComparisonCommand readFrom(DataInput in) throws IOException {
    byte kind = in.readByte();
    return switch (kind) {
      case BEGIN -> new Begin(in.readInt(), in.readUTF(), in.readBoolean());
      case REPORT ->
          new Report(
              in.readLong(),
              NodeId.of(in.readUTF()),
              ReplicaDigest.readFrom(in),
              new Standing(in.readLong()));
      case VERDICT ->
          new Verdict(
              in.readLong(),
              ReplicaDigest.readFrom(in),
              Encoding.readNodes(in),
              Encoding.readNodes(in),
              in.readUTF());
      case SWITCH -> new Switch(in.readBoolean());
      default -> throw new IOException("a newer version of Balsa wrote the kind " + kind);
    };
  }
}
