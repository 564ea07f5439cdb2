package io.balsa.raft.client;

import io.balsa.raft.client.wire.ClientWire.Kind;
import io.balsa.raft.client.wire.ClientWire.WireRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.spi.Transport.ClientHandler;

/**
 * A client's request.
 *
 * @param cluster the cluster that the client expects; 0 if unknown
 * @param seenIndex the last entry whose effect the client has seen; only for {@link Kind#LOCAL}
 */
record Request(Kind kind, long cluster, GroupId group, long seenIndex, Bytes body) {
  /** Leaves room for the other fields of a request or a response. */
  static final int BODY_BYTES_MAX = ClientHandler.BYTES_MAX - 64;

  Bytes encode() {
    return Protobuf.encode(
        WireRequest.newBuilder()
            .setKind(kind)
            .setCluster(cluster)
            .setGroup(group.value())
            .setSeenIndex(seenIndex)
            .setBody(Protobuf.wrap(body)));
  }

  static Request decode(Bytes encoded) {
    WireRequest wire = Protobuf.decode(WireRequest.parser(), encoded);
    return new Request(
        wire.getKind(),
        wire.getCluster(),
        GroupId.of(wire.getGroup()),
        wire.getSeenIndex(),
        Protobuf.unwrap(wire.getBody()));
  }
}
