package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/** Converts states to bytes and back. */
final class States {
  private States() {}

  record Checksum(long crc32, long crc32c) {}

  static Checksum checksum(byte[] state) {
    CRC32 first = new CRC32();
    first.update(state);
    CRC32C second = new CRC32C();
    second.update(state);
    return new Checksum(first.getValue(), second.getValue());
  }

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

  /** Like {@link #write}, but reads the stream of the snapshot if it has one. */
  static byte[] read(Snapshot snapshot) throws IOException {
    try (InputStream content = snapshot.open().orElse(null)) {
      return content == null ? write(snapshot) : content.readAllBytes();
    }
  }

  static void restore(StateMachine<?> stateMachine, SnapshotMeta meta, byte[] state) {
    try {
      stateMachine.restore(meta, new DataInputStream(new ByteArrayInputStream(state)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
