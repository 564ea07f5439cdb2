package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** A state machine that records all commands. The result is the command's position and text. */
final class Journal implements StateMachine<String> {
  private final List<String> lines = new CopyOnWriteArrayList<>();

  volatile long lastTimeMillis;
  private Supplier<Instant> time = () -> Instant.EPOCH;

  List<String> lines() {
    return new ArrayList<>(lines);
  }

  @Override
  public void attach(CommandContext context) {
    time = context::time;
  }

  @Override
  public String apply(EntryId id, Bytes command) {
    lastTimeMillis = time.get().toEpochMilli();
    lines.add(command.toUtf8());
    return lines.size() + ":" + command.toUtf8();
  }

  @Override
  public Snapshot capture() {
    List<String> captured = lines();
    return sink -> {
      sink.writeInt(captured.size());
      for (String line : captured) {
        sink.writeUTF(line);
      }
    };
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    lines.clear();
    for (int i = snapshot.readInt(); i > 0; i--) {
      lines.add(snapshot.readUTF());
    }
  }
}
