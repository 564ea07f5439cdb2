package io.balsa.kv.server;

import io.balsa.kv.etcd.EtcdExport;
import io.balsa.kv.etcd.bbolt.BboltEncoder;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UserText;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.snapshot.SnapshotDownload;
import io.balsa.kv.snapshot.SnapshotHash;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Optional;

/** Writes the state and the whole log of a stopped member to a snapshot in etcd's format. Blocks. Used once. */
public final class MemberExporter {
  private final Path stateCopy;
  private final KvStateConfig config;

  /**
   * The exported data.
   *
   * @param last the last entry of the member's log
   * @param unconfirmedEntries the number of entries at the end of the log that the member didn't know to be committed
   */
  public record Result(long revision, EntryId last, long unconfirmedEntries, long bytes) {}

  /** @param scratch an empty directory, which the caller deletes */
  public MemberExporter(Path scratch, KvStateConfig config) {
    this.stateCopy = scratch.resolve("state");

    this.config = config;
  }

  /**
   * Creates or replaces the file. Never changes the member's directories.
   *
   * @param walDir the member's {@code --wal-dir}; empty for that of its last start
   * @throws StartupException if the member is running, or its data is missing or damaged
   */
  public Result export(Path dataDir, Optional<Path> walDir, Path file) throws IOException {
    StoppedMemberState.requireMember(Disk.ofSystem(), dataDir);
    var _ = DataDirectory.requireLog(Disk.ofSystem(), dataDir, walDir);
    StoppedMemberState member = new StoppedMemberState(Disk.ofSystem(), dataDir, walDir);
    member.recoverInto(stateCopy, config);
    StoppedMemberState.Recovered end = member.recovered();
    if (!end.problems().isEmpty()) {
      throw new StartupException(
          ("the data in %s is damaged: %s. Export another member, or make a cluster from the readable data with"
                  + " 'balsactl restore %1$s --data-dir %1$s' (docs/store/restore.md)")
              .formatted(UserText.shellWord(dataDir), String.join("; ", end.problems())));
    }
    try (KvStateMachine state = KvStateMachine.open(stateCopy, config)) {
      long bytes = write(state, new MemberList(member.membership()), member.origin(), file);
      return new Result(end.revision(), end.last(), end.unconfirmedEntries(), bytes);
    }
  }

  /** Returns the size of the file. */
  private static long write(KvStateMachine state, MemberList members, DataOrigin origin, Path file)
      throws IOException {
    PublishedState last = state.retain();
    try (var _ = last.snapshot();
        SnapshotDownload out = SnapshotDownload.to(file);
        InputStream database =
            BboltEncoder.measure(EtcdExport.buckets(last, members.members(), origin), () -> {})
                .open()) {
      MessageDigest hash = SnapshotHash.newDigest();
      byte[] chunk = new byte[64 << 10];
      for (int count = database.read(chunk); count >= 0; count = database.read(chunk)) {
        hash.update(chunk, 0, count);
        out.write(ByteBuffer.wrap(chunk, 0, count));
      }
      out.write(ByteBuffer.wrap(hash.digest()));
      out.finish();
      return out.bytes();
    }
  }
}
