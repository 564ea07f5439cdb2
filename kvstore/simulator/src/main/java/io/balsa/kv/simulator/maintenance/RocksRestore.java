package io.balsa.kv.simulator.maintenance;

import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.snapshot.SnapshotDownload;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.StateFiles;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.SimProcess;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Takes a backup through real files and RocksDB: imports it, sends it to another store as a snapshot, and reopens that
 * store. Nothing that RocksDB decides influences the run, so the seed still replays.
 */
final class RocksRestore {
  private static final KvStateConfig CONFIG = KvStateConfig.DEFAULT;

  private RocksRestore() {}

  /** Blocks. The backup must have etcd's format. */
  static void check(SimProcess tool, Backup backup, RestoredState expected) {
    try {
      Path dir = Files.createTempDirectory("balsa-simulator");
      try {
        StateFiles.Summary imported = importInto(dir.resolve("leader"), tool, backup);
        transfer(dir.resolve("leader"), dir.resolve("follower"), expected);
        StateFiles.Summary reopened = StateFiles.summary(dir.resolve("follower"), CONFIG);
        if (reopened.hash() != imported.hash() || reopened.keys() != imported.keys()) {
          throw new PropertyViolation(RestoredState.PROPERTY, imported + " has become " + reopened);
        }
        tool.world().reached("restored on RocksDB");
      } finally {
        Disk.ofSystem().deleteAll(dir);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static StateFiles.Summary importInto(Path dir, SimProcess tool, Backup backup)
      throws IOException {
    Path file = dir.resolveSibling("backup.db");
    try (SnapshotDownload download = SnapshotDownload.to(file)) {
      for (ByteBuffer chunk : backup.file().asReadOnlyByteBufferList()) {
        download.write(chunk);
      }
      download.finish();
    }
    try (EtcdSnapshot saved = EtcdSnapshot.open(file)) {
      return saved.createState(
          tool, dir, CONFIG, (bytes, total) -> {}, () -> StateFiles.summary(dir, CONFIG));
    }
  }

  private static void transfer(Path from, Path to, RestoredState expected) throws IOException {
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    try (KvStateMachine leader = KvStateMachine.open(from, CONFIG);
        Snapshot captured = leader.capture()) {
      expected.check(leader);
      captured.writeTo(new DataOutputStream(stream));
    }
    try (KvStateMachine follower = KvStateMachine.open(to, CONFIG)) {
      follower.restore(
          new SnapshotMeta(new EntryId(1, 1), SnapshotMeta.NONE.membership()),
          new DataInputStream(new ByteArrayInputStream(stream.toByteArray())));
      while (follower.compactStep()) {}
      follower.space().reclaimAll();
      expected.check(follower);
    }
  }
}
