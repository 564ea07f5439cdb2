package io.balsa.raft.protocol;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.log.Lineage;
import java.util.List;

/** An outgoing message. */
public sealed interface Send {
  NodeId to();

  /** Sends the message unchanged. */
  record Deliver(NodeId to, Message message) implements Send {}

  /**
   * Sends the entries after {@code prev} through {@code last}, if any. The driver reads them from the log and sends
   * them in one or more consecutive {@code AppendRequest}s. If the log still contains {@code last}, all earlier entries
   * are also unchanged (Log Matching). Otherwise, the driver drops the message.
   *
   * @param toWitness whether the driver omits the commands; see {@link Entry#forWitness}
   */
  record Append(
      NodeId to,
      long term,
      EntryId prev,
      EntryId last,
      Lineage lineage,
      long leaderCommit,
      boolean toWitness)
      implements Send {
    /** Returns an append request with these entries, whose preceding entry is {@code after}. */
    public Message.AppendRequest request(EntryId after, List<Entry> entries) {
      List<Entry> sent = toWitness ? entries.stream().map(Entry::forWitness).toList() : entries;
      return new Message.AppendRequest(
          term, after, lineage.nonceAt(after.index()), sent, leaderCommit);
    }
  }

  /**
   * Sends a snapshot that covers at least all entries through {@code atLeast}, because the peer needs compacted
   * entries. The driver then reports {@link Input.SnapshotSent} or {@link Input.SnapshotFailed}.
   *
   * @param toWitness whether the driver sends only the snapshot's metadata
   */
  record SendSnapshot(NodeId to, long term, long atLeast, boolean toWitness) implements Send {}
}
