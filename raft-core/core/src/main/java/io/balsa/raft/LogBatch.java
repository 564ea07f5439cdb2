package io.balsa.raft;

import io.balsa.raft.model.Entry;
import java.util.List;

/**
 * Consecutive committed commands, which {@link RaftNode#readLog} has read.
 *
 * @param commands the commands in log order. The list is empty if all entries that were read are internal, such as
 *     changes of the membership
 * @param nextIndex the index from which to continue
 */
public record LogBatch(List<Entry> commands, long nextIndex) {
  public LogBatch {
    commands = List.copyOf(commands);
  }

  /** Creates a batch from consecutive entries of all kinds. */
  static LogBatch of(List<Entry> entries) {
    return new LogBatch(
        entries.stream().filter(entry -> entry.kind() == Entry.Kind.COMMAND).toList(),
        entries.get(entries.size() - 1).index() + 1);
  }
}
