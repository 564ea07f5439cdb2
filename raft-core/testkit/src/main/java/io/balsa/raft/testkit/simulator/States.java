package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Converts states to bytes and back. */
final class States {
  private States() {}

  static byte[] capture(StateMachine<?> stateMachine) {
    try (Snapshot snapshot = stateMachine.capture()) {
      return write(snapshot);
    }
  }

  static byte[] write(Snapshot snapshot) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      snapshot.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  static void restore(StateMachine<?> stateMachine, SnapshotMeta meta, byte[] state) {
    try {
      stateMachine.restore(meta, new DataInputStream(new ByteArrayInputStream(state)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
