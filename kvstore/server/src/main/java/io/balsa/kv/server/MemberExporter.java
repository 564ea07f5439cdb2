package io.balsa.kv.server;

import io.balsa.kv.etcd.EtcdExport;
import io.balsa.kv.etcd.bbolt.BboltEncoder;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.snapshot.SnapshotArchive;
import io.balsa.kv.snapshot.SnapshotDownload;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.OfflineLog;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;

/** Writes the state and the whole log of a stopped member to a snapshot in etcd's format. Blocks. Used once. */
public final class MemberExporter {
  /*
   * Opening a store repairs the remains of a crash, so all work is done on copies. The copy of the log is recovered as by
   * --force-new-cluster: this checks that the log and the state belong together, and resets the log to a received snapshot.
   */
  private static final GroupId GROUP = GroupId.DEFAULT;

  /** Bounds the memory of the responses to one batch. */
  private static final long BATCH_BYTES = 64 << 10;

  private final Path stateCopy;
  private final Path snapshotsCopy;
  private final Path logCopy;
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
    this.snapshotsCopy = scratch.resolve("snapshots");
    this.logCopy = scratch.resolve("log");
    this.config = config;
  }

  /**
   * Creates or replaces the file. Never changes the member's directories.
   *
   * @param walDir the member's {@code --wal-dir}; empty for that of its last start
   * @throws StartupException if the member is running, or its data is missing or damaged
   */
  public Result export(Path dataDir, Optional<Path> walDir, Path file) throws IOException {
    copyMember(dataDir, walDir);
    try (LogStore log = MemberEnvironment.TEMPORARY.log(logCopy);
        SnapshotStore snapshots = FileSnapshotStore.at(snapshotsCopy);
        KvStateMachine state = KvStateMachine.open(stateCopy, config)) {
      EntryId commitHint = log.open(GROUP).hardState().commitHint();
      MembershipEntry end =
          OfflineLog.makeOnlyVoter(
              log,
              snapshots,
              GROUP,
              new NodeId("export"),
              Optional.of(state.lastApplied()),
              Membership::data);
      long lastIndex = end.id().index() - 1;
      MemberList members = new MemberList(log.open(GROUP).membershipAt(lastIndex).membership());
      installReceivedSnapshot(snapshots, state);
      long committed = replay(log, state, lastIndex, commitHint);
      long bytes = write(state, members, file);
      return new Result(
          state.applied().revision(), state.lastApplied(), lastIndex - committed, bytes);
    } catch (DataCorruptionException e) {
      throw new StartupException(
          ("the data in %s is damaged. Its temporary copy shows: %s. Export another member, or see 'balsactl log verify' and"
                  + " 'balsactl log repair'")
              .formatted(dataDir, e.getMessage()),
          e);
    }
  }

  private void copyMember(Path dataDir, Optional<Path> walDir) throws IOException {
    if (!DataDirectory.hasIdentity(dataDir)) {
      throw new StartupException(
          dataDir
              + " contains no member of Balsa. Correct --data-dir, or, for a member of etcd, restore its file member/snap/db");
    }
    DataDirectory.requireSupportedFormat(dataDir);
    try (Closeable unused = DataDirectory.lockForReading(dataDir)) {
      Path log = DataDirectory.requireLog(dataDir, walDir);
      rejectNewerEtcdFiles(dataDir, log);
      copy(DataDirectory.filesIn(dataDir).resolve("state"), stateCopy);
      copy(DataDirectory.filesIn(dataDir).resolve("snapshots"), snapshotsCopy);
      copy(log, logCopy);
    }
  }

  private static void rejectNewerEtcdFiles(Path dataDir, Path log) {
    Optional<Path> walDir =
        Optional.of(log.resolveSibling(""))
            .filter(dir -> !dir.equals(DataDirectory.filesIn(dataDir)));
    if (new EtcdFiles(Disk.ofSystem(), dataDir, walDir).areNewer()) {
      throw new StartupException(
          "etcd has run on "
              + dataDir
              + " since Balsa. Start and stop Balsa, which converts etcd's data again, and repeat the export");
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    if (Files.isDirectory(from)) {
      Files.createDirectory(to);
      for (String name : Disk.ofSystem().list(from)) {
        if (!name.equals("lost+found")) {
          copy(from.resolve(name), to.resolve(name));
        }
      }
    } else if (!Files.notExists(from)) {
      // Unlike a copy of the file, this doesn't copy permissions that forbid writing.
      try (InputStream in = Files.newInputStream(from)) {
        Files.copy(in, to);
      }
    }
  }

  private static void installReceivedSnapshot(SnapshotStore snapshots, KvStateMachine state)
      throws IOException {
    Optional<SnapshotMeta> received =
        snapshots.latest(GROUP).filter(meta -> meta.index() > state.lastApplied().index());
    if (received.isPresent()) {
      try (InputStream in = snapshots.open(GROUP, received.get())) {
        state.restore(received.get(), new DataInputStream(new BufferedInputStream(in)));
      }
    }
  }

  /** Applies the log through the index. Returns the last index that is known to be committed. */
  private static long replay(
      LogStore log, KvStateMachine state, long lastIndex, EntryId commitHint) {
    long committed = state.lastApplied().index();
    while (state.lastApplied().index() < lastIndex) {
      List<Entry> entries =
          log.read(GROUP, state.lastApplied().index() + 1, lastIndex + 1, BATCH_BYTES);
      if (entries.stream().anyMatch(entry -> entry.id().equals(commitHint))) {
        committed = commitHint.index();
      }
      var unused =
          state.applyAll(
              entries.stream().filter(entry -> entry.kind() == Entry.Kind.COMMAND).toList(),
              entries.get(entries.size() - 1).id());
    }
    return committed;
  }

  /** Returns the size of the file. */
  private static long write(KvStateMachine state, MemberList members, Path file)
      throws IOException {
    PublishedState last = state.retain();
    try (StoreSnapshot unused = last.snapshot();
        SnapshotDownload out = SnapshotDownload.to(file);
        InputStream database =
            BboltEncoder.measure(EtcdExport.buckets(last, members.members()), () -> {}).open()) {
      MessageDigest hash = SnapshotArchive.newSha256();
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
