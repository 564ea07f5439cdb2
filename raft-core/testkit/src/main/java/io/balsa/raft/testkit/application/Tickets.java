package io.balsa.raft.testkit.application;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.io.DataInputStream;
import java.io.IOException;

/** A counter whose commands draw the next number. A query returns the last one. */
class Tickets implements StateMachine<Long> {
  private long last;

  @Override
  public Long apply(EntryId id, Bytes command) {
    if (command.isEmpty()) {
      throw new CommandRefusedException("the command is empty");
    }
    return ++last;
  }

  @Override
  public Bytes query(Bytes query) {
    return Bytes.ofLong(last);
  }

  @Override
  public Snapshot capture() {
    long captured = last;
    return out -> out.writeLong(captured);
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    last = snapshot.readLong();
  }
}
