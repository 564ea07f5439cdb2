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
    if (message instanceof Message.AppendRequest request) {
      return ofAppend(request);
    }
    if (message instanceof Message.AbridgedAppend abridged) {
      return ofAppend(abridged.append())
          + (long) COMMAND_OVERHEAD_BYTES * abridged.references().size();
    }
    if (message instanceof Message.ProposeRequest request) {
      return ofProposal(request);
    }
    if (message instanceof Message.InstallSnapshotRequest request) {
      return ofChunk(request);
    }
    if (message instanceof Message.InstallSnapshotResponse response) {
      return (long) OVERHEAD_BYTES + response.fingerprints().size();
    }
    if (message instanceof Message.Introduction introduction) {
      return (long) OVERHEAD_BYTES + introduction.state().size();
    }
    if (message instanceof Message.PreVoteResponse response) {
      return (long) OVERHEAD_BYTES + response.lineage().size();
    }
    if (message instanceof Message.Pong pong) {
      return OVERHEAD_BYTES
          + pong.roundTripNanos().keySet().stream()
              .mapToLong(peer -> peer.value().length() + 2L * Long.BYTES)
              .sum();
    }
    return OVERHEAD_BYTES; // no other message has a payload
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
