package io.balsa.raft.driver;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.spi.NodeLog;
import java.time.Instant;

/** Warns once per term if the time of new entries is far ahead of this node's clock. Used only on the event loop. */
final class ClockSkewLog {

  private final NodeLog log;
  private final HostContext host;
  private final String group;
  private long warnedTerm;

  ClockSkewLog(HostContext host, String group) {
    this.log = host.names().log(ClockSkewLog.class);
    this.host = host;
    this.group = group;
  }

  void onAppended(PersistBatch batch) {
    if (batch.entries().isEmpty()) {
      return;
    }
    Entry last = batch.entries().get(batch.entries().size() - 1);
    long aheadMillis = last.timeMillis() - host.runtime().currentTimeMillis();
    if (aheadMillis > Entry.SKEW_MILLIS && last.term() > warnedTerm) {
      warnedTerm = last.term();
      log.warn(
          "{}/{}: the log's time {} is {} s ahead of this node's clock. Synchronize the clocks of"
              + " all members. Until then, entries can't be selected by their time",
          host.self(),
          group,
          Instant.ofEpochMilli(last.timeMillis()),
          aheadMillis / 1000);
    }
  }
}
