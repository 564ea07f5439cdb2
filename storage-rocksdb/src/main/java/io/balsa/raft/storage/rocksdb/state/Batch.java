package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;

/** The rows as a command sees them. Reads include all earlier writes, also those of this command. */
public interface Batch extends View {
  void put(Bytes key, Bytes value);

  void delete(Bytes key);

  /** Returns the command's entry, with its id and time. Throws {@link IllegalStateException} within {@code onSessionEnded}. */
  Entry entry();
}
