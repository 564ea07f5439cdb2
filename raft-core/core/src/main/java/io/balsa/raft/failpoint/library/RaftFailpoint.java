package io.balsa.raft.failpoint.library;

import io.balsa.raft.failpoint.Failpoint;

/** The failpoints of the driver and the file stores. */
public enum RaftFailpoint implements Failpoint {
  LOG_BEFORE_WRITE("before a batch is written to the log store"),
  LOG_AFTER_WRITE("a batch is durable, but the messages that wait for it aren't sent"),
  LOG_AFTER_SEND(
      "the messages that waited for a batch are sent, but the batch isn't reported to the protocol"),
  LOG_BEFORE_COMPACT("before the log is compacted"),
  LOG_AFTER_COMPACT("after the log has been compacted"),
  GROUP_BEFORE_OPEN("before a group is recovered"),
  GROUP_AFTER_RECOVERY("a group is recovered, but doesn't take part yet"),
  APPLY_BEFORE("before committed entries are passed to the state machine"),
  APPLY_AFTER("the state machine has applied entries, but no proposal is answered"),
  APPLY_AFTER_ANSWERS(
      "proposals are answered, but the applied index isn't reported to the protocol"),
  MEMBERSHIP_BEFORE_APPLIED("a membership change is committed, but hasn't reached the applier"),
  MEMBERSHIP_AFTER_APPLIED(
      "the applier has processed a membership change, but the request isn't answered"),
  SNAPSHOT_BEFORE_TAKEN("before the node takes a snapshot or flushes its durable state"),
  SNAPSHOT_AFTER_TAKEN(
      "a snapshot is taken, but this isn't reported to the protocol, so the log isn't compacted"),
  SNAPSHOT_BEFORE_SENT_CHUNK("before a chunk of a snapshot is sent"),
  SNAPSHOT_AFTER_SENT("a peer has stored a snapshot, but this isn't reported to the protocol"),
  SNAPSHOT_BEFORE_RECEIVED_CHUNK("before a received chunk is written"),
  SNAPSHOT_BEFORE_COMMIT("all chunks of a received snapshot are written, but it isn't committed"),
  SNAPSHOT_AFTER_COMMIT(
      "a received snapshot is durable, but not reported to the leader or the protocol"),
  SNAPSHOT_BEFORE_INSTALL("before the state machine restores a received snapshot"),
  SNAPSHOT_AFTER_INSTALL(
      "the state machine has restored a snapshot, but this isn't reported to the protocol"),
  SNAPSHOT_FILE_BEFORE_SYNC("a snapshot file is written, but not flushed"),
  SNAPSHOT_FILE_BEFORE_RENAME("a snapshot file is flushed, but still has its temporary name"),
  SNAPSHOT_FILE_AFTER_RENAME("a snapshot file has its final name, but the directory isn't flushed"),
  FILE_LOG_BEFORE_FLUSH("records are buffered, but not written to the file"),
  FILE_LOG_BEFORE_SYNC("records are written to the file, but not flushed"),
  FILE_LOG_AFTER_SYNC("records are flushed, but the marker of the log's end isn't updated"),
  FILE_LOG_BEFORE_RENAME("a new segment is complete, but still has its temporary name"),
  FILE_LOG_BEFORE_SEAL("a new segment has its final name, but the previous one isn't sealed");

  private final String meaning;

  RaftFailpoint(String meaning) {
    this.meaning = meaning;
  }

  @Override
  public String meaning() {
    return meaning;
  }
}
