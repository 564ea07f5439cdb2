package io.balsa.kv.server.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.members.PeerPortService;
import io.balsa.kv.proto.members.MembersRequest;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.raft.model.Bytes;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The client of {@link PeerPortService}: queries a peer port without being a peer. Thread-safe; no method blocks. */
public final class PeerPortClient {
  private final PeerPort port;

  public PeerPortClient(PeerPort port) {
    this.port = port;
  }

  /** Requests the member list. A linearizable read requires a leader. The future fails after the timeout. */
  public CompletableFuture<MembersResponse> requestMembers(
      URI peer, boolean linearizable, Duration timeout) {
    MembersRequest question =
        MembersRequest.newBuilder().setLinearizable(linearizable).setLineEnd("\n").build();
    return port.query(peer, Bytes.wrap(question.toByteArray()), timeout)
        .thenApply(PeerPortClient::parse);
  }

  static MembersResponse parse(Bytes answer) {
    try {
      return MembersResponse.parseFrom(answer.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("invalid response from the peer port", e);
    }
  }
}
