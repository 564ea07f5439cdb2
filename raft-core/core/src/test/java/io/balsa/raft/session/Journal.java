package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A state machine that records all commands. The result is the command's position and text. */
final class Journal implements StateMachine.Timed<String> {
  private final List<String> lines = new CopyOnWriteArrayList<>();

  volatile long lastTimeMillis;

  List<String> lines() {
    return new ArrayList<>(lines);
  }

  @Override
  public String apply(Entry entry) {
    Bytes command = entry.payload();
    lastTimeMillis = entry.timeMillis();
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
