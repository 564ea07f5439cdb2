package io.balsa.raft;

import io.balsa.raft.model.Entry;
import java.util.List;

/**
 * Consecutive committed entries, which {@link RaftNode#readLog} has read.
 *
 * @param entries at least one entry, including internal ones such as changes of the membership
 */
public record LogBatch(List<Entry> entries) {
  public LogBatch {
    entries = List.copyOf(entries);
  }

  /** Returns the commands in log order; none if all entries are internal. */
  public List<Entry> commands() {
    return entries.stream().filter(entry -> entry.kind() == Entry.Kind.COMMAND).toList();
  }

  /** Returns the index after the batch's last entry, from which the next {@link RaftNode#readLog} should read. */
  public long nextIndex() {
    return entries.get(entries.size() - 1).index() + 1;
  }
}
