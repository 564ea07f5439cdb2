package io.balsa.kv.model;

import io.balsa.raft.failpoint.Failpoint;

/** The failpoints of the key-value store. */
public enum KvFailpoint implements Failpoint {
  STATE_AFTER_STEP("a part of a large batch is written to the store"),
  STATE_BEFORE_WRITE("commands are evaluated but not written to the store"),
  STATE_AFTER_WRITE("a batch is written to the store but not visible to readers"),
  STATE_AFTER_PUBLISH("a batch is visible to readers but not reported to watches and leases"),
  STATE_BEFORE_FLUSH("before the state is flushed so that the log can be compacted"),
  STATE_AFTER_FLUSH("the state is flushed; the log is not compacted yet"),
  ANSWER_BEFORE("a client's command is applied; no response is sent yet"),
  COMPACTION_BEFORE_BATCH("before a batch of compacted history is removed"),
  COMPACTION_AFTER_BATCH(
      "a batch of compacted history is removed; waiting requests aren't completed yet"),
  COMPACTION_BEFORE_WAKE("a compaction is applied; the background thread isn't woken yet"),
  RECLAIM_BEFORE("before database files are rewritten to free space"),
  WATCH_BEFORE_LIVE("before new events are sent to the watches that are up to date"),
  WATCH_BEFORE_HISTORY("before a watch that is behind reads from the history"),
  LEASE_BEFORE_EXPIRY("leases have expired; their revocation isn't proposed yet"),
  LEASE_BEFORE_CHECKPOINT("before a checkpoint of leases is proposed"),
  STOP_BEFORE_TRANSFER("a leader is stopping; it hasn't transferred leadership yet");

  private final String meaning;

  KvFailpoint(String meaning) {
    this.meaning = meaning;
  }

  @Override
  public String meaning() {
    return meaning;
  }
}
