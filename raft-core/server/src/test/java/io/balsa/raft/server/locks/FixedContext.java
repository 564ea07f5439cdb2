package io.balsa.raft.server.locks;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.CommandContext;
import java.time.Instant;
import java.util.List;

/** The context of one command, for tests that call a state machine directly. It records the keys of the events. */
record FixedContext(Instant time, int version, long session, List<Bytes> keys)
    implements CommandContext {
  FixedContext(long timeMillis, int version, List<Bytes> keys) {
    this(Instant.ofEpochMilli(timeMillis), version, 0, keys);
  }

  @Override
  public void publish(Bytes key, Bytes value) {
    keys.add(key);
  }
}
