package io.balsa.raft.driver;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.AbridgedAppend;
import io.balsa.raft.message.Message.AbridgedAppend.Reference;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a leader from sending forwarded commands back to their sender (decision 90). Thread-safe.
 *
 * <p>Only the appends of the iteration in which a command arrives are abridged. A follower that no longer has the command drops such an
 * append as if it were lost, and the leader's next attempt is complete.
 */
final class EchoFilter {
  /** The size on the wire of the reference that replaces a command in an abridged append. */
  private static final int REFERENCE_BYTES = 18;

  private record Origin(NodeId sender, long proposalId) {}

  /**
   * The sender and proposal id of each forwarded command. Keyed by identity, because an entry shares its payload with the
   * request. Null instead of empty, since most groups are idle.
   */
  private @Nullable IdentityHashMap<Bytes, Origin> origins;

  /** Remembers until {@link #clear} which follower has forwarded these commands, so that appends to it can omit them. */
  synchronized void onForwarded(NodeId from, ProposeRequest request) {
    if (origins == null) {
      origins = new IdentityHashMap<>(request.commands().size());
    }
    long id = request.firstProposalId();
    for (Bytes command : request.commands()) {
      if (command.size() > REFERENCE_BYTES) {
        origins.put(command, new Origin(from, id));
      }
      id++;
    }
  }

  synchronized void clear() {
    origins = null;
  }

  /** Replaces the commands that the receiver has forwarded with references. Returns the append itself if there are none. */
  synchronized Message abridge(NodeId to, AppendRequest append) {
    if (origins == null) {
      return append;
    }
    List<Entry> entries = new ArrayList<>(append.entries());
    List<Reference> references = new ArrayList<>();
    for (int position = 0; position < entries.size(); position++) {
      Entry entry = entries.get(position);
      Origin origin = origins.get(entry.payload());
      if (origin != null && origin.sender().equals(to)) {
        references.add(new Reference(position, origin.proposalId(), checksum(entry.payload())));
        entries.set(position, entry.withPayload(Bytes.EMPTY));
      }
    }
    return references.isEmpty() ? append : new AbridgedAppend(with(append, entries), references);
  }

  /**
   * Puts this follower's commands back into an abridged append. Returns empty if a command is unavailable, because its proposal
   * has ended meanwhile or is from an earlier run of this node.
   */
  static Optional<AppendRequest> complete(AbridgedAppend abridged, ProposalTable<?> proposals) {
    List<Entry> entries = new ArrayList<>(abridged.append().entries());
    for (Reference reference : abridged.references()) {
      Entry entry = entries.get(reference.position());
      Bytes command = proposals.takeCommand(reference.proposalId(), entry.index());
      if (command == null || checksum(command) != reference.checksum()) {
        return Optional.empty();
      }
      entries.set(reference.position(), entry.withPayload(command));
    }
    return Optional.of(with(abridged.append(), entries));
  }

  private static AppendRequest with(AppendRequest append, List<Entry> entries) {
    return new AppendRequest(
        append.term(), append.prev(), append.prevNonce(), entries, append.leaderCommit());
  }

  private static int checksum(Bytes command) {
    CRC32C crc = new CRC32C();
    command.update(crc);
    return (int) crc.getValue();
  }
}
