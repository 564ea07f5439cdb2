package io.balsa.raft.recipes;

import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The nodes that have opened the current sessions, so that the sessions of removed and restarted nodes can be closed
 * before they expire. Part of the replicated state. Only the apply thread changes it; any thread may call {@link #nodes}.
 */
final class SessionOwners {
  /** The node of each session. Replaced as a whole. */
  private volatile SortedMap<Long, String> nodes = Collections.emptySortedMap();

  SortedMap<Long, String> nodes() {
    return nodes;
  }

  void add(long session, String node) {
    SortedMap<Long, String> changed = new TreeMap<>(nodes);
    changed.put(session, node);
    nodes = changed;
  }

  void remove(long session) {
    if (nodes.containsKey(session)) {
      SortedMap<Long, String> changed = new TreeMap<>(nodes);
      changed.remove(session);
      nodes = changed;
    }
  }

  Snapshot capture() {
    SortedMap<Long, String> captured = nodes;
    return sink -> {
      sink.writeInt(captured.size());
      for (Map.Entry<Long, String> owner : captured.entrySet()) {
        sink.writeLong(owner.getKey());
        sink.writeUTF(owner.getValue());
      }
    };
  }

  void restore(DataInputStream snapshot) throws IOException {
    SortedMap<Long, String> restored = new TreeMap<>();
    for (int i = snapshot.readInt(); i > 0; i--) {
      restored.put(snapshot.readLong(), snapshot.readUTF());
    }
    nodes = restored;
  }
}
