package io.balsa.raft.message;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;

/** Implements {@link Message#sizeBytes}. Stateless and thread-safe. */
final class MessageSize {
  /** The estimated size of a message without its payload. */
  private static final int OVERHEAD_BYTES = 64;

  private static final int COMMAND_OVERHEAD_BYTES = 16;

  private MessageSize() {}

  static long of(Message message) {
    return switch (message) {
      case Message.AppendRequest request -> ofAppend(request);
      case Message.AbridgedAppend abridged ->
          ofAppend(abridged.append())
              + (long) COMMAND_OVERHEAD_BYTES * abridged.references().size();
      case Message.ProposeRequest request -> ofProposal(request);
      case Message.InstallSnapshotRequest request -> ofChunk(request);
      case Message.InstallSnapshotResponse response ->
          (long) OVERHEAD_BYTES + response.fingerprints().size();
      case Message.Introduction introduction -> (long) OVERHEAD_BYTES + introduction.state().size();
      case Message.PreVoteResponse response -> (long) OVERHEAD_BYTES + response.lineage().size();
      case Message.Pong pong ->
          OVERHEAD_BYTES
              + pong.roundTripNanos().keySet().stream()
                  .mapToLong(peer -> peer.value().length() + 2L * Long.BYTES)
                  .sum();
      case Message.PreVoteRequest _,
          Message.VoteRequest _,
          Message.VoteResponse _,
          Message.AppendAccepted _,
          Message.AppendRejected _,
          Message.HeartbeatRequest _,
          Message.HeartbeatResponse _,
          Message.Contradiction _,
          Message.Outvoted _,
          Message.TimeoutNow _,
          Message.ProposeAccepted _,
          Message.ProposeRejected _,
          Message.ReadIndexRequest _,
          Message.ReadIndexResponse _,
          Message.HostHeartbeat _,
          Message.Ping _ ->
          OVERHEAD_BYTES;
    };
  }

  private static long ofAppend(Message.AppendRequest request) {
    long bytes = OVERHEAD_BYTES;
    for (Entry entry : request.entries()) {
      bytes += entry.sizeBytes();
    }
    return bytes;
  }

  private static long ofProposal(Message.ProposeRequest request) {
    long bytes = OVERHEAD_BYTES;
    for (Bytes command : request.commands()) {
      bytes += (long) command.size() + COMMAND_OVERHEAD_BYTES;
    }
    return bytes;
  }

  private static long ofChunk(Message.InstallSnapshotRequest request) {
    Bytes membership = request.meta().membership().membership().encode();
    return (long) OVERHEAD_BYTES
        + request.chunk().size()
        + membership.size()
        + request.meta().lineage().size();
  }
}
