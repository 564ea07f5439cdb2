package io.balsa.kv.server.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.members.PeerPortService;
import io.balsa.kv.proto.members.MembersRequest;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.proto.members.Replacement;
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
    return request(
        peer,
        MembersRequest.newBuilder().setLinearizable(linearizable).setLineEnd("\n").build(),
        timeout);
  }

  /** Replaces a member and returns the new member list. Fails if no confirmation arrives in time. Idempotent. */
  public CompletableFuture<MembersResponse> replace(
      URI peer, Replacement replacement, Duration timeout) {
    return request(peer, MembersRequest.newBuilder().setReplacement(replacement).build(), timeout);
  }

  /** Completes if the process at the URL is the one that requests this replacement. */
  public CompletableFuture<?> confirm(URI peer, Replacement replacement, Duration timeout) {
    return request(peer, confirmation(replacement), timeout);
  }

  static MembersRequest confirmation(Replacement replacement) {
    return MembersRequest.newBuilder().setConfirmation(replacement).build();
  }

  private CompletableFuture<MembersResponse> request(
      URI peer, MembersRequest question, Duration timeout) {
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
