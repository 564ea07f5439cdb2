package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.failpoint.Failpoint;
import io.balsa.raft.model.Internal;

/** The failpoints of the log and of state machines on RocksDB. */
@Internal
public enum RocksFailpoint implements Failpoint {
  ROCKS_LOG_AT_OPEN("a log is restored, but its increased incarnation number isn't stored"),
  ROCKS_LOG_BEFORE_WRITE("before a write batch is written and flushed"),
  ROCKS_LOG_AFTER_WRITE("a write batch is durable, but not visible to readers"),
  ROCKS_LOG_BEFORE_COMPACT("before compacted entries are deleted"),
  ROCKS_LOG_BEFORE_DROP("before files that contain only compacted entries are deleted"),
  RESTORE_BEFORE_ACTIVATE("a received state is complete; the old one is still active"),
  RESTORE_AFTER_ACTIVATE("a received state is active on disk; readers still use the old one"),
  CAPTURE_AFTER_CHECKPOINT("a state snapshot is captured; nothing is sent yet");

  private final String meaning;

  RocksFailpoint(String meaning) {
    this.meaning = meaning;
  }

  @Override
  public String meaning() {
    return meaning;
  }
}
