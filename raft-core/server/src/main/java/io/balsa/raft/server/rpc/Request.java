package io.balsa.raft.server.rpc;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.spi.Transport.ClientHandler;

/**
 * A client's request.
 *
 * @param group the name of the group; empty for a request to the host
 * @param seenIndex the last entry whose effect the client has seen; only for {@link Kind#LOCAL}
 */
public record Request(Kind kind, String group, long seenIndex, Bytes body) {
  /** The size limit of a body. It leaves room for the other fields of a request or a response. */
  public static final int BODY_BYTES_MAX = ClientHandler.BYTES_MAX - 256;

  public Request(Kind kind, String group, Bytes body) {
    this(kind, group, 0, body);
  }

  public Request after(long index) {
    return new Request(kind, group, index, body);
  }

  /** @param cluster the cluster that the client expects; 0 if unknown */
  public Bytes encode(long cluster) {
    return Protobuf.encode(
        WireRequest.newBuilder()
            .setKind(kind)
            .setCluster(cluster)
            .setGroup(group)
            .setSeenIndex(seenIndex)
            .setBody(Protobuf.wrap(body)));
  }

  public static Request of(WireRequest wire) {
    return new Request(
        wire.getKind(), wire.getGroup(), wire.getSeenIndex(), Protobuf.unwrap(wire.getBody()));
  }
}
