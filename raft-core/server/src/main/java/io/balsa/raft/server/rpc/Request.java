package io.balsa.raft.server.rpc;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.spi.Transport.ClientHandler;
import java.time.Duration;

/**
 * A client's request.
 *
 * @param group the name of the group; empty for a request to the host
 * @param seenIndex the last entry whose effect the client has seen; only for {@link Kind#LOCAL}
 * @param patience how long a query waits while its result equals {@code known}
 */
public record Request(
    Kind kind, String group, long seenIndex, Bytes body, Duration patience, Bytes known) {
  /** Leaves room for the other fields of a request or a response. */
  public static final int BODY_BYTES_MAX = ClientHandler.BYTES_MAX - 256;

  public static final Duration PATIENCE_MAX = Duration.ofSeconds(5);

  public Request(Kind kind, String group, Bytes body) {
    this(kind, group, 0, body, Duration.ZERO, Bytes.EMPTY);
  }

  public Request after(long index) {
    return new Request(kind, group, index, body, patience, known);
  }

  /** @param cluster the cluster that the client expects; 0 if unknown */
  public Bytes encode(long cluster) {
    return Protobuf.encode(
        WireRequest.newBuilder()
            .setKind(kind)
            .setCluster(cluster)
            .setGroup(group)
            .setSeenIndex(seenIndex)
            .setBody(Protobuf.wrap(body))
            .setWaitNanos(patience.toNanos())
            .setKnown(Protobuf.wrap(known)));
  }

  public static Request of(WireRequest wire) {
    return new Request(
        wire.getKind(),
        wire.getGroup(),
        wire.getSeenIndex(),
        Protobuf.unwrap(wire.getBody()),
        Duration.ofNanos(wire.getWaitNanos()),
        Protobuf.unwrap(wire.getKnown()));
  }
}
